// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/spotify.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "core/ingest/m3u.hpp"
#include "core/json_input.hpp"

namespace kadenza::core::importing {
namespace {

/// Spotify counts a stream from here on; shorter ones are skips.
constexpr std::chrono::seconds kShortestStream{30};

/// The first of these members that is a text.
std::string first_text(const boost::json::object& object, std::initializer_list<std::string_view> names) {
  for (const auto name : names) {
    if (auto text = JsonInput().text(object, name)) return std::move(*text);
  }
  return {};
}

Entry spotify_song(const boost::json::object& track) {
  Entry song;
  song.title = first_text(track, {"trackName", "track", "master_metadata_track_name"});
  song.artist = first_text(track, {"artistName", "artist", "master_metadata_album_artist_name"});
  song.album = first_text(track, {"albumName", "album", "master_metadata_album_album_name"});
  return song;
}

/// spotify:local:ARTIST:ALBUM:TITLE:SECONDS
Entry local_song(std::string uri) {
  std::ranges::replace(uri, '+', ' ');
  std::array<std::string, 6> parts;
  std::string_view rest = uri;
  for (auto& part : parts) {
    const auto colon = std::min(rest.find(':'), rest.size());
    part = ingest::percent_decoded(rest.substr(0, colon));
    rest.remove_prefix(std::min(colon + 1, rest.size()));
  }
  Entry song;
  song.artist = std::move(parts[2]);
  song.album = std::move(parts[3]);
  song.title = std::move(parts[4]);
  song.duration = std::chrono::seconds(parse_count(parts[5], UINT32_MAX / 1000));
  return song;
}

}  // namespace

bool SpotifyReader::is_json_head(std::string_view head) {
  constexpr std::array<std::string_view, 6> kMembers{R"("playlists")", R"("tracks")",   R"("albums")",
                                                     R"("artists")",   R"("msPlayed")", R"("ms_played")"};
  return std::ranges::any_of(kMembers, [head](std::string_view name) { return head.contains(name); });
}

Result<EntryIndex> SpotifyReader::add_once(Entry entry) {
  const auto key = std::hash<std::string>()(
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", static_cast<int>(entry.kind), entry.title, entry.artist,
                  entry.album, entry.track, entry.duration.count()));
  if (const auto found = known_.find(key); found != known_.end()) {
    Entry& known = history_[found->second];
    known.starred = known.starred || entry.starred;
    if (!known.starred_at) known.starred_at = entry.starred_at;
    return found->second;
  }
  KADENZA_TRY(const auto index, history_.add(std::move(entry)));
  known_.emplace(key, index);
  return index;
}

Result<bool> SpotifyReader::read_streams(const boost::json::array& streams) {
  bool found = false;
  JsonInput input;
  for (const auto& value : streams) {
    const auto* stream = value.if_object();
    if (stream == nullptr) continue;
    const auto played = std::max(input.duration(*stream, "msPlayed"), input.duration(*stream, "ms_played"));
    const auto end = parse_time(first_text(*stream, {"endTime", "ts"}));
    auto song = spotify_song(*stream);
    if (!end || song.title.empty()) continue;
    found = true;
    if (played < kShortestStream) continue;
    KADENZA_TRY(const auto index, add_once(std::move(song)));
    KADENZA_TRY_VOID(history_.add_play(index, *end - played));
  }
  return found;
}

Result<void> SpotifyReader::read_playlist(const boost::json::object& saved) {
  SavedPlaylist playlist;
  playlist.name = first_text(saved, {"name"});
  playlist.comment = first_text(saved, {"description"});
  for (const auto* item : JsonInput().objects(saved, "items")) {
    Entry song;
    if (const auto* track = JsonInput::member(*item, "track"); track != nullptr && track->is_object())
      song = spotify_song(track->get_object());
    if (const auto* local = JsonInput::member(*item, "localTrack"); local != nullptr && song.title.empty()) {
      song = local_song(local->is_object() ? first_text(local->get_object(), {"uri"})
                                           : first_text(*item, {"localTrack"}));
    }
    if (song.title.empty()) continue;
    KADENZA_TRY(playlist.songs.emplace_back(), add_once(std::move(song)));
  }
  if (playlist.songs.empty()) return {};
  return history_.add(std::move(playlist));
}

Result<void> SpotifyReader::read_library(const boost::json::object& library) {
  using List = std::pair<std::string_view, ItemKind>;
  for (const auto& [list, kind] : {List{"tracks", ItemKind::kSong}, List{"albums", ItemKind::kAlbum},
                                   List{"artists", ItemKind::kArtist}}) {
    for (const auto* saved : JsonInput().objects(library, list)) {
      Entry entry = spotify_song(*saved);
      entry.kind = kind;
      entry.starred = true;
      if (kind == ItemKind::kAlbum) entry.title = std::exchange(entry.album, {});
      if (kind == ItemKind::kArtist) entry.artist = first_text(*saved, {"name"});
      if (!entry.label().empty()) KADENZA_TRY_VOID(add_once(std::move(entry)));
    }
  }
  return {};
}

Result<bool> SpotifyReader::read_json(const boost::json::value& file) {
  if (file.is_array()) return read_streams(file.get_array());
  const auto* object = file.if_object();
  if (object == nullptr) return false;
  const auto before = std::pair(history_.entries().size(), history_.playlists().size());
  for (const auto* playlist : JsonInput().objects(*object, "playlists"))
    KADENZA_TRY_VOID(read_playlist(*playlist));
  KADENZA_TRY_VOID(read_library(*object));
  return before != std::pair(history_.entries().size(), history_.playlists().size());
}

}  // namespace kadenza::core::importing
