// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/tag_fields.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "core/identity.hpp"

namespace kadenza::core {
namespace {

std::string as_text(const std::string& text) {
  return text;
}
std::string as_text(const std::vector<std::string>& list) {
  return fmt::format("{}", fmt::join(list, "\n"));
}
std::string as_text(std::uint16_t number) {
  return number == 0 ? "" : std::to_string(number);
}
std::string as_text(const std::optional<double>& real) {
  return real ? fmt::format("{}", *real) : "";
}
std::string as_text(bool flag) {
  return flag ? "1" : "";
}

template <class T>
bool parse_whole(std::string_view text, T& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return text.empty() || (error == std::errc() && end == text.end());
}

bool from_text(std::string_view text, std::string& out) {
  out = text;
  return true;
}
bool from_text(std::string_view text, std::vector<std::string>& out) {
  out.clear();
  while (!text.empty()) {
    const auto item = text.substr(0, text.find('\n'));
    out.emplace_back(item);
    text.remove_prefix(std::min(item.size() + 1, text.size()));
  }
  return true;
}
bool from_text(std::string_view text, std::uint16_t& out) {
  std::uint16_t number = 0;
  if (!parse_whole(text, number)) return false;
  out = number;
  return true;
}
bool from_text(std::string_view text, std::optional<double>& out) {
  double real = 0;
  if (!parse_whole(text, real) || !std::isfinite(real)) return false;
  out = text.empty() ? std::nullopt : std::optional(real);
  return true;
}
bool from_text(std::string_view text, bool& out) {
  if (!text.empty() && text != "0" && text != "1") return false;
  out = text == "1";
  return true;
}

/// `Path`: the member pointers that lead from Tags to the field.
template <auto... Path>
constexpr TagField field(std::string_view name, TagField::Type type = TagField::Type::kText) {
  return {name, type, [](const Tags& tags) { return as_text((tags.*....*Path)); },
          [](Tags& tags, std::string_view value) { return from_text(value, (tags.*....*Path)); }};
}

constexpr std::array kTagFields{
    field<&Tags::title>("title"),
    field<&Tags::artist>("artist"),
    field<&Tags::album>("album"),
    field<&Tags::album_artist>("album_artist"),
    field<&Tags::track>("track", TagField::Type::kNumber),
    field<&Tags::track_total>("track_total", TagField::Type::kNumber),
    field<&Tags::disc>("disc", TagField::Type::kNumber),
    field<&Tags::disc_total>("disc_total", TagField::Type::kNumber),
    field<&Tags::year>("year", TagField::Type::kNumber),
    field<&Tags::bpm>("bpm", TagField::Type::kNumber),
    field<&Tags::genres>("genres", TagField::Type::kList),
    field<&Tags::composers>("composers", TagField::Type::kList),
    field<&Tags::artists>("artists", TagField::Type::kList),
    field<&Tags::compilation>("compilation", TagField::Type::kFlag),
    field<&Tags::isrc>("isrc"),
    field<&Tags::musicbrainz_recording>("musicbrainz_recording"),
    field<&Tags::title_sort>("title_sort"),
    field<&Tags::artist_sort>("artist_sort"),
    field<&Tags::album_sort>("album_sort"),
    field<&Tags::album_artist_sort>("album_artist_sort"),
    field<&Tags::disc_subtitle>("disc_subtitle"),
    field<&Tags::musicbrainz_release>("musicbrainz_release"),
    field<&Tags::musicbrainz_artist>("musicbrainz_artist"),
    field<&Tags::musicbrainz_album_artist>("musicbrainz_album_artist"),
    field<&Tags::title_qualifier>("title_qualifier"),
    field<&Tags::album_qualifier>("album_qualifier"),
    field<&Tags::replay_gain, &ReplayGain::track_gain>("track_gain_db", TagField::Type::kReal),
    field<&Tags::replay_gain, &ReplayGain::track_peak>("track_peak", TagField::Type::kReal),
    field<&Tags::replay_gain, &ReplayGain::album_gain>("album_gain_db", TagField::Type::kReal),
    field<&Tags::replay_gain, &ReplayGain::album_peak>("album_peak", TagField::Type::kReal),
};

}  // namespace

std::span<const TagField> tag_fields() {
  return kTagFields;
}

const TagField* find_tag_field(std::string_view name) {
  const auto* found = std::ranges::find(kTagFields, name, &TagField::name);
  return found == kTagFields.end() ? nullptr : found;
}

TagValues changed_tags(const Tags& before, const Tags& after) {
  TagValues changed;
  for (const auto& field : kTagFields) {
    auto value = field.get(after);
    if (value != field.get(before)) changed.emplace(field.name, std::move(value));
  }
  return changed;
}

Tags with_values(Tags tags, const TagValues& values) {
  const auto renames = [&](std::string_view name, const std::string& current) {
    const auto given = values.find(name);
    return given != values.end() && normalise(given->second) != normalise(current);
  };
  if (renames("title", tags.title)) tags.title_sort = tags.title_qualifier = "";
  if (renames("album", tags.album)) tags.album_sort = tags.album_qualifier = "";
  if (renames("album_artist", tags.album_artist)) tags.album_artist_sort = tags.musicbrainz_album_artist = "";
  if (renames("artist", tags.artist)) {
    tags.artist_sort = tags.musicbrainz_artist = "";
    tags.artists.clear();
  }
  for (const auto& [name, value] : values) {
    if (const auto* field = find_tag_field(name)) field->set(tags, value);
  }
  return tags;
}

}  // namespace kadenza::core
