// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/album_rows.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/date_added.hpp"
#include "core/identity.hpp"
#include "core/song_editor.hpp"
#include "services/catalogue/grouping/group_rows.hpp"
#include "services/catalogue/lists.hpp"
#include "services/catalogue/rows.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/catalogue/sort_key.hpp"

namespace kadenza::services::catalogue {
namespace {

using core::Errc;
using core::Result;

bool has_key(const std::vector<std::pair<std::string, std::string>>& genres, const std::string& key) {
  return std::ranges::any_of(genres, [&](const auto& genre) { return genre.first == key; });
}

/// Adds the genres that the album lacks, as far as there is room.
void unite(std::vector<std::string>& album, const std::vector<std::string>& song) {
  auto known = keyed(album);
  for (auto& [key, name] : keyed(song)) {
    if (has_key(known, key) || album.size() == core::kTagListMax) continue;
    album.push_back(name);
    known.emplace_back(std::move(key), std::move(name));
  }
}

Result<std::vector<std::string>> genres_of(Connection& connection, std::int64_t album) {
  Query query(connection, "SELECT genres FROM albums WHERE position = ?1", album);
  query.step();
  auto genres = decode_texts(query.blob(0));
  if (!genres) return core::fail(Errc::kCorrupted, "an album row in library.db is corrupt");
  return std::move(*genres);
}

}  // namespace

/// What an album's songs say together.
struct AlbumRows::Facts {
  explicit Facts(const std::vector<core::Song>& songs) : count(std::ssize(songs)) {
    const auto& oldest = songs.front();
    title = oldest.tags.album;
    artist_name = oldest.tags.listed_artist();
    added_by = core::owner_name(oldest.owner);
    newest = songs.back().first_stored.time_since_epoch().count();
    for (const auto& song : songs) {
      duration_ms += song.properties.duration.count();
      added = std::max<std::int64_t>(added, core::date_added(song).time_since_epoch().count());
      year = std::max(year, std::int32_t{song.tags.year});
      if (song.cover && !cover_song) cover_song = song.id;
      if (!cover) cover = song.cover;
      unite(genres, song.tags.genres);
      if (sort_title.empty()) sort_title = song.tags.album_sort;
      if (release.empty()) release = song.tags.musicbrainz_release;
      compilation |= song.tags.compilation;
      type = std::max(type, core::release_type_of(song.tags));
      original_date = std::max(original_date, song.tags.original_date);
      if (version.empty()) version = song.tags.album_version;
      for (auto& name : song.tags.listed_artists()) add_artist(std::move(name));
    }
    if (artist_names.size() == 1 && artist_names.front() == artist_name) artist_names.clear();
  }

  void add_artist(std::string name) {
    const auto id = core::artist_id(name);
    if (std::ranges::find(artists, id) != artists.end() || artists.size() == core::kTagListMax) return;
    artists.push_back(id);
    artist_names.push_back(std::move(name));
  }

  std::int64_t count;
  std::string title, artist_name, sort_title, release, original_date, version, added_by;
  std::vector<core::ArtistId> artists;
  std::vector<std::string> artist_names;
  bool compilation = false;
  core::ReleaseType type = core::ReleaseType::kAlbum;
  std::int64_t newest = 0, added = 0, duration_ms = 0;
  std::int32_t year = 0;
  std::optional<core::SongId> cover_song;
  std::optional<core::Digest> cover;
  std::vector<std::string> genres;
};

Result<std::int64_t> AlbumRows::add_song(const StoredSong& song, std::int64_t listed,
                                         const std::vector<std::int64_t>& guests) {
  const auto id = *song.song.album_id();
  std::int64_t album = 0, newest = 0;
  std::vector<std::string> genres;
  bool adds_facts = !song.song.tags.album_artists.empty();
  {
    Query known(writing_.connection,
                "SELECT position, newest, genres, sort_title, release_id, compilation, original_date, "
                "album_version, artist_names FROM albums WHERE id = ?1",
                id);
    if (known.step()) {
      auto decoded = decode_texts(known.blob(2));
      if (!decoded) return core::fail(Errc::kCorrupted, "an album row in library.db is corrupt");
      album = known.integer(0);
      newest = known.integer(1);
      genres = std::move(*decoded);
      const auto& tags = song.song.tags;
      adds_facts = (!tags.album_sort.empty() && known.text(3).empty()) ||
                   (!tags.musicbrainz_release.empty() && known.text(4).empty()) ||
                   (tags.compilation && known.integer(5) == 0) || tags.original_date > known.text(6) ||
                   (!tags.album_version.empty() && known.text(7).empty()) ||
                   decode_texts(known.blob(8)) != tags.album_artists;
    }
  }
  if (album == 0) album = create(song, id, listed);
  if (song.stored_ms() > newest && !adds_facts) {
    KADENZA_TRY_VOID(append(song, album, std::move(genres)));
  } else {
    unsettled_.emplace(album, Unsettled::kSums);
  }
  for (const auto guest : guests)
    Query(writing_.connection, "INSERT OR IGNORE INTO appearances VALUES (?1, ?2)", guest, album).run();
  return album;
}

void AlbumRows::remove_song(std::int64_t album) {
  unsettled_[album] = Unsettled::kAppearances;
}

std::int64_t AlbumRows::create(const StoredSong& song, const core::AlbumId& id, std::int64_t listed) {
  auto position = song.position;
  while (find_integer(writing_.connection, "SELECT 1 FROM albums WHERE position = ?1", position)) ++position;
  const auto& tags = song.song.tags;
  const std::string artist(tags.listed_artist());
  const auto key = sort_key(sort_name(tags.album, tags.album_sort));
  const std::string added_by(core::owner_name(song.song.owner));
  const auto no_texts = encode_texts({});
  Query(writing_.connection,
        "INSERT INTO albums VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, 0, ?10, 0, 0, NULL, 0, ?11, ?12, "
        "?13, NULL, ?10, ?14, ?15, ?16, 0, ?17, ?18, 0)",
        position, writing_.change, id, std::int32_t{core::shard_of(id)}, tags.album, artist, listed,
        core::artist_id(artist), std::span(key), std::span(no_texts), tags.album_sort,
        tags.musicbrainz_release, std::int32_t{tags.compilation}, tags.original_date, tags.album_version,
        added_by, title_fold(tags.album, artist), album_artist_fold(artist))
      .run();
  writing_.note_written(RowKind::kAlbum, position);
  Query(writing_.connection, "INSERT INTO album_artists VALUES (?1, ?2)", listed, position).run();
  artists_.count_album(listed, 1);
  add_to_album_list(writing_.connection, kAllAlbums, position, writing_.albums);
  ++writing_.albums;
  return position;
}

Result<void> AlbumRows::append(const StoredSong& song, std::int64_t album,
                               std::vector<std::string> known_genres) {
  const std::int32_t year = song.song.tags.year;
  Query(writing_.connection,
        "UPDATE albums SET song_count = song_count + 1, duration_ms = duration_ms + ?2, "
        "year = max(year, ?3), newest = ?4, cover_song = coalesce(cover_song, ?5), cover = coalesce(cover, "
        "?6), added = max(added, ?7), release_type = max(release_type, ?8) WHERE position = ?1",
        album, std::int64_t{song.song.properties.duration.count()}, year, song.stored_ms(), song.cover_song(),
        song.song.cover, song.added_ms(), static_cast<std::int32_t>(core::release_type_of(song.song.tags)))
      .run();
  Query(writing_.connection,
        "UPDATE album_lists SET newest = max(newest, ?2), year = (SELECT " KADENZA_ORIGINAL_YEAR
        " FROM albums WHERE position = ?1) WHERE album = ?1",
        album, song.added_ms())
      .run();
  auto genres = known_genres;
  unite(genres, song.song.tags.genres);
  if (genres == known_genres) return {};
  const auto encoded = encode_texts(genres);
  Query(writing_.connection, "UPDATE albums SET genres = ?2 WHERE position = ?1", album, std::span(encoded))
      .run();
  move_genres(album, known_genres, genres);
  return {};
}

Result<void> AlbumRows::settle() {
  for (const auto album : std::exchange(redated_, {})) {
    const auto added = find_integer(
        writing_.connection, "SELECT max(recency) >> ?2 FROM songs WHERE album = ?1", album, kRecencyIdBits);
    if (!added) continue;
    Query(writing_.connection, "UPDATE albums SET added = ?2 WHERE position = ?1", album, *added).run();
    Query(writing_.connection, "UPDATE album_lists SET newest = ?2 WHERE album = ?1", album, *added).run();
  }
  for (const auto& [album, what] : unsettled_) KADENZA_TRY_VOID(make_anew(album, what));
  unsettled_.clear();
  return {};
}

Result<void> AlbumRows::make_anew(std::int64_t album, Unsettled what) {
  std::vector<core::Song> songs;
  {
    Query query(writing_.connection, "SELECT " KADENZA_SONG_COLUMNS " FROM songs WHERE album = ?1", album);
    while (query.step()) {
      KADENZA_TRY(auto row, read_song(query));
      songs.push_back(std::move(row.item));
    }
  }
  if (what == Unsettled::kAppearances) {
    Query(writing_.connection, "DELETE FROM appearances WHERE album = ?1", album).run();
    for (const auto& song : songs) {
      for (const auto& credit : credits_of(song)) {
        if (credit.listed) continue;
        Query(writing_.connection,
              "INSERT OR IGNORE INTO appearances SELECT position, ?2 FROM artists WHERE id = ?1", credit.id,
              album)
            .run();
      }
    }
  }
  KADENZA_TRY(const auto genres, genres_of(writing_.connection, album));
  if (songs.empty()) {
    move_genres(album, genres, {});
    erase(album);
    return {};
  }
  std::ranges::sort(songs, is_older);
  const Facts facts(songs);
  save(album, facts);
  list_under(album, facts.artists);
  move_genres(album, genres, facts.genres);
  return {};
}

void AlbumRows::save(std::int64_t album, const Facts& facts) {
  const auto key = sort_key(sort_name(facts.title, facts.sort_title));
  const auto genres = encode_texts(facts.genres);
  Query(writing_.connection,
        "UPDATE albums SET seq = ?2 WHERE position = ?1 AND (title, artist_name) <> (?3, ?4)", album,
        writing_.change, facts.title, facts.artist_name)
      .run();
  Query(writing_.connection,
        "UPDATE albums SET title = ?2, artist_name = ?3, title_key = ?4, year = ?5, genres = ?6, "
        "song_count = ?7, duration_ms = ?8, cover_song = ?9, newest = ?10, sort_title = ?11, release_id = "
        "?12, compilation = ?13, cover = ?14, added = ?15 WHERE position = ?1",
        album, facts.title, facts.artist_name, std::span(key), facts.year, std::span(genres), facts.count,
        facts.duration_ms, facts.cover_song, facts.newest, facts.sort_title, facts.release,
        std::int32_t{facts.compilation}, facts.cover, facts.added)
      .run();
  const auto artist_names = encode_texts(facts.artist_names);
  Query(writing_.connection,
        "UPDATE albums SET artist_id = ?2, artist = (SELECT position FROM artists WHERE id = ?2), "
        "artist_names = ?3, original_date = ?4, album_version = ?5, added_by = ?6, title_fold = ?7, "
        "artist_fold = ?8, release_type = ?9 WHERE position = ?1",
        album, facts.artists.front(), std::span(artist_names), facts.original_date, facts.version,
        facts.added_by, title_fold(facts.title, facts.artist_name), album_artist_fold(facts.artist_name),
        static_cast<std::int32_t>(facts.type))
      .run();
  Query(writing_.connection,
        "UPDATE album_lists SET newest = ?2, year = (SELECT " KADENZA_ORIGINAL_YEAR
        " FROM albums WHERE position = ?1), title_key = ?3, "
        "artist_key = (SELECT name_key FROM artists WHERE id = ?4) WHERE album = ?1",
        album, facts.added, std::span(key), facts.artists.front())
      .run();
}

void AlbumRows::list_under(std::int64_t album, const std::vector<core::ArtistId>& artists) {
  auto& connection = writing_.connection;
  std::set<std::int64_t> former;
  for (Query rows(connection, "SELECT artist FROM album_artists WHERE album = ?1", album); rows.step();)
    former.insert(rows.integer(0));
  for (const auto& id : artists) {
    const auto artist = find_integer(connection, "SELECT position FROM artists WHERE id = ?1", id);
    if (!artist || former.erase(*artist) != 0) continue;
    Query(connection, "INSERT INTO album_artists VALUES (?1, ?2)", *artist, album).run();
    artists_.count_album(*artist, 1);
  }
  for (const auto artist : former) {
    Query(connection, "DELETE FROM album_artists WHERE artist = ?1 AND album = ?2", artist, album).run();
    artists_.count_album(artist, -1);
  }
}

void AlbumRows::move_genres(std::int64_t album, const std::vector<std::string>& before,
                            const std::vector<std::string>& after) {
  const auto old_keys = keyed(before), new_keys = keyed(after);
  for (const auto& [key, name] : old_keys)
    if (!has_key(new_keys, key)) genres_.remove_album(key, album);
  for (const auto& [key, name] : new_keys)
    if (!has_key(old_keys, key)) genres_.add_album(key, album);
}

void AlbumRows::erase(std::int64_t album) {
  list_under(album, {});
  remove_from_album_list(writing_.connection, kAllAlbums, album, writing_.albums);
  Query(writing_.connection, "DELETE FROM albums WHERE position = ?1", album).run();
  writing_.note_removed(RowKind::kAlbum, album);
  --writing_.albums;
}

}  // namespace kadenza::services::catalogue
