// SPDX-License-Identifier: AGPL-3.0-or-later
// Artists, albums and songs, by tag and by folder. In the whole library, the folders are artists and albums.
#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "core/other_copies.hpp"
#include "views/fetched_metadata.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"
#include "views/subsonic/music_folders.hpp"

namespace kadenza::views::subsonic {
namespace {

constexpr std::string_view kIgnoredArticles = "The";
constexpr auto kMusicFoldersTimeout = std::chrono::seconds(5);

Outcome write_index(Call& call, View view) {
  KADENZA_CO_TRY(auto artists, co_await list_artists(call, kWholeList));
  KADENZA_CO_TRY(const auto unknown, co_await unknown_albums(call, std::nullopt));
  co_await load_covers(call, artists);
  std::set<core::ArtistId> with_unknown_album;
  for (const auto& detail : unknown) with_unknown_album.insert(call.shown(detail.album.artist_id));
  std::map<std::string, std::vector<core::Artist>> by_letter;
  for (auto& artist : artists) {
    if (with_unknown_album.contains(artist.id)) artist.album_count += 1;
    if (artist.album_count == 0) continue;
    auto& group = by_letter[index_letter(artist.sort_name.empty() ? artist.name : artist.sort_name)];
    group.push_back(std::move(artist));
  }
  call.out.list("index");
  for (const auto& [letter, group] : by_letter) {
    call.out.item().set("name", letter);
    write_artists(call, "artist", group, view);
    call.out.end();
  }
  co_return core::Result<void>();
}

/// The catalogue counts its changes but does not time them. This is when the process first saw `version`,
/// which is never before the change.
core::WallTime first_seen(std::uint64_t version, core::WallTime now) {
  static std::mutex mutex;
  static std::optional<std::uint64_t> last_version;
  static core::WallTime since;
  const std::scoped_lock lock(mutex);
  if (std::exchange(last_version, version) != version)
    since = std::max(now, since + std::chrono::milliseconds(1));
  return since;
}

Outcome get_music_folders(Call& call) {
  const auto folders = co_await music_folders(call, call.environment.clock.now() + kMusicFoldersTimeout);
  call.out.object("musicFolders").list("musicFolder");
  for (const auto& folder : folders) call.out.item().set("id", folder.number).set("name", folder.name).end();
  co_return core::Result<void>();
}

Outcome get_indexes(Call& call) {
  KADENZA_CO_TRY(const auto known,
                 call.integer("ifModifiedSince", 0, std::numeric_limits<std::int64_t>::max()));
  KADENZA_CO_TRY(const auto totals, co_await call.library().totals(call.deadline()));
  auto changed = first_seen(totals.version, call.environment.clock.wall_now());
  for (const auto& tree : call.folders) changed = std::max(changed, tree->built);
  const auto modified = changed.time_since_epoch().count();
  call.out.object("indexes").set("ignoredArticles", call.folders.empty() ? kIgnoredArticles : "");
  call.out.set("lastModified", modified);
  if (known >= modified) co_return core::Result<void>();
  if (call.folders.empty()) co_return co_await write_index(call, View::kFolders);
  co_return co_await write_folder_index(call);
}

Outcome get_artists(Call& call) {
  call.out.object("artists").set("ignoredArticles", kIgnoredArticles);
  return write_index(call, View::kTags);
}

Outcome get_music_directory(Call& call) {
  call.out.object("directory");
  if (call.directory.tree) co_return co_await write_directory(call);
  KADENZA_CO_TRY(const auto item, required_item(call));
  if (item.kind == core::ItemKind::kArtist) {
    const core::ArtistId id{item.id.bytes};
    KADENZA_CO_TRY(const auto detail, co_await find_artist(call, id));
    const std::span artists(&detail.artist, 1);
    co_await load_covers(call, artists);
    write_artist(call, detail.artist, View::kFolders);
    co_await write_albums(call, "child", detail.albums, View::kFolders);
  } else {
    const core::AlbumId id{item.id.bytes};
    KADENZA_CO_TRY(const auto detail, co_await find_album(call, id));
    call.out.set("id", to_text(detail.album.id))
        .set("parent", to_text(detail.album.artist_id))
        .set("name", detail.album.title);
    write_annotation(call, core::ItemRef::of(detail.album.id));
    co_await write_songs(call, "child", detail.songs, Listing::kWholeAlbum);
  }
  co_return core::Result<void>();
}

Outcome get_genres(Call& call) {
  KADENZA_CO_TRY(const auto genres, co_await list_genres(call));
  call.out.object("genres").list("genre");
  for (const auto& genre : genres)
    call.out.item()
        .set("songCount", genre.song_count)
        .set("albumCount", genre.album_count)
        .content(genre.name)
        .end();
  co_return core::Result<void>();
}

Outcome get_artist(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::ArtistId>(call));
  KADENZA_CO_TRY(auto detail, co_await find_artist(call, id));
  // Its hash replaces the id under which the app may have cached an album's cover.
  const auto fetched = co_await fetched_artist(call.environment, call.request, id, false);
  if (fetched && fetched->picture) detail.artist.picture = fetched->picture->hash;
  call.out.object("artist");
  const std::span artists(&detail.artist, 1);
  co_await load_covers(call, artists);
  write_artist(call, detail.artist, View::kTags);
  co_await write_albums(call, "album", detail.albums, View::kTags);
  co_return core::Result<void>();
}

void write_disc_titles(Document& out, const std::vector<core::Song>& songs) {
  std::map<std::uint16_t, std::string_view> titles;
  for (const auto& song : songs) {
    if (!song.tags.disc_subtitle.empty()) titles.emplace(song.tags.disc, song.tags.disc_subtitle);
  }
  out.list("discTitles");
  for (const auto& [disc, title] : titles) out.item().set("disc", disc).set("title", title).end();
  out.end();
}

Outcome get_album(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::AlbumId>(call));
  KADENZA_CO_TRY(const auto detail, co_await find_album(call, id));
  call.out.object("album");
  write_album(call, detail.album, View::kTags, detail.songs);
  if (call.extended) write_disc_titles(call.out, detail.songs);
  co_await write_songs(call, "song", detail.songs, Listing::kWholeAlbum);
  co_return core::Result<void>();
}

Outcome get_song(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::SongId>(call));
  KADENZA_CO_TRY(const auto song, co_await core::song_or_replacement(call.library(), id, call.deadline()));
  const std::span songs(&song, 1);
  co_await load_gains(call, songs);
  call.out.object("song");
  write_song(call, song);
  co_return core::Result<void>();
}

/// The artist that `id` names, or that of the album or song that it names.
core::Task<core::Result<core::ArtistId>> artist_of(const Call& call, core::ItemRef item) {
  if (item.kind == core::ItemKind::kSong) {
    const core::SongId id{item.id.bytes};
    KADENZA_CO_TRY(const auto song, co_await call.library().song(id, call.deadline()));
    co_return song.artist_id();
  }
  if (item.kind == core::ItemKind::kAlbum) {
    const core::AlbumId id{item.id.bytes};
    KADENZA_CO_TRY(const auto detail, co_await find_album(call, id));
    co_return detail.album.artist_id;
  }
  co_return core::ArtistId{item.id.bytes};
}

/// Apps have no other place for the credits. Many show this text as HTML and others do not, so its angle
/// brackets are replaced instead of escaped.
std::string credited_biography(const core::FetchedArtist& artist) {
  std::string text = artist.biography ? artist.biography->text : "";
  const auto add = [&text](const core::Credit& credit) {
    if (!text.empty()) text += "\n\n";
    if (!credit.author.empty()) text += credit.author + ", ";
    text += credit.name + ", " + credit.licence + ": " + credit.url;
  };
  if (artist.biography) add(artist.biography->credit);
  if (artist.picture) add(artist.picture->credit);
  std::string plain;
  for (const char c : text) plain += c == '<' ? "‹" : c == '>' ? "›" : std::string(1, c);
  return plain;
}

template <View view>
Outcome get_artist_info(Call& call) {
  KADENZA_CO_TRY(const auto item, required_item(call));
  KADENZA_CO_TRY(const auto count, call.count("count", 20));
  KADENZA_CO_TRY(const auto id, co_await artist_of(call, item));
  // Before the query permit, which must not be held while a service answers.
  const auto fetched = co_await fetched_artist(call.environment, call.request, id, true);
  KADENZA_CO_TRY(const auto permit, co_await call.begin_list());
  const auto audience = call.audience();
  KADENZA_CO_TRY(const auto similar,
                 co_await call.recommendations().similar_artists(audience, id, count, call.deadline()));
  co_await load_covers(call, similar);
  call.out.object(view == View::kTags ? "artistInfo2" : "artistInfo");
  if (fetched && fetched->state == core::MetadataState::kFound)
    call.out.element("biography", credited_biography(*fetched));
  if (fetched && !fetched->musicbrainz_id.empty()) call.out.element("musicBrainzId", fetched->musicbrainz_id);
  write_artists(call, "similarArtist", similar, view);
  co_return core::Result<void>();
}

Outcome get_album_info(Call& call) {
  KADENZA_CO_TRY(const auto item, required_item(call));
  core::AlbumId id{item.id.bytes};
  if (item.kind == core::ItemKind::kSong) {
    const core::SongId song_id{item.id.bytes};
    KADENZA_CO_TRY(const auto song, co_await call.library().song(song_id, call.deadline()));
    id = album_of(song);
  }
  KADENZA_CO_TRY(const auto detail, co_await find_album(call, id));
  call.out.object("albumInfo");
  if (!detail.album.musicbrainz_release.empty())
    call.out.element("musicBrainzId", detail.album.musicbrainz_release);
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> browsing_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/getMusicFolders", kRead, get_music_folders},
          {"/rest/getIndexes", kList, get_indexes},
          {"/rest/getMusicDirectory", kList, get_music_directory},
          {"/rest/getGenres", kList, get_genres},
          {"/rest/getArtists", kList, get_artists},
          {"/rest/getArtist", kList, get_artist},
          {"/rest/getAlbum", kList, get_album},
          {"/rest/getSong", kList, get_song},
          {"/rest/getArtistInfo", kRead, get_artist_info<View::kFolders>},
          {"/rest/getArtistInfo2", kRead, get_artist_info<View::kTags>},
          {"/rest/getAlbumInfo", kRead, get_album_info},
          {"/rest/getAlbumInfo2", kRead, get_album_info}};
}

}  // namespace kadenza::views::subsonic
