// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/csv.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>

#include <csv.h>
#include <fmt/format.h>

#include "core/parse_time.hpp"
#include "core/text.hpp"
#include "rules/importing/names.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::importing {
namespace {

using Row = std::vector<std::string>;

constexpr std::size_t kColumnsMax = 256;
constexpr std::size_t kEncodingSamples = 200;
constexpr std::string_view kDelimiters = ",;\t|";

constexpr std::size_t kSampleBytes = 16U << 10U;

enum Column : std::uint8_t {
  kTitle,
  kArtists,
  kAlbum,
  kDisc,
  kTrack,
  kDuration,
  kClockDuration,
  kIsrc,
  kAddedAt,
  kPlayedAt,
  kDate,
  kPlaylist,
  kType,
  kColumnCount
};
/// Positions; kColumnsMax for one that the table lacks.
using Columns = std::array<std::size_t, kColumnCount>;
/// The key_of() of each column's headers. The earliest wins: beside "Title", "Track" is a number.
constexpr std::array<std::string_view, kColumnCount> kHeaders{
    " trackname tracktitle songname songtitle title titulo titel titre titolo song cancion track name ",
    " artistnames artistname artistname1 trackartist artists artist artistas artista artiste interpret "
    "kunstler ",
    " albumname albumtitle album releasename ",
    " discnumber ",
    " tracknumber ",
    " trackdurationms durationms ",
    " duration duracion length time ",
    " isrc ",
    " addedat ",
    " uts dateuts listenedat playedat timestamp utctime ",
    " utctime date ",
    " playlistname playlist ",
    " type ",
};

Columns columns_at(std::size_t offset, std::initializer_list<std::pair<Column, std::size_t>> positions) {
  Columns columns;
  columns.fill(kColumnsMax);
  for (const auto& [column, position] : positions) columns[column] = offset + position;
  return columns;
}

bool is_track_uri(std::string_view cell) {
  return cell.starts_with("spotify:track:") || cell.starts_with("spotify:local:");
}

/// False if a quote is not closed.
bool for_each_row(std::string_view text, char delimiter, const std::function<void(const Row&)>& take) {
  struct State {
    const std::function<void(const Row&)>& take;
    Row row;
  } state{take, {}};
  const auto on_cell = [](void* bytes, std::size_t size, void* data) {
    Row& row = static_cast<State*>(data)->row;
    const auto cell = size > 0 ? std::string_view(static_cast<const char*>(bytes), size) : std::string_view();
    if (row.size() < kColumnsMax)
      row.emplace_back(core::trimmed(cell.substr(0, core::kTagTextBytesMax * 4), core::kWhitespace));
  };
  const auto on_row = [](int, void* data) {
    auto& of = *static_cast<State*>(data);
    of.take(of.row);
    of.row.clear();
  };
  csv_parser parser{};
  csv_init(&parser, 0);
  csv_set_delim(&parser, static_cast<unsigned char>(delimiter));
  csv_set_blk_size(&parser, 1U << 20U);
  csv_parse(&parser, text.data(), text.size(), on_cell, on_row, &state);
  csv_set_opts(&parser, CSV_STRICT | CSV_STRICT_FINI);
  const bool complete = csv_fini(&parser, on_cell, on_row, &state) == 0;
  csv_free(&parser);
  return complete;
}

/// Empty for UTF-8.
std::string legacy_encoding_of(std::string_view text, char delimiter) {
  if (ingest::is_utf8(text)) return {};
  std::vector<std::string> samples;
  for_each_row(text, delimiter, [&samples](const Row& row) {
    for (const auto& cell : row) {
      if (samples.size() < kEncodingSamples && !ingest::is_utf8(cell)) samples.push_back(cell);
    }
  });
  ingest::EncodingDetector detector;
  detector.add(samples);
  return detector.detect(samples, {}, false).name;
}

std::optional<Columns> named_columns(const Row& row) {
  auto columns = columns_at(0, {});
  Columns ranks;
  ranks.fill(std::string_view::npos);
  for (std::size_t i = 0; i < row.size(); ++i) {
    // lastfmstats writes "Date#USER".
    const auto key = row[i].starts_with("Date#") ? "playedat" : key_of(ingest::utf8_name(row[i], ""));
    const auto header = fmt::format(" {} ", key);
    for (std::size_t column = 0; column < kColumnCount; ++column) {
      if (const auto rank = kHeaders[column].find(header); rank < ranks[column]) {
        ranks[column] = rank;
        columns[column] = i;
      }
    }
  }
  if (columns[kTitle] == kColumnsMax || columns[kArtists] == kColumnsMax) return std::nullopt;
  return columns;
}

/// "31 Jan 2021 12:34" or "31 Jan 2021, 12:34", in UTC.
std::optional<core::WallTime> lastfm_time(std::string_view cell) {
  for (const char* format : {"%d %b %Y %R", "%d %b %Y, %R"}) {
    if (const auto time = core::parse_time(core::trimmed(cell), format); time >= core::WallTime())
      return time;
  }
  return std::nullopt;
}

/// Artist, album, title and time, as lastfm-to-csv writes them.
bool is_lastfm_row(const Row& row) {
  return row.size() == 4 && lastfm_time(row[3]);
}

/// The first with which a row near the start is one that the reader knows.
std::optional<char> delimiter_of(std::string_view text) {
  for (const char delimiter : kDelimiters) {
    bool fits = false;
    for_each_row(text.substr(0, kSampleBytes), delimiter, [&fits](const Row& row) {
      const auto is_whole_uri = [](const std::string& cell) {
        return is_track_uri(cell) && cell.find_first_of(kDelimiters) == std::string::npos;
      };
      fits = fits || (row.size() > 1 &&
                      (std::ranges::any_of(row, is_whole_uri) || is_lastfm_row(row) || named_columns(row)));
    });
    if (fits) return delimiter;
  }
  return std::nullopt;
}

/// Exportify translates its headers.
/// None unless the URIs of artist and album are where Exportify puts them.
std::optional<Columns> positional_columns(const Row& row, std::size_t uri) {
  const auto holds = [&](std::size_t offset, std::string_view prefix) {
    return uri + offset + 1 < row.size() &&
           (row[uri + offset].empty() || row[uri + offset].starts_with(prefix));
  };
  if (!holds(2, "spotify:artist:") || !holds(4, "spotify:album:")) return std::nullopt;
  return columns_at(uri, {{kTitle, 1},
                          {kArtists, 3},
                          {kAlbum, 5},
                          {kDisc, 10},
                          {kTrack, 11},
                          {kDuration, 12},
                          {kIsrc, 16},
                          {kAddedAt, 18}});
}

/// "215000", "215,000", "215.000", "215 000 ms" or "215000.00"; 0 for anything else.
std::uint64_t whole_cell(std::string cell, std::uint64_t largest) {
  for (const std::string_view noise : {"\u00A0", "\u202F", "\u2019", " ", "ms"}) {
    for (auto at = cell.find(noise); at != std::string::npos; at = cell.find(noise, at))
      cell.erase(at, noise.size());
  }
  const auto mark = cell.find_last_of(".,");
  if (mark != std::string::npos && cell.size() - mark <= 3) cell.erase(mark);
  std::erase_if(cell, [](char c) { return c == ',' || c == '.' || c == '\''; });
  return cell.find_first_not_of("0123456789") == std::string::npos ? parse_count(cell, largest) : 0;
}

/// Exportify joins artists by ", " and writes a comma in a name as "\,".
std::string joined_artists(std::string_view cell) {
  std::string artists;
  for (std::size_t i = 0; i < cell.size(); ++i) {
    const bool escaped = cell.substr(i).starts_with("\\,");
    if (escaped) ++i;
    artists += cell[i] == ',' && !escaped ? ';' : cell[i];
  }
  return artists;
}

/// Only "3:35": a bare number has no unit, and a spreadsheet turns 3:35 into "03:35:00".
std::chrono::seconds clock_duration(std::string_view cell) {
  const auto colon = cell.find(':');
  if (colon > 3 || cell.size() != colon + 3) return {};
  return std::chrono::seconds(parse_count(cell, 999) * 60 + parse_count(cell.substr(colon + 1), 59));
}

/// Also seconds or milliseconds since 1970.
std::optional<core::WallTime> time_in_cell(const std::string& cell) {
  constexpr std::uint64_t kEarliest = 600'000'000, kLatest = UINT32_MAX;
  if (const auto time = parse_time(cell)) return time;
  const auto number = whole_cell(cell, kLatest * 1000);
  if (number >= kEarliest * 1000) return core::WallTime(std::chrono::milliseconds(number));
  if (number >= kEarliest && number <= kLatest) return core::WallTime(std::chrono::seconds(number));
  return lastfm_time(cell);
}

/// Takes the rows of one file.
class SongTable {
 public:
  SongTable(const Input& file, UniqueEntries& entries, std::string encoding, bool has_uris)
      : file_(file), entries_(entries), encoding_(std::move(encoding)), has_uris_(has_uris) {
    name_ = core::lower_ascii(file.name()).ends_with(".csv") ? ingest::stem_of(file.name()) : file.name();
    std::ranges::replace(name_, '_', ' ');
    const auto key = key_of(name_);
    liked_ = key == "liked" || key == "likedsongs" || key.starts_with("lovedtracks");
    scrobbles_ = key.contains("scrobble") || key.starts_with("recenttracks");
    if (name_.empty()) name_ = "Spotify";
  }

  core::Result<void> read(const Row& row) {
    const auto uri = static_cast<std::size_t>(std::ranges::find_if(row, is_track_uri) - row.begin());
    if (uri == row.size()) {
      if (row == header_ || (!columns_ && read_header(row))) return {};
      if (!columns_ && is_lastfm_row(row))
        columns_ = columns_at(0, {{kArtists, 0}, {kAlbum, 1}, {kTitle, 2}, {kPlayedAt, 3}});
      if (!columns_ || needs_uri_) return {};  // a title, a translated header, a total or a podcast
    }
    const auto columns = columns_ ? columns_ : positional_columns(row, uri);
    if (!columns) {
      return file_.damaged(core::message(
          "import_csv_columns", "its columns are not in Exportify's order and have no English headers"));
    }
    Cells cells;
    for (std::size_t i = 0; i < kColumnCount; ++i) {
      if ((*columns)[i] < row.size()) cells[i] = decoded(row[(*columns)[i]]);
    }
    if (uri < row.size() || lists_artists_) cells[kArtists] = joined_artists(cells[kArtists]);
    return add(cells, (*columns)[kPlayedAt] != kColumnsMax);
  }

  core::Result<void> finish() {
    History& history = entries_.history();
    for (auto& playlist : playlists_) KADENZA_TRY_VOID(history.add(std::move(playlist)));
    if (untimed_ > 0) {
      history.skipped.push_back(
          {file_.shown_name(),
           core::message(
               "import_csv_times",
               "Rows without a readable time were left out ({}). Write times as 2024-12-31 23:59, in UTC.",
               untimed_)});
    }
    return {};
  }

 private:
  using Cells = std::array<std::string, kColumnCount>;

  bool read_header(const Row& row) {
    columns_ = named_columns(row);
    if (!columns_) return false;
    header_ = row;
    if (scrobbles_ && (*columns_)[kPlayedAt] == kColumnsMax) (*columns_)[kPlayedAt] = (*columns_)[kDate];
    needs_uri_ = has_uris_ && std::ranges::any_of(row, [](const auto& cell) {
                   return core::lower_ascii(cell) == "track uri";
                 });
    lists_artists_ = core::lower_ascii(row[(*columns_)[kArtists]]).starts_with("artist name");
    return true;
  }

  std::string decoded(const std::string& text) const {
    if (!encoding_.empty()) return ingest::decode_legacy(text, encoding_);
    // Excel reads UTF-8 without a byte order mark as Windows-1252, and may save that as UTF-8.
    auto original = ingest::legacy_bytes(text);
    return original && ingest::is_utf8(*original) ? *original : text;
  }

  static Entry entry_of(const Cells& cells) {
    Entry entry;
    entry.title = cells[kTitle];
    entry.artist = cells[kArtists];
    // TuneMyMusic puts a whole library into one table.
    const auto type = cells[kPlaylist].empty() ? std::string() : core::lower_ascii(cells[kType]);
    entry.starred = type == "favorite" || type == "album" || type == "artist";
    if (type == "album") {
      entry.kind = core::ItemKind::kAlbum;
    } else if (type == "artist") {
      entry.kind = core::ItemKind::kArtist;
      if (entry.artist.empty()) entry.artist = entry.title;
      entry.title.clear();
    } else {
      // For YouTube it has only the video's title.
      if (const auto dash = entry.title.find(" - ");
          !type.empty() && entry.artist.empty() && dash != std::string::npos) {
        entry.artist = entry.title.substr(0, dash);
        entry.title.erase(0, dash + 3);
      }
      entry.album = cells[kAlbum];
      entry.disc = static_cast<std::uint16_t>(parse_count(cells[kDisc], UINT16_MAX));
      entry.track = static_cast<std::uint16_t>(parse_count(cells[kTrack], UINT16_MAX));
      entry.duration = std::chrono::milliseconds(whole_cell(cells[kDuration], UINT32_MAX));
      if (entry.duration.count() == 0) entry.duration = clock_duration(cells[kClockDuration]);
      entry.isrc = cells[kIsrc];
    }
    return entry;
  }

  core::Result<void> add(const Cells& cells, bool lists_plays) {
    auto entry = entry_of(cells);
    if ((entry.kind == core::ItemKind::kArtist ? entry.artist : entry.title).empty()) return {};
    // A "Date" in any form but Last.fm's may be that of the release.
    auto time = time_in_cell(cells[kPlayedAt]);
    if (!time) time = lastfm_time(cells[kDate]);
    const bool starred = entry.starred || liked_;
    if (lists_plays && !time && !starred) {
      ++untimed_;
      return {};
    }
    entry.starred = starred;
    if (starred) entry.starred_at = time ? time : parse_time(cells[kAddedAt]);
    KADENZA_TRY(const auto index, entries_.add(std::move(entry)));
    if (starred) return {};
    if (time) return entries_.history().add_play(index, *time);
    const auto [at, is_new] =
        positions_.try_emplace(cells[kPlaylist].empty() ? name_ : cells[kPlaylist], playlists_.size());
    if (is_new) playlists_.emplace_back().name = at->first;
    if (playlists_.size() > kListsMax) return too_much_history();
    playlists_[at->second].songs.push_back(index);
    return {};
  }

  const Input& file_;
  UniqueEntries& entries_;
  const std::string encoding_;
  const bool has_uris_;  ///< some tools put links or bare ids under "Track URI"
  std::string name_;
  bool liked_ = false, scrobbles_ = false, needs_uri_ = false, lists_artists_ = false;
  Row header_;
  std::optional<Columns> columns_;
  std::vector<SavedPlaylist> playlists_;
  std::map<std::string, std::size_t> positions_;  ///< in `playlists_`, by name
  std::size_t untimed_ = 0;
};

}  // namespace

bool is_csv_head(std::string_view head) {
  return head.contains("Track URI") || (!head.contains('\0') && delimiter_of(head));
}

core::Result<bool> read_csv(std::string_view text, const Input& file, UniqueEntries& entries) {
  const char delimiter = delimiter_of(text).value_or(',');
  const auto before = entries.calls();
  SongTable table(file, entries, legacy_encoding_of(text, delimiter), text.contains("spotify:"));
  core::Result<void> result;
  const bool complete = for_each_row(text, delimiter, [&](const Row& row) {
    if (result) result = table.read(row);
  });
  KADENZA_TRY_VOID(result);
  if (!complete) return file.damaged(core::message("import_csv_quote", "it ends inside a quoted text"));
  KADENZA_TRY_VOID(table.finish());
  return entries.calls() > before;
}

}  // namespace kadenza::rules::importing
