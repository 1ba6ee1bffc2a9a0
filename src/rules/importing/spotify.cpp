// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/spotify.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "core/json_input.hpp"
#include "core/percent_encoding.hpp"
#include "rules/importing/names.hpp"
#include "rules/ingest/m3u.hpp"

namespace kadenza::rules::importing {
namespace {

/// Spotify counts a stream from here on; shorter ones are skips.
constexpr std::chrono::seconds kShortestStream{30};

/// The first of these members that is a text.
std::string first_text(const boost::json::object& object, std::initializer_list<std::string_view> names) {
  for (const auto name : names) {
    if (auto text = core::JsonInput().text(object, name)) return std::move(*text);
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
    part = core::percent_decoded(rest.substr(0, colon));
    rest.remove_prefix(std::min(colon + 1, rest.size()));
  }
  Entry song;
  song.artist = std::move(parts[2]);
  song.album = std::move(parts[3]);
  song.title = std::move(parts[4]);
  song.duration = std::chrono::seconds(parse_count(parts[5], UINT32_MAX / 1000));
  return song;
}

/// Streams that ran to the end have the same length, and those that were cut short hardly ever do. So the
/// most frequent length is the song's. If none repeats, the longest is a lower bound. `lengths` is sorted.
std::pair<std::uint32_t, bool> likely_length(const std::vector<std::uint32_t>& lengths) {
  constexpr std::uint32_t kJitterMs = 100;
  std::size_t most = 0;
  std::uint32_t length = 0;
  for (std::size_t first = 0, last = 0; last < lengths.size(); ++last) {
    while (lengths[last] - lengths[first] > kJitterMs) ++first;
    if (last - first < most) continue;
    most = last - first;
    length = lengths[last];
  }
  return {length, most > 0};
}

/// Spotify renames a song with each remaster. A guest may mean another recording, so such a title stays
/// whole.
std::string_view recording_title(std::string_view title) {
  return guests_in(title).empty() ? plain_title(title) : title;
}

using SongName = std::pair<std::string_view, std::string_view>;  ///< artist and title

/// The songs that are on several albums other than singles and compilations, which suggests several
/// recordings. A stream without an album may have the length of any of them.
std::set<SongName> songs_on_several_albums(const History& history) {
  std::map<SongName, std::string> first_album;
  std::set<SongName> songs;
  for (const Entry& song : history.entries()) {
    const bool is_local = song.duration.count() > 0;
    if (is_local || song.album.empty() || album_kind(song.album, song.title) != AlbumKind::kOrdinary)
      continue;
    const auto album = key_of(base_title(plain_album(song.album)));
    const auto known = first_album.try_emplace({song.artist, song.title}, album).first;
    if (known->second != album) songs.insert(known->first);
  }
  return songs;
}

}  // namespace

bool SpotifyReader::is_json_head(std::string_view head) {
  constexpr std::array<std::string_view, 6> kMembers{R"("playlists")", R"("tracks")",   R"("albums")",
                                                     R"("artists")",   R"("msPlayed")", R"("ms_played")"};
  return std::ranges::any_of(kMembers, [head](std::string_view name) { return head.contains(name); });
}

core::Result<bool> SpotifyReader::read_streams(const boost::json::array& streams) {
  bool found = false;
  core::JsonInput input;
  for (const auto& value : streams) {
    const auto* stream = value.if_object();
    if (stream == nullptr) continue;
    const auto played = std::max(input.duration(*stream, "msPlayed"), input.duration(*stream, "ms_played"));
    const auto end = parse_time(first_text(*stream, {"endTime", "ts"}));
    auto song = spotify_song(*stream);
    if (!end || song.title.empty()) continue;
    found = true;
    if (played < kShortestStream) continue;
    KADENZA_TRY(const auto index, entries_.add(std::move(song)));
    streams_[index].push_back(static_cast<std::uint32_t>(played.count()));
    KADENZA_TRY_VOID(history_.add_play(index, *end - played));
  }
  return found;
}

core::Result<void> SpotifyReader::read_playlist(const boost::json::object& saved) {
  SavedPlaylist playlist;
  playlist.name = first_text(saved, {"name"});
  playlist.comment = first_text(saved, {"description"});
  for (const auto* item : core::JsonInput().objects(saved, "items")) {
    Entry song;
    if (const auto* track = core::JsonInput::member(*item, "track"); track != nullptr && track->is_object())
      song = spotify_song(track->get_object());
    if (const auto* local = core::JsonInput::member(*item, "localTrack");
        local != nullptr && song.title.empty()) {
      song = local_song(local->is_object() ? first_text(local->get_object(), {"uri"})
                                           : first_text(*item, {"localTrack"}));
    }
    if (song.title.empty()) continue;
    KADENZA_TRY(playlist.songs.emplace_back(), entries_.add(std::move(song)));
  }
  if (playlist.songs.empty()) return {};
  return history_.add(std::move(playlist));
}

core::Result<void> SpotifyReader::read_library(const boost::json::object& library) {
  using List = std::pair<std::string_view, core::ItemKind>;
  for (const auto& [list, kind] :
       {List{"tracks", core::ItemKind::kSong}, List{"albums", core::ItemKind::kAlbum},
        List{"artists", core::ItemKind::kArtist}}) {
    for (const auto* saved : core::JsonInput().objects(library, list)) {
      Entry entry = spotify_song(*saved);
      entry.kind = kind;
      entry.starred = true;
      if (kind == core::ItemKind::kAlbum) entry.title = std::exchange(entry.album, {});
      if (kind == core::ItemKind::kArtist) entry.artist = first_text(*saved, {"name"});
      if (!entry.label().empty()) KADENZA_TRY_VOID(entries_.add(std::move(entry)));
    }
  }
  return {};
}

core::Result<bool> SpotifyReader::read_json(const boost::json::value& file) {
  if (file.is_array()) return read_streams(file.get_array());
  const auto* object = file.if_object();
  if (object == nullptr) return false;
  const auto before = entries_.calls();
  for (const auto* playlist : core::JsonInput().objects(*object, "playlists"))
    KADENZA_TRY_VOID(read_playlist(*playlist));
  KADENZA_TRY_VOID(read_library(*object));
  return before != entries_.calls();
}

void SpotifyReader::finish() {
  // Each entry by itself: the two histories list the same streams, which would look like repeats.
  std::map<SongName, const Entry*> without_album;
  for (auto& [index, lengths] : streams_) {
    Entry& song = history_[index];
    std::ranges::sort(lengths);
    std::tie(song.streamed_ms, song.streamed_whole) = likely_length(lengths);
    if (!song.album.empty()) continue;
    without_album[{song.artist, song.title}] = &song;
    without_album.try_emplace({song.artist, recording_title(song.title)}, &song);
  }
  const auto ambiguous = songs_on_several_albums(history_);
  for (EntryIndex index = 0; index < history_.entries().size(); ++index) {
    Entry& song = history_[index];
    if (ambiguous.contains({song.artist, song.title})) continue;
    auto streamed = without_album.find({song.artist, song.title});
    if (streamed == without_album.end())
      streamed = without_album.find({song.artist, recording_title(song.title)});
    if (song.kind != core::ItemKind::kSong || song.streamed_ms > 0 || streamed == without_album.end())
      continue;
    song.streamed_ms = streamed->second->streamed_ms;
    song.streamed_whole = streamed->second->streamed_whole;
  }
}

}  // namespace kadenza::rules::importing
