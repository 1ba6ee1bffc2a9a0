// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/rows.hpp"

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/catalogue/song_keys.hpp"
#include "services/catalogue/sort_key.hpp"

namespace kadenza::services::catalogue {
namespace {

core::WallTime wall_time(std::int64_t ms) {
  return core::WallTime(std::chrono::milliseconds(ms));
}

std::optional<core::SongId> cover_song(const Query& query, int column) {
  if (query.is_null(column)) return std::nullopt;
  return query.id<core::SongId>(column);
}

template <class T, class Id>
core::Result<std::optional<Row<T>>> find_or_successor(Connection& connection, std::string_view sql,
                                                      const Id& id,
                                                      core::Result<Row<T>> (*reader)(const Query&)) {
  if (Query query(connection, sql, id); query.step()) return reader(query);
  KADENZA_TRY(const auto successor, successor_of(connection, id));
  if (Query query(connection, sql, successor); query.step()) return reader(query);
  return std::nullopt;
}

}  // namespace

core::Result<Row<core::Song>> read_song(const Query& query) {
  auto song = decode_song(query.blob(1));
  if (!song) return core::fail(core::Errc::kCorrupted, "a song row in library.db is corrupt");
  const auto newest = song->first_stored;
  return Row<core::Song>{static_cast<Position>(query.integer(0)), newest, std::move(*song)};
}

core::Result<std::optional<core::Song>> find_song(Connection& connection, const core::SongId& id) {
  Query query(connection, "SELECT " KADENZA_SONG_COLUMNS " FROM songs WHERE id = ?1", id);
  if (!query.step()) return std::nullopt;
  KADENZA_TRY(auto row, read_song(query));
  return std::move(row.item);
}

core::Result<std::optional<core::Song>> find_row(Connection& connection, const core::SongId& id) {
  KADENZA_TRY(auto song, find_song(connection, id));
  if (song) return song;
  Query query(connection, "SELECT 0, song FROM hidden_songs WHERE id = ?1", id);
  if (!query.step()) return std::nullopt;
  KADENZA_TRY(auto row, read_song(query));
  return std::move(row.item);
}

core::Result<std::optional<Row<core::Album>>> find_album(Connection& connection, const core::AlbumId& id) {
  return find_or_successor(connection, "SELECT " KADENZA_ALBUM_COLUMNS " FROM albums WHERE id = ?1", id,
                           read_album);
}

core::Result<std::optional<Row<core::Artist>>> find_artist(Connection& connection, const core::ArtistId& id) {
  return find_or_successor(connection, "SELECT " KADENZA_ARTIST_COLUMNS " FROM artists WHERE id = ?1", id,
                           read_artist);
}

std::uint64_t change_number(Connection& connection) {
  Query query(connection, "SELECT value FROM totals WHERE name = 'changes'");
  return query.step() ? static_cast<std::uint64_t>(query.integer(0)) : 0;
}

core::Result<Row<core::Album>> read_album(const Query& query) {
  auto genres = decode_texts(query.blob(6));
  auto artists = decode_texts(query.blob(15));
  if (!genres || !artists) return core::fail(core::Errc::kCorrupted, "an album row in library.db is corrupt");
  Row<core::Album> row{static_cast<Position>(query.integer(0)), wall_time(query.integer(10)), {}};
  auto& album = row.item;
  album.id = query.id<core::AlbumId>(1);
  album.title = query.text(2);
  album.artist = query.text(3);
  album.artist_id = query.id<core::ArtistId>(4);
  album.year = static_cast<std::uint16_t>(query.integer(5));
  album.genres = std::move(*genres);
  album.song_count = static_cast<std::uint32_t>(query.integer(7));
  album.duration = std::chrono::milliseconds(query.integer(8));
  album.cover_song = cover_song(query, 9);
  album.newest = row.newest;
  album.sort_title = query.text(11);
  album.musicbrainz_release = query.text(12);
  album.compilation = query.integer(13) != 0;
  if (!query.is_null(14)) album.cover = query.id<core::Digest>(14);
  album.artists = std::move(*artists);
  album.original_date = query.text(16);
  album.version = query.text(17);
  album.added_by = query.text(18);
  album.release_type = static_cast<core::ReleaseType>(static_cast<std::size_t>(query.integer(19)) %
                                                      core::kReleaseTypeNames.size());
  return row;
}

core::Result<Row<core::Artist>> read_artist(const Query& query) {
  Row<core::Artist> row{static_cast<Position>(query.integer(0)), wall_time(query.integer(6)), {}};
  auto& artist = row.item;
  artist.id = query.id<core::ArtistId>(1);
  artist.name = query.text(2);
  artist.album_count = static_cast<std::uint32_t>(query.integer(3));
  artist.song_count = static_cast<std::uint32_t>(query.integer(4));
  artist.cover_song = cover_song(query, 5);
  artist.sort_name = sort_name(artist.name, query.text(7));
  if (!query.is_null(8)) artist.picture = query.id<core::Digest>(8);
  return row;
}

core::Genre read_genre(const Query& query) {
  return {query.text(1), static_cast<std::uint32_t>(query.integer(2)),
          static_cast<std::uint32_t>(query.integer(3))};
}

std::string genre_key(std::string_view name) {
  return core::fold_name(name);
}

}  // namespace kadenza::services::catalogue
