// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/m3u.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>

#include "core/text.hpp"

namespace kadenza::rules::ingest {
namespace {

constexpr std::size_t kLineBytesMax = 4096;

/// Removes `prefix`, in any case, if `text` has it.
bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!boost::beast::iequals(text.substr(0, prefix.size()), prefix)) return false;
  text = core::trimmed(text.substr(prefix.size()));
  return true;
}

/// `123 key="a, b",Artist - Title`
void read_extinf(std::string_view text, M3uEntry& entry) {
  int seconds = 0;
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (seconds > 0) entry.duration = std::chrono::seconds(seconds);
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    quoted ^= text[i] == '"';
    if (text[i] != ',' || quoted) continue;
    entry.label = core::trimmed(text.substr(i + 1));
    return;
  }
}

std::optional<core::SongId> id_in_url(std::string_view url) {
  for (const std::string_view before : {"/songs/", "?id=", "&id="}) {
    const auto at = url.find(before);
    if (at == std::string_view::npos) continue;
    if (auto id = core::SongId::parse(url.substr(at + before.size(), core::SongId::kTextLength))) return id;
  }
  return std::nullopt;
}

/// Unknown directives are comments.
void read_directive(std::string_view line, M3uEntry& entry, M3u& playlist) {
  if (take_prefix(line, "#EXTINF:")) {
    read_extinf(line, entry);
  } else if (take_prefix(line, "#EXTALB:")) {
    entry.album = line;
  } else if (take_prefix(line, "#EXTART:")) {
    entry.artist = line;
  } else if (take_prefix(line, "#KADENZA-ID:")) {
    entry.id = core::SongId::parse(line);
  } else if (take_prefix(line, "#KADENZA-LINE:")) {
    std::size_t number = 0;
    std::from_chars(line.data(), line.data() + line.size(), number);
    const auto found = std::ranges::lower_bound(playlist.entries, number, {}, &M3uEntry::line);
    if (found != playlist.entries.end() && found->line == number)
      found->id = core::SongId::parse(line.substr(line.find(',') + 1));
  } else if (take_prefix(line, "#PLAYLIST:")) {
    playlist.name = line;
  }
}

/// A file may be named "#1 Crush.mp3".
bool is_directive(std::string_view line) {
  if (!line.starts_with('#')) return false;
  const auto dot = line.rfind('.');
  const bool named = line.size() > 1 && line[1] >= '0' && line[1] <= '9';
  return !named || dot == std::string_view::npos || line.size() - dot < 3 || line.size() - dot > 5;
}

core::Result<void> check_is_m3u(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n"), text.size()));
  if (text.empty())
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("playlist_file_empty", "The playlist file is empty."));
  const auto binary = [](unsigned char c) { return c < '\t' || (c > '\r' && c < ' ' && c != 0x1b); };
  if (text.starts_with('<') || text.starts_with("{\"") || text.starts_with("{\n") ||
      take_prefix(text, "[playlist]") || text.contains("\n#EXT-X-TARGETDURATION") ||
      std::ranges::any_of(text.substr(0, kLineBytesMax), binary)) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message(
            "playlist_not_m3u",
            "This is not an M3U playlist. Save it as M3U or M3U8 in your player, and import that."));
  }
  return {};
}

/// Text from tags must not start another line.
std::string one_line(std::string_view text, std::string_view also_replaced = {}) {
  std::string line(text);
  for (char& c : line) {
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
    if (also_replaced.contains(c)) c = '_';
  }
  return line;
}

std::string path_of(const core::Song& song) {
  const auto segment = [](std::string_view name) {
    auto safe = one_line(name, "/\\:*?\"<>|");
    if (safe.starts_with('.') || safe.starts_with('#')) safe.front() = '_';
    return safe;
  };
  auto path = segment(song.tags.listed_artist()) + "/";
  if (!song.tags.album.empty()) path += segment(song.tags.album) + "/";
  if (song.tags.track > 0) path += fmt::format("{:02} ", song.tags.track);
  return fmt::format("{}{}.{}", path, segment(song.tags.title), core::file_extension(song.properties.format));
}

}  // namespace

core::Result<M3u> parse_m3u(std::string_view text) {
  KADENZA_TRY_VOID(check_is_m3u(text));
  M3u playlist;
  M3uEntry entry;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto end = std::min(text.find('\n'), text.size());
    auto line = core::trimmed(text.substr(0, std::min(end, kLineBytesMax)));
    text.remove_prefix(std::min(end + 1, text.size()));
    take_prefix(line, "\xEF\xBB\xBF");  // of concatenated files
    if (line.size() > 1 && line.starts_with('"') && line.ends_with('"'))
      line = line.substr(1, line.size() - 2);
    if (line.empty()) continue;
    if (is_directive(line)) {
      read_directive(line, entry, playlist);
      continue;
    }
    if (playlist.entries.size() == core::kPlaylistSongsMax) {
      return core::fail(core::Errc::kTooLarge,
                        core::message("playlist_file_too_long",
                                      "A playlist is limited to {} songs. Split the file before line {}.",
                                      core::kPlaylistSongsMax, number));
    }
    entry.line = number;
    entry.location = line;
    if (!entry.id) entry.id = id_in_url(line);
    playlist.entries.push_back(std::exchange(entry, {}));
  }
  return playlist;
}

std::string resolved_lines(const std::map<std::size_t, core::SongId>& songs) {
  std::string text = "\n";
  for (const auto& [line, song] : songs) text += fmt::format("#KADENZA-LINE:{},{}\n", line, song.text());
  return text;
}

std::string write_m3u(const core::Playlist& playlist) {
  auto text = fmt::format("#EXTM3U\n#PLAYLIST:{}\n", one_line(playlist.info.name));
  for (const auto& entry : playlist.entries) {
    const auto& song = entry.song;
    const auto seconds = std::chrono::round<std::chrono::seconds>(song.properties.duration).count();
    fmt::format_to(std::back_inserter(text), "#EXTINF:{},{} - {}\n#KADENZA-ID:{}\n{}\n", seconds,
                   one_line(song.tags.artist), one_line(song.tags.title), song.id.text(), path_of(song));
  }
  return text;
}

}  // namespace kadenza::rules::ingest
