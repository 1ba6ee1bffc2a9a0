// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/tag_fields.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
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

constexpr auto kName = TagField::kName, kSingle = TagField::kSingle, kSearched = TagField::kSearched,
               kArtists = TagField::kArtists, kDate = TagField::kDate, kPerTrack = TagField::kPerTrack,
               kInherited = TagField::kInherited;
constexpr auto kSortName = kName | kSingle | kSearched;
using enum TagField::Group;

// Name, name in smart playlists, member, protobuf number, group, traits, keys in files. The credits share
// kCreditBytesMax in this order.
constexpr auto kTagFields = std::to_array<TagField>({
    {"title", "title", &Tags::title, 2, kPlain, kName, "TITLE"},
    {"artist", "artist", &Tags::artist, 3, kPlain, kName | kInherited, "ARTIST"},
    {"album", "album", &Tags::album, 4, kPlain, kName | kInherited, "ALBUM"},
    {"album_artist", "albumartist", &Tags::album_artist, 5, kPlain, kName | kInherited,
     "ALBUMARTIST|ALBUM ARTIST|ALBUM_ARTIST"},
    {"track", "tracknumber", &Tags::track, 6, kPlain, kPerTrack},
    {"track_total", "tracktotal", &Tags::track_total, 7, kPlain},
    {"disc", "discnumber", &Tags::disc, 8, kPlain, kInherited},
    {"disc_total", "disctotal", &Tags::disc_total, 9, kPlain, kInherited},
    {"year", "year", &Tags::year, 10, kPlain, kSearched | kInherited},
    {"bpm", "bpm", &Tags::bpm, 13, kPlain, kPerTrack, "BPM|TEMPO"},
    {"genres", "genre", &Tags::genres, 11, kPlain, kName | kSearched | kInherited},
    {"composers", "composer", &Tags::composers, 12, kPlain, kName | kSearched, "COMPOSER"},
    {"artists", "", &Tags::artists, 40, kExtended, kName | kSearched | kArtists},
    {"compilation", "compilation", &Tags::compilation, 16, kPlain, kInherited,
     "COMPILATION|WM/ISCOMPILATION"},
    {"isrc", "isrc", &Tags::isrc, 14, kPlain, kPerTrack, "ISRC"},
    {"musicbrainz_recording", "mbz_recording_id", &Tags::musicbrainz_recording, 15, kPlain, kPerTrack,
     "MUSICBRAINZ_TRACKID"},
    {"title_sort", "sorttitle", &Tags::title_sort, 41, kExtended, kSortName | kPerTrack,
     "TITLESORT|TITLE-SORT|SORT_NAME|TITLESORTORDER"},
    {"artist_sort", "sortartist", &Tags::artist_sort, 42, kExtended, kSortName,
     "ARTISTSORT|ARTIST-SORT|SORT_ARTIST|ARTISTSORTORDER"},
    {"album_sort", "sortalbum", &Tags::album_sort, 43, kExtended, kSortName | kInherited,
     "ALBUMSORT|ALBUM-SORT|SORT_ALBUM|ALBUMSORTORDER"},
    {"album_artist_sort", "sortalbumartist", &Tags::album_artist_sort, 44, kExtended, kSortName,
     "ALBUMARTISTSORT|TSO2|SORT_ALBUM_ARTIST|ALBUMARTISTSORTORDER"},
    {"disc_subtitle", "discsubtitle", &Tags::disc_subtitle, 45, kExtended, kName | kInherited,
     "DISCSUBTITLE|SETSUBTITLE|TSST|WM/SETSUBTITLE"},
    {"musicbrainz_release", "mbz_album_id", &Tags::musicbrainz_release, 46, kExtended, kSingle | kInherited,
     "MUSICBRAINZ_ALBUMID|MUSICBRAINZ ALBUM ID"},
    {"musicbrainz_artist", "mbz_artist_id", &Tags::musicbrainz_artist, 47, kExtended, 0,
     "MUSICBRAINZ_ARTISTID|MUSICBRAINZ ARTIST ID"},
    {"musicbrainz_album_artist", "mbz_album_artist_id", &Tags::musicbrainz_album_artist, 48, kExtended,
     kSingle, "MUSICBRAINZ_ALBUMARTISTID|MUSICBRAINZ ALBUM ARTIST ID"},
    {"title_qualifier", "", &Tags::title_qualifier, 53, kExtended, kPerTrack},
    {"album_qualifier", "", &Tags::album_qualifier, 54, kExtended},
    {"track_gain_db", "rgtrackgain", &ReplayGain::track_gain, 49, kExtended, kPerTrack},
    {"track_peak", "rgtrackpeak", &ReplayGain::track_peak, 50, kExtended, kPerTrack},
    {"album_gain_db", "rgalbumgain", &ReplayGain::album_gain, 51, kExtended},
    {"album_peak", "rgalbumpeak", &ReplayGain::album_peak, 52, kExtended},
    {"original_date", "originaldate", &Tags::original_date, 70, kCredits, kDate | kInherited,
     "ORIGINALDATE|ORIGINAL_DATE|ORIGINAL DATE|ORIGINALRELEASEDATE|ORIGINAL RELEASE DATE|TDOR|"
     "WM/ORIGINALRELEASETIME|ORIGINALYEAR|ORIGINAL_YEAR|ORIGINAL YEAR|ORIGYEAR|TORY|WM/ORIGINALRELEASEYEAR"},
    {"album_artists", "", &Tags::album_artists, 71, kCredits, kName | kSearched | kArtists | kInherited},
    {"album_version", "albumversion", &Tags::album_version, 72, kCredits, kName | kSearched | kInherited,
     "ALBUMVERSION|ALBUM VERSION|MUSICBRAINZ_ALBUMCOMMENT|MUSICBRAINZ ALBUM COMMENT"},
    {"work", "work", &Tags::work, 73, kCredits, kName | kSearched, "WORK|WM/WORK"},
    {"conductors", "conductor", &Tags::conductors, 74, kCredits, kName | kSearched | kInherited,
     "CONDUCTOR|WM/CONDUCTOR|TPE3"},
    {"performers", "performer", &Tags::performers, 75, kCredits, kName | kSearched, "PERFORMER"},
    {"comment", "comment", &Tags::comment, 76, kCredits, kName, "COMMENT|COMMENTS|DESCRIPTION|WM/COMMENTS"},
    {"release_types", "releasetype", &Tags::release_types, 77, kCredits, kName | kInherited,
     "RELEASETYPE|MUSICBRAINZ_ALBUMTYPE|MUSICBRAINZ ALBUM TYPE|MUSICBRAINZ/ALBUM TYPE"},
});

}  // namespace

std::string TagField::get(const Tags& tags) const {
  return visit(tags, [](const auto& value) { return as_text(value); });
}

bool TagField::set(Tags& tags, std::string_view value) const {
  if (is(kDate) && !is_tag_date(value)) return false;
  return visit(tags, [value](auto& target) { return from_text(value, target); });
}

bool is_tag_date(std::string_view text) {
  if (text.empty()) return true;
  if (text.size() != 4 && text.size() != 7 && text.size() != 10) return false;
  const auto part = [text](std::size_t at, unsigned& number) {
    return at > text.size() || (text[at - 1] == '-' && parse_whole(text.substr(at, 2), number));
  };
  unsigned month = 1, day = 1;
  const std::chrono::year year(year_of_tag_date(text));
  return year >= std::chrono::year(1000) && part(5, month) && part(8, day) &&
         (year / std::chrono::month(month) / std::chrono::day(day)).ok();
}

std::uint16_t year_of_tag_date(std::string_view text) {
  std::uint16_t year = 0;
  return parse_whole(text.substr(0, 4), year) ? year : std::uint16_t{0};
}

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
  if (renames("album_artist", tags.album_artist)) {
    tags.album_artist_sort = tags.musicbrainz_album_artist = "";
    tags.album_artists.clear();
  }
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
