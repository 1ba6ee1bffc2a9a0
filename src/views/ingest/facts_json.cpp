// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/ingest/facts_json.hpp"

#include <algorithm>
#include <chrono>

#include "core/json_getters.hpp"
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

std::uint64_t fact_number(const boost::json::object& object, std::string_view name) {
  return as_number(core::json_member(object, name));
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
  facts.tags = read_tag_values(core::json_object(core::json_member(object, "tags")));
  facts.text = core::json_text(object, "text");
  facts.legacy_text = core::json_flag(object, "legacy_text");
  facts.lossless = core::json_flag(object, "lossless");
  facts.has_cover = core::json_flag(object, "has_cover");
  facts.duration = std::chrono::milliseconds(fact_number(object, "duration_ms") & UINT32_MAX);
  facts.channels = static_cast<std::uint8_t>(fact_number(object, "channels"));
  facts.print = core::json_text(object, "print").substr(0, kPrintBytesMax);
  const auto& error = core::json_object(core::json_member(object, "error"));
  if (const auto code = core::parse_errc(core::json_text(error, "code")))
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
  release.name = core::AlbumId::parse(core::json_text(object, "name")).value_or(core::AlbumId{});
  release.qualifier = core::json_text(object, "qualifier");
  release.musicbrainz = core::json_text(object, "musicbrainz");
  release.year = static_cast<std::uint16_t>(fact_number(object, "year"));
  release.version = core::json_text(object, "version");
  auto tracks = core::json_items(object, "tracks");
  for (const auto& position : core::json_items(object, "positions")) {
    auto& track = release.tracks[static_cast<std::uint32_t>(as_number(position))];
    track.year = release.year;
    if (tracks.empty()) continue;
    const auto& item = core::json_object(tracks.front());
    tracks = tracks.subspan(1);
    track = {core::json_text(item, "title"),
             static_cast<std::uint16_t>(fact_number(item, "year")),
             {std::chrono::milliseconds(fact_number(item, "duration_ms") & UINT32_MAX),
              static_cast<std::uint8_t>(fact_number(item, "channels")), core::json_flag(item, "lossless"),
              core::json_text(item, "format"), static_cast<std::uint32_t>(fact_number(item, "bit_rate")),
              core::json_text(item, "print").substr(0, kPrintBytesMax)}};
  }
  return release;
}

}  // namespace kadenza::views
