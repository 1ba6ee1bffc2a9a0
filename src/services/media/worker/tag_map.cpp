// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/tag_map.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <ranges>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/tag_fields.hpp"
#include "core/text.hpp"
#include "services/media/worker/tag_lists.hpp"

namespace kadenza::services::media {
namespace {

std::string utf8(const TagLib::String& text) {
  return text.to8Bit(true);
}

/// The number at the start of a text; 0 when there is none or it is out of range.
std::uint16_t leading_number(std::string_view text) {
  text = core::trimmed(text, core::kWhitespace);
  std::uint16_t value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc{}) return 0;
  return value;
}

/// Alternative names of one tag, separated by '|'.
using Keys = std::string_view;

template <class F>
void for_each_key(Keys keys, F visit) {
  for (const auto key : std::views::split(keys, '|')) visit(std::string(key.begin(), key.end()));
}

/// The first plausible year in a date of any order: "1999-04-12", "12.04.1999", "April 1999", "19990412".
std::uint16_t year_in(std::string_view date) {
  constexpr const char* kDigits = "0123456789";
  for (auto at = date.find_first_of(kDigits); at != std::string::npos;) {
    const auto end = date.find_first_not_of(kDigits, at);
    const auto digits = date.substr(at, end - at);
    const auto first = leading_number(digits.substr(0, 4));
    const auto last = digits.size() == 8 ? leading_number(digits.substr(4)) : std::uint16_t{0};
    if (last >= 1900 && last < 2200) return last;
    if (first >= 1000 && first < 2200) return first;
    at = date.find_first_of(kDigits, end);
  }
  return 0;
}

/// Month and day count only after the year, where their order is certain.
std::string date_in(std::string_view text) {
  const auto year = year_in(text);
  if (year == 0) return {};
  std::string date(text.substr(0, 10));
  if (date.size() == 8 && date.find_first_not_of("0123456789") == std::string::npos)
    date.insert(6, "-").insert(4, "-");
  std::ranges::replace_if(
      date, [](char c) { return c == '.' || c == '/'; }, '-');
  for (const std::size_t length : {10U, 7U}) {
    date.resize(std::min(length, date.size()));
    if (core::is_tag_date(date) && core::year_of_tag_date(date) == year) return date;
  }
  return std::to_string(year);
}

class Properties {
 public:
  explicit Properties(const TagLib::PropertyMap& map) : map_(map) {}

  /// The distinct values of the first of `keys` that has any but blank ones.
  std::vector<std::string> values(Keys keys) const {
    std::vector<std::string> distinct;
    for_each_key(keys, [&](const std::string& key) {
      const auto found = map_.find(key);
      if (found == map_.end() || !distinct.empty()) return;
      for (const auto& value : found->second)
        add_distinct(distinct, core::trimmed(utf8(value), core::kWhitespace));
    });
    return distinct;
  }

  std::string text(Keys keys) const { return fmt::format("{}", fmt::join(values(keys), "; ")); }

  std::string first(Keys keys) const {
    auto all = values(keys);
    return all.empty() ? std::string() : std::move(all.front());
  }

  /// "-6.5 dB", "+1,20 dB" or "0.98".
  std::optional<double> real(Keys keys, double limit) const {
    auto number = first(keys);
    std::ranges::replace(number, ',', '.');
    const char* const begin = number.data() + (number.starts_with('+') ? 1 : 0);
    double value = 0;
    const bool valid = std::from_chars(begin, number.data() + number.size(), value).ec == std::errc{};
    return valid && std::abs(value) <= limit ? std::optional(value) : std::nullopt;
  }

  std::uint16_t number(Keys keys) const { return leading_number(text(keys)); }

  std::uint16_t year(Keys keys) const { return core::year_of_tag_date(date(keys)); }

  /// The first plausible date, as core::is_tag_date() has it.
  std::string date(Keys keys) const {
    std::string found;
    for_each_key(keys, [&](const std::string& key) {
      if (found.empty()) found = date_in(text(key));
    });
    return found;
  }

  /// "3" or "3/12".
  void number_of(Keys keys, Keys total_keys, std::uint16_t& number, std::uint16_t& total) const {
    const auto both = text(keys);
    number = leading_number(both);
    if (const auto slash = both.find('/'); slash != std::string::npos)
      total = leading_number(std::string_view(both).substr(slash + 1));
    if (total == 0) total = leading_number(text(total_keys));
  }

 private:
  const TagLib::PropertyMap& map_;
};

/// "B2", "B-2" or "B" alone: each side of a record counts as a disc.
void read_vinyl_position(std::string_view text, core::Tags& tags) {
  text = core::trimmed(text, core::kWhitespace);
  const int side = text.empty() ? 0 : (text.front() | 0x20) - 'a' + 1;
  if (side < 1 || side > 26) return;
  tags.track = text.size() == 1 ? 1 : leading_number(text.substr(text[1] == '-' || text[1] == '.' ? 2 : 1));
  if (tags.track == 0) return;
  tags.disc = static_cast<std::uint16_t>(side);
  tags.disc_total = tags.track_total = 0;
}

/// Opus states gains in 1/256 dB towards -23 LUFS (RFC 7845, section 5.2.1), ReplayGain towards -18.
core::ReplayGain replay_gain(const Properties& properties) {
  constexpr double kGainMax = 64, kPeakMax = 100;
  const auto gain = [&](const char* key, const char* opus_key) -> std::optional<double> {
    if (const auto opus = properties.real(opus_key, kGainMax * 256)) return *opus / 256 + 5;
    return properties.real(key, kGainMax);
  };
  return {.track_gain = gain("REPLAYGAIN_TRACK_GAIN", "R128_TRACK_GAIN"),
          .track_peak = properties.real("REPLAYGAIN_TRACK_PEAK", kPeakMax),
          .album_gain = gain("REPLAYGAIN_ALBUM_GAIN", "R128_ALBUM_GAIN"),
          .album_peak = properties.real("REPLAYGAIN_ALBUM_PEAK", kPeakMax)};
}

struct FileTagReader {
  const Properties& properties;
  const core::TagField& field;

  void operator()(std::string& text) const {
    if (field.is(core::TagField::kDate)) {
      text = properties.date(field.file_keys);
    } else {
      text = field.is(core::TagField::kSingle) ? properties.first(field.file_keys)
                                               : properties.text(field.file_keys);
    }
  }
  void operator()(Texts& list) const { list = split_values(properties.values(field.file_keys)); }
  void operator()(std::uint16_t& number) const { number = properties.number(field.file_keys); }
  void operator()(bool& flag) const { flag = properties.number(field.file_keys) == 1; }
  void operator()(std::optional<double>& /*gain*/) const {}
};

void read_artists(const Properties& properties, core::Tags& tags) {
  const auto names = properties.values("ARTISTS");
  tags.artists = split_artists(properties.values("ARTIST"), names);
  auto album_names = properties.values("ALBUMARTISTS|ALBUM ARTISTS|ALBUM_ARTISTS");
  if (album_names.empty() && std::ranges::contains(names, tags.album_artist))
    album_names = {tags.album_artist};
  tags.album_artists =
      split_artists(properties.values(core::find_tag_field("album_artist")->file_keys), album_names);
  if (tags.artist.empty()) tags.artist = tags.album_artist;
}

}  // namespace

core::Tags to_tags(const TagLib::PropertyMap& map) {
  const Properties properties(map);
  core::Tags tags;
  for (const auto& field : core::tag_fields()) field.visit(tags, FileTagReader{properties, field});
  read_artists(properties, tags);
  properties.number_of("TRACKNUMBER|TRACK|PART_NUMBER", "TRACKTOTAL|TOTALTRACKS", tags.track,
                       tags.track_total);
  properties.number_of("DISCNUMBER|DISC", "DISCTOTAL|TOTALDISCS", tags.disc, tags.disc_total);
  if (tags.track == 0) read_vinyl_position(properties.text("TRACKNUMBER|TRACK"), tags);
  tags.year = properties.year("DATE|YEAR|ORIGINALDATE|DATE_RELEASED|DATE_RECORDED");
  tags.genres = split_genres(properties.values("GENRE"));
  tags.replay_gain = replay_gain(properties);
  for (const auto& [key, values] : map) {
    constexpr std::string_view kPrefix = "PERFORMER:";
    if (!utf8(key).starts_with(kPrefix)) continue;
    const auto role = core::lower_ascii(utf8(key).substr(kPrefix.size()));
    for (const auto& name : values)
      add_distinct(tags.performers, role.empty() ? utf8(name) : fmt::format("{} ({})", utf8(name), role));
  }
  return tags;
}

std::string to_lyrics(const TagLib::PropertyMap& map) {
  const Properties properties(map);
  auto lyrics = properties.first("SYNCEDLYRICS|LYRICS|UNSYNCEDLYRICS|UNSYNCED LYRICS");
  for (const auto& [key, values] : map) {  // with a description or a language
    if (lyrics.empty() && !values.isEmpty() && (key.startsWith("LYRICS:") || key.startsWith("LYRICS-")))
      lyrics = core::trimmed(utf8(values.front()), core::kWhitespace);
  }
  return lyrics;
}

std::string to_cue_sheet(const TagLib::PropertyMap& map) {
  return Properties(map).first("CUESHEET");
}

}  // namespace kadenza::services::media
