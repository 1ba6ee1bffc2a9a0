// SPDX-License-Identifier: AGPL-3.0-or-later
// Exportify's CSV files, also after a spreadsheet has saved them with its own delimiter and encoding.
#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include <csv.h>

#include "core/importing/spotify.hpp"
#include "core/ingest/encoding.hpp"
#include "core/ingest/text.hpp"

namespace kadenza::core::importing {
namespace {

using Row = std::vector<std::string>;

constexpr std::size_t kColumnsMax = 256;
constexpr std::size_t kEncodingSamples = 200;
constexpr std::string_view kDelimiters = ",;\t|";

enum Column : std::uint8_t {
  kTitle,
  kArtists,
  kAlbum,
  kDisc,
  kTrack,
  kDuration,
  kIsrc,
  kAddedAt,
  kColumnCount
};
using Columns = std::array<std::size_t, kColumnCount>;
/// After the track's URI. Exportify translates its headers, so these apply unless they are English.
constexpr Columns kExportifyPositions{1, 3, 5, 10, 11, 12, 16, 18};
constexpr std::array<std::pair<std::string_view, Column>, 10> kEnglishHeaders{{
    {"track name", kTitle},
    {"artist name(s)", kArtists},
    {"artist name", kArtists},
    {"album name", kAlbum},
    {"disc number", kDisc},
    {"track number", kTrack},
    {"track duration (ms)", kDuration},
    {"duration (ms)", kDuration},
    {"isrc", kIsrc},
    {"added at", kAddedAt},
}};

bool is_track_uri(std::string_view cell) {
  return cell.starts_with("spotify:track:") || cell.starts_with("spotify:local:");
}

/// The one that follows the first cell that Exportify writes, or else precedes it.
char delimiter_of(std::string_view text) {
  auto at = text.find("spotify:track:");
  if (at == std::string_view::npos) at = text.find("spotify:local:");
  if (at == std::string_view::npos) at = text.find("Track Name");
  if (at == std::string_view::npos) return ',';
  auto found = text.find_first_of(",;\t|\n", at);
  if (found == std::string_view::npos || text[found] == '\n') found = text.find_last_of(kDelimiters, at);
  return found == std::string_view::npos ? ',' : text[found];
}

/// False if a quote is not closed.
bool for_each_row(std::string_view text, const std::function<void(const Row&)>& take) {
  struct State {
    const std::function<void(const Row&)>& take;
    Row row;
  } state{take, {}};
  const auto on_cell = [](void* bytes, std::size_t size, void* data) {
    Row& row = static_cast<State*>(data)->row;
    const auto cell = size > 0 ? std::string_view(static_cast<const char*>(bytes), size) : std::string_view();
    if (row.size() < kColumnsMax) row.emplace_back(ingest::trim(cell.substr(0, kTagTextBytesMax * 4)));
  };
  const auto on_row = [](int, void* data) {
    auto& of = *static_cast<State*>(data);
    of.take(of.row);
    of.row.clear();
  };
  csv_parser parser{};
  csv_init(&parser, 0);
  csv_set_delim(&parser, static_cast<unsigned char>(delimiter_of(text)));
  csv_set_blk_size(&parser, 1U << 20U);
  csv_parse(&parser, text.data(), text.size(), on_cell, on_row, &state);
  csv_set_opts(&parser, CSV_STRICT | CSV_STRICT_FINI);
  const bool complete = csv_fini(&parser, on_cell, on_row, &state) == 0;
  csv_free(&parser);
  return complete;
}

/// Empty for UTF-8.
std::string legacy_encoding_of(std::string_view text) {
  if (ingest::is_utf8(text)) return {};
  std::vector<std::string> samples;
  for_each_row(text, [&samples](const Row& row) {
    for (const auto& cell : row) {
      if (samples.size() < kEncodingSamples && !ingest::is_utf8(cell)) samples.push_back(cell);
    }
  });
  ingest::EncodingDetector detector;
  detector.add(samples);
  return detector.detect(samples, {}, false).name;
}

std::optional<Columns> english_columns(const Row& row) {
  Columns columns;
  columns.fill(kColumnsMax);
  for (std::size_t i = 0; i < row.size(); ++i) {
    const auto header = ingest::lower_ascii(row[i]);
    for (const auto& [name, column] : kEnglishHeaders) {
      if (header == name) columns[column] = i;
    }
  }
  if (columns[kTitle] == kColumnsMax || columns[kArtists] == kColumnsMax) return std::nullopt;
  return columns;
}

/// None unless the URIs of artist and album are where Exportify puts them.
std::optional<Columns> positional_columns(const Row& row, std::size_t uri) {
  const auto holds = [&](std::size_t offset, std::string_view prefix) {
    return uri + offset + 1 < row.size() &&
           (row[uri + offset].empty() || row[uri + offset].starts_with(prefix));
  };
  if (!holds(2, "spotify:artist:") || !holds(4, "spotify:album:")) return std::nullopt;
  auto columns = kExportifyPositions;
  for (auto& column : columns) column += uri;
  return columns;
}

/// "215000", "215,000", "215.000", "215 000 ms" or "215000.00"; 0 for anything else.
std::uint64_t whole_cell(std::string cell) {
  for (const std::string_view noise : {"\u00A0", "\u202F", "\u2019", " ", "ms"}) {
    for (auto at = cell.find(noise); at != std::string::npos; at = cell.find(noise, at))
      cell.erase(at, noise.size());
  }
  const auto mark = cell.find_last_of(".,");
  if (mark != std::string::npos && cell.size() - mark <= 3) cell.erase(mark);
  std::erase_if(cell, [](char c) { return c == ',' || c == '.' || c == '\''; });
  return cell.find_first_not_of("0123456789") == std::string::npos ? parse_count(cell, UINT32_MAX) : 0;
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

Entry song_of_row(const Row& row, const Columns& columns, const std::string& encoding) {
  const auto cell = [&](Column column) {
    if (columns[column] >= row.size()) return std::string();
    const std::string& text = row[columns[column]];
    if (!encoding.empty()) return ingest::decode_legacy(text, encoding);
    // Excel reads UTF-8 without a byte order mark as Windows-1252, and may save that as UTF-8.
    auto original = ingest::legacy_bytes(text);
    return original && ingest::is_utf8(*original) ? *original : text;
  };
  Entry song;
  song.title = cell(kTitle);
  song.artist = joined_artists(cell(kArtists));
  song.album = cell(kAlbum);
  song.disc = static_cast<std::uint16_t>(parse_count(cell(kDisc), UINT16_MAX));
  song.track = static_cast<std::uint16_t>(parse_count(cell(kTrack), UINT16_MAX));
  song.duration = std::chrono::milliseconds(whole_cell(cell(kDuration)));
  song.isrc = cell(kIsrc);
  song.starred_at = parse_time(cell(kAddedAt));
  return song;
}

}  // namespace

bool SpotifyReader::is_csv_head(std::string_view head) {
  return head.contains("spotify:track:") || head.contains("spotify:local:") || head.contains("Track URI") ||
         (head.contains("Track Name") && head.contains("Artist Name"));
}

Result<void> SpotifyReader::read_csv(std::string_view text, const Input& file) {
  SavedPlaylist playlist;
  playlist.name =
      ingest::lower_ascii(file.name()).ends_with(".csv") ? ingest::stem_of(file.name()) : file.name();
  std::ranges::replace(playlist.name, '_', ' ');
  const auto lower_name = ingest::lower_ascii(playlist.name);
  const bool liked = lower_name == "liked" || lower_name == "liked songs";
  if (playlist.name.empty()) playlist.name = "Spotify";

  const auto encoding = legacy_encoding_of(text);
  std::optional<Columns> named;
  bool has_uris = false;
  const auto read_row = [&](const Row& row) -> Result<void> {
    const auto uri = static_cast<std::size_t>(std::ranges::find_if(row, is_track_uri) - row.begin());
    if (uri == row.size()) {
      if (const auto header = english_columns(row)) {
        named = header;
        has_uris = std::ranges::any_of(
            row, [](const auto& cell) { return ingest::lower_ascii(cell) == "track uri"; });
        return {};
      }
      if (!named || has_uris) return {};  // a title, a translated header, a total or a podcast
    }
    const auto columns = named ? named : positional_columns(row, uri);
    if (!columns) {
      return file.damaged(core::message(
          "import_csv_columns", "its columns are not in Exportify's order and have no English headers"));
    }
    auto song = song_of_row(row, *columns, encoding);
    if (song.title.empty()) return {};
    song.starred = liked;
    if (!liked) song.starred_at.reset();
    KADENZA_TRY(playlist.songs.emplace_back(), add_once(std::move(song)));
    return {};
  };
  Result<void> result;
  const bool complete = for_each_row(text, [&](const Row& row) {
    if (result) result = read_row(row);
  });
  KADENZA_TRY_VOID(result);
  if (!complete) return file.damaged(core::message("import_csv_quote", "it ends inside a quoted text"));
  if (liked || playlist.songs.empty()) return {};
  return history_.add(std::move(playlist));
}

}  // namespace kadenza::core::importing
