// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/tag_map.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <taglib/id3v1genres.h>

#include "services/media/messages.hpp"

namespace kadenza::services::media {
namespace {

std::string utf8(const TagLib::String& text) {
  return text.to8Bit(true);
}

std::string_view trimmed(std::string_view text) {
  const auto begin = text.find_first_not_of(" \t\r\n");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t\r\n") - begin + 1);
}

/// The number at the start of a text; 0 when there is none or it is out of range.
std::uint16_t leading_number(std::string_view text) {
  text = trimmed(text);
  std::uint16_t value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc{}) return 0;
  return value;
}

/// Calls `add` for each part of a text that holds several values.
template <class F>
void for_each_part(std::string_view text, F add) {
  constexpr std::array<std::string_view, 3> kSeparators{";", "|", " / "};
  while (!text.empty()) {
    auto end = text.size(), next = text.size();
    if (const auto nul = text.find('\0'); nul != std::string_view::npos) end = nul, next = nul + 1;
    for (const auto separator : kSeparators) {
      auto at = text.find(separator);
      // In legacy CJK encodings, '|' is also the second byte of a character.
      while (separator == "|" && at > 0 && at < end && static_cast<unsigned char>(text[at - 1]) >= 0x80)
        at = text.find(separator, at + 1);
      if (at < end) end = at, next = at + separator.size();
    }
    if (const auto part = trimmed(text.substr(0, end)); !part.empty()) add(part);
    text = text.substr(next);
  }
}

/// ID3v1's numbers, also in the forms "17", "(17)" and "(17)Rock" of ID3v2.
std::string genre_name(std::string_view genre) {
  auto number = genre;
  if (number.starts_with('(')) {
    const auto close = number.find(')');
    if (close == std::string_view::npos) return std::string(genre);
    if (close + 1 < number.size()) return genre_name(trimmed(number.substr(close + 1)));
    number = number.substr(1, close - 1);
  }
  const bool numeric = !number.empty() && number.size() <= 3 &&
                       std::ranges::all_of(number, [](char c) { return c >= '0' && c <= '9'; });
  if (!numeric) return std::string(genre);
  const auto name = TagLib::ID3v1::genre(leading_number(number));
  return name.isEmpty() ? std::string(genre) : utf8(name);
}

void add_distinct(std::vector<std::string>& list, std::string_view value) {
  if (!value.empty() && list.size() < kListMax && std::ranges::find(list, value) == list.end())
    list.emplace_back(value);
}

class Properties {
 public:
  explicit Properties(const TagLib::PropertyMap& map) : map_(map) {}

  /// The distinct values of the first of `keys` that has any but blank ones.
  std::vector<std::string> values(std::initializer_list<const char*> keys) const {
    std::vector<std::string> distinct;
    for (const auto* key : keys) {
      const auto found = map_.find(key);
      if (found == map_.end()) continue;
      for (const auto& value : found->second) add_distinct(distinct, trimmed(utf8(value)));
      if (!distinct.empty()) break;
    }
    return distinct;
  }

  std::string text(std::initializer_list<const char*> keys) const {
    return fmt::format("{}", fmt::join(values(keys), "; "));
  }

  std::string first(std::initializer_list<const char*> keys) const {
    auto all = values(keys);
    return all.empty() ? std::string() : std::move(all.front());
  }

  /// "-6.5 dB", "+1,20 dB" or "0.98".
  std::optional<double> real(std::initializer_list<const char*> keys, double limit) const {
    auto number = first(keys);
    std::ranges::replace(number, ',', '.');
    const char* const begin = number.data() + (number.starts_with('+') ? 1 : 0);
    double value = 0;
    const bool valid = std::from_chars(begin, number.data() + number.size(), value).ec == std::errc{};
    return valid && std::abs(value) <= limit ? std::optional(value) : std::nullopt;
  }

  std::uint16_t number(std::initializer_list<const char*> keys) const { return leading_number(text(keys)); }

  /// The first plausible year in a date of any order: "1999-04-12", "12.04.1999", "April 1999", "19990412".
  std::uint16_t year(std::initializer_list<const char*> keys) const {
    constexpr const char* kDigits = "0123456789";
    for (const auto* key : keys) {
      const auto date = text({key});
      for (auto at = date.find_first_of(kDigits); at != std::string::npos;) {
        const auto end = date.find_first_not_of(kDigits, at);
        const auto digits = std::string_view(date).substr(at, end - at);
        const auto first = leading_number(digits.substr(0, 4));
        const auto last = digits.size() == 8 ? leading_number(digits.substr(4)) : std::uint16_t{0};
        if (last >= 1900 && last < 2200) return last;
        if (first >= 1000 && first < 2200) return first;
        at = date.find_first_of(kDigits, end);
      }
    }
    return 0;
  }

  /// "3" or "3/12".
  void number_of(std::initializer_list<const char*> keys, std::initializer_list<const char*> total_keys,
                 std::uint16_t& number, std::uint16_t& total) const {
    const auto both = text(keys);
    number = leading_number(both);
    if (const auto slash = both.find('/'); slash != std::string::npos)
      total = leading_number(std::string_view(both).substr(slash + 1));
    if (total == 0) total = leading_number(text(total_keys));
  }

  std::vector<std::string> list(const char* key) const {
    std::vector<std::string> parts;
    for (const auto& value : values({key}))
      for_each_part(value, [&](auto part) { add_distinct(parts, part); });
    return parts;
  }

 private:
  const TagLib::PropertyMap& map_;
};

/// "B2", "B-2" or "B" alone: each side of a record counts as a disc.
void read_vinyl_position(std::string_view text, core::Tags& tags) {
  text = trimmed(text);
  const int side = text.empty() ? 0 : (text.front() | 0x20) - 'a' + 1;
  if (side < 1 || side > 26) return;
  tags.track = text.size() == 1 ? 1 : leading_number(text.substr(text[1] == '-' || text[1] == '.' ? 2 : 1));
  if (tags.track == 0) return;
  tags.disc = static_cast<std::uint16_t>(side);
  tags.disc_total = tags.track_total = 0;
}

/// "&", "," and a bare "/" occur in the names of bands, so they separate nothing in ARTIST.
std::vector<std::string> credited_artists(const Properties& properties, std::string_view credit) {
  auto artists = properties.list("ARTISTS");
  if (artists.size() == 1 && !credit.contains(artists.front())) {  // ID3v2.3 joins values with '/'
    const std::string joined = std::move(artists.front());
    artists.clear();
    for (std::string_view rest = joined; !rest.empty();) {
      const auto name = rest.substr(0, rest.find('/'));
      add_distinct(artists, trimmed(name));
      rest.remove_prefix(std::min(name.size() + 1, rest.size()));
    }
  }
  if (artists.size() < 2) artists = properties.list("ARTIST");
  const bool bar_in_name = credit.contains('|') && !credit.contains(" | ");
  if (bar_in_name) artists = properties.values({"ARTIST"});
  if (artists.size() < 2) artists.clear();
  return artists;
}

/// Opus states gains in 1/256 dB towards -23 LUFS (RFC 7845, section 5.2.1), ReplayGain towards -18.
core::ReplayGain replay_gain(const Properties& properties) {
  constexpr double kGainMax = 64, kPeakMax = 100;
  const auto gain = [&](const char* key, const char* opus_key) -> std::optional<double> {
    if (const auto opus = properties.real({opus_key}, kGainMax * 256)) return *opus / 256 + 5;
    return properties.real({key}, kGainMax);
  };
  return {.track_gain = gain("REPLAYGAIN_TRACK_GAIN", "R128_TRACK_GAIN"),
          .track_peak = properties.real({"REPLAYGAIN_TRACK_PEAK"}, kPeakMax),
          .album_gain = gain("REPLAYGAIN_ALBUM_GAIN", "R128_ALBUM_GAIN"),
          .album_peak = properties.real({"REPLAYGAIN_ALBUM_PEAK"}, kPeakMax)};
}

void read_extended(const Properties& properties, core::Tags& tags) {
  tags.artists = credited_artists(properties, tags.artist);
  tags.title_sort = properties.first({"TITLESORT", "TITLE-SORT", "SORT_NAME"});
  tags.artist_sort = properties.first({"ARTISTSORT", "ARTIST-SORT", "SORT_ARTIST"});
  tags.album_sort = properties.first({"ALBUMSORT", "ALBUM-SORT", "SORT_ALBUM"});
  tags.album_artist_sort = properties.first({"ALBUMARTISTSORT", "TSO2", "SORT_ALBUM_ARTIST"});
  tags.disc_subtitle = properties.text({"DISCSUBTITLE", "SETSUBTITLE", "TSST", "WM/SETSUBTITLE"});
  tags.musicbrainz_release = properties.first({"MUSICBRAINZ_ALBUMID", "MUSICBRAINZ ALBUM ID"});
  tags.musicbrainz_artist = properties.first({"MUSICBRAINZ_ARTISTID", "MUSICBRAINZ ARTIST ID"});
  tags.musicbrainz_album_artist =
      properties.first({"MUSICBRAINZ_ALBUMARTISTID", "MUSICBRAINZ ALBUM ARTIST ID"});
  tags.replay_gain = replay_gain(properties);
}

}  // namespace

core::Tags to_tags(const TagLib::PropertyMap& map) {
  const Properties properties(map);
  core::Tags tags;
  tags.title = properties.text({"TITLE"});
  tags.artist = properties.text({"ARTIST"});
  tags.album = properties.text({"ALBUM"});
  tags.album_artist = properties.text({"ALBUMARTIST", "ALBUM ARTIST", "ALBUM_ARTIST"});
  if (trimmed(tags.artist).empty()) tags.artist = tags.album_artist;
  properties.number_of({"TRACKNUMBER", "TRACK", "PART_NUMBER"}, {"TRACKTOTAL", "TOTALTRACKS"}, tags.track,
                       tags.track_total);
  properties.number_of({"DISCNUMBER", "DISC"}, {"DISCTOTAL", "TOTALDISCS"}, tags.disc, tags.disc_total);
  if (tags.track == 0) read_vinyl_position(properties.text({"TRACKNUMBER", "TRACK"}), tags);
  tags.year = properties.year({"DATE", "YEAR", "ORIGINALDATE", "DATE_RELEASED", "DATE_RECORDED"});
  for (const auto& genre : properties.list("GENRE")) tags.genres.push_back(genre_name(genre));
  tags.composers = properties.list("COMPOSER");
  tags.bpm = properties.number({"BPM", "TEMPO"});
  tags.isrc = properties.text({"ISRC"});
  tags.musicbrainz_recording = properties.text({"MUSICBRAINZ_TRACKID"});
  tags.compilation = properties.number({"COMPILATION", "WM/ISCOMPILATION"}) == 1;
  read_extended(properties, tags);
  return tags;
}

std::string to_lyrics(const TagLib::PropertyMap& map) {
  const Properties properties(map);
  auto lyrics = properties.first({"SYNCEDLYRICS", "LYRICS", "UNSYNCEDLYRICS", "UNSYNCED LYRICS"});
  for (const auto& [key, values] : map) {  // with a description or a language
    if (lyrics.empty() && (key.startsWith("LYRICS:") || key.startsWith("LYRICS-")))
      lyrics = properties.first({key.toCString()});
  }
  return lyrics;
}

std::string to_cue_sheet(const TagLib::PropertyMap& map) {
  return Properties(map).first({"CUESHEET"});
}

}  // namespace kadenza::services::media
