// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/ingest/facts_json.hpp"

#include <algorithm>
#include <chrono>

#include "core/message_json.hpp"
#include "views/message_writer.hpp"
#include "views/request.hpp"

namespace kadenza::views {
namespace {

/// Only the start of a longer tag would be stored.
constexpr std::size_t kFactTextBytesMax = core::kTagTextBytesMax * core::kTagListMax;
constexpr std::size_t kPrintBytesMax = 128;

core::Tags read_tag_values(const boost::json::object& values) {
  core::Tags tags;
  for (const auto& [name, value] : values) {
    const auto* const field = core::find_tag_field(name);
    if (field != nullptr && value.is_string() && value.get_string().size() <= kFactTextBytesMax)
      field->set(tags, value.get_string());
  }
  return tags;
}

/// A tag may be cut within a character or hold NUL, which neither JSON nor a query takes.
std::string clean_fact(std::string text) {
  std::ranges::replace(text, '\0', ' ');
  return rules::ingest::is_utf8(text) ? text : rules::ingest::decode_legacy(text, "UTF-8");
}

std::uint64_t as_number(const boost::json::value& value) {
  return value.is_int64() && value.get_int64() > 0 ? static_cast<std::uint64_t>(value.get_int64()) : 0;
}

}  // namespace

std::string json_text(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

std::uint64_t json_number(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value != nullptr ? as_number(*value) : 0;
}

bool json_flag(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

std::span<const boost::json::value> json_items(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  if (value == nullptr || !value->is_array()) return {};
  return {value->get_array().data(), value->get_array().size()};
}

const boost::json::object& json_object(const boost::json::value* value) {
  static const boost::json::object empty;
  return value != nullptr && value->is_object() ? value->get_object() : empty;
}

void write_error(JsonWriter& json, std::string_view name, const core::Error& error) {
  json.key(name).begin_object().member("code", core::to_string(error.code));
  write_message(json, error.detail).end_object();
}

void write_facts(JsonWriter& json, const rules::ingest::FileFacts& facts) {
  json.begin_object().key("tags").begin_object();
  for (const auto& [name, value] : core::changed_tags({}, facts.tags)) json.member(name, clean_fact(value));
  json.end_object();
  if (!facts.text.empty()) json.member("text", clean_fact(facts.text));
  if (facts.legacy_text) json.member("legacy_text", true);
  if (facts.lossless) json.member("lossless", true);
  if (facts.has_cover) json.member("has_cover", true);
  json.member("duration_ms", facts.duration.count()).member("channels", unsigned{facts.channels});
  if (!facts.print.empty()) json.member("print", facts.print);
  if (facts.error) write_error(json, "error", *facts.error);
  json.end_object();
}

rules::ingest::FileFacts read_facts(const boost::json::object& object) {
  rules::ingest::FileFacts facts;
  facts.tags = read_tag_values(json_object(object.if_contains("tags")));
  facts.text = json_text(object, "text");
  facts.legacy_text = json_flag(object, "legacy_text");
  facts.lossless = json_flag(object, "lossless");
  facts.has_cover = json_flag(object, "has_cover");
  facts.duration = std::chrono::milliseconds(json_number(object, "duration_ms") & UINT32_MAX);
  facts.channels = static_cast<std::uint8_t>(json_number(object, "channels"));
  facts.print = json_text(object, "print").substr(0, kPrintBytesMax);
  const auto& error = json_object(object.if_contains("error"));
  if (const auto code = core::parse_errc(json_text(error, "code")))
    facts.error = {*code, core::message_in(error)};
  return facts;
}

void write_audio(JsonWriter& json, const rules::ingest::AudioTraits& audio) {
  json.member("duration_ms", audio.duration.count()).member("channels", unsigned{audio.channels});
  json.member("lossless", audio.lossless).member("format", audio.format);
  json.member("bit_rate", audio.bit_rate).member("print", audio.print);
}

void write_release(JsonWriter& json, const rules::ingest::Release& release) {
  json.begin_object().member("name", release.name.text()).member("qualifier", release.qualifier);
  json.member("musicbrainz", release.musicbrainz)
      .member("year", release.year)
      .member("version", release.version)
      .key("positions")
      .begin_array();
  for (const auto& [position, track] : release.tracks) json.value(position);
  json.end_array().key("tracks").begin_array();
  for (const auto& [position, track] : release.tracks) {
    json.begin_object().member("title", track.title).member("year", track.year);
    write_audio(json, track.audio);
    json.end_object();
  }
  json.end_array().end_object();
}

rules::ingest::Release read_release(const boost::json::object& object) {
  rules::ingest::Release release;
  release.name = core::AlbumId::parse(json_text(object, "name")).value_or(core::AlbumId{});
  release.qualifier = json_text(object, "qualifier");
  release.musicbrainz = json_text(object, "musicbrainz");
  release.year = static_cast<std::uint16_t>(json_number(object, "year"));
  release.version = json_text(object, "version");
  auto tracks = json_items(object, "tracks");
  for (const auto& position : json_items(object, "positions")) {
    auto& track = release.tracks[static_cast<std::uint32_t>(as_number(position))];
    track.year = release.year;
    if (tracks.empty()) continue;  // from an older node
    const auto& item = json_object(&tracks.front());
    tracks = tracks.subspan(1);
    track = {json_text(item, "title"),
             static_cast<std::uint16_t>(json_number(item, "year")),
             {std::chrono::milliseconds(json_number(item, "duration_ms") & UINT32_MAX),
              static_cast<std::uint8_t>(json_number(item, "channels")), json_flag(item, "lossless"),
              json_text(item, "format"), static_cast<std::uint32_t>(json_number(item, "bit_rate")),
              json_text(item, "print").substr(0, kPrintBytesMax)}};
  }
  return release;
}

}  // namespace kadenza::views
