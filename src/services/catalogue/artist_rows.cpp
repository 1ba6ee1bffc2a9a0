// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/artist_rows.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "services/catalogue/grouping/group_rows.hpp"
#include "services/catalogue/lists.hpp"
#include "services/catalogue/rows.hpp"
#include "services/catalogue/sort_key.hpp"

namespace kadenza::services::catalogue {

namespace {

/// Of several tagged sort names the smallest counts, so that the order of arrival does not matter.
std::string preferred_sort_name(const std::string& a, const std::string& b) {
  return a.empty() || (!b.empty() && b < a) ? b : a;
}

}  // namespace

std::vector<Credit> credits_of(const core::Song& song) {
  std::vector<Credit> credits;
  const auto add = [&](std::string_view name, const std::string& sort) -> Credit& {
    const auto id = core::artist_id(name);
    const auto known = std::ranges::find(credits, id, &Credit::id);
    auto& credit = known != credits.end() ? *known : credits.emplace_back(Credit{id, std::string(name)});
    credit.sort_name = preferred_sort_name(credit.sort_name, sort);
    return credit;
  };
  const auto& tags = song.tags;
  // With several artists, the sort name is that of their joined names.
  for (const auto& name : tags.credited_artists()) add(name, tags.artists.size() > 1 ? "" : tags.artist_sort);
  const bool sorted = !tags.album_artist.empty() && tags.album_artists.size() <= 1;
  const auto listed = tags.listed_artists();
  for (const auto& name : listed) add(name, sorted ? tags.album_artist_sort : "").listed = true;
  if (const auto* picture = core::find_amendment(song, core::kArtistPictureField);
      picture != nullptr && song.artist_picture) {
    auto& credit = add(listed.front(), "");
    credit.picture = song.artist_picture;
    credit.picture_stamp = picture->stamp;
  }
  return credits;
}

std::int64_t ArtistRows::ensure(const StoredSong& song, const Credit& credit) {
  std::int64_t artist = 0;
  bool names_it = false;
  std::string name, sort;
  {
    Query known(writing_.connection,
                "SELECT position, name, lead_time, lead, sort_name FROM artists WHERE id = ?1", credit.id);
    if (!known.step()) return create(song, credit);
    artist = known.integer(0);
    names_it =
        std::tuple(song.stored_ms(), song.song.id) < std::tuple(known.integer(2), known.id<core::SongId>(3));
    name = known.text(1);
    sort = known.text(4);
  }
  if (names_it) {
    Query(writing_.connection, "UPDATE artists SET lead_time = ?2, lead = ?3 WHERE position = ?1", artist,
          song.stored_ms(), song.song.id)
        .run();
  }
  const auto& new_name = names_it ? credit.name : name;
  const auto new_sort = preferred_sort_name(sort, credit.sort_name);
  if (new_name != name || new_sort != sort) rename(artist, new_name, new_sort);
  return artist;
}

std::int64_t ArtistRows::create(const StoredSong& song, const Credit& credit) {
  auto position = 2 * song.position + (credit.id != song.song.artist_id() ? 1 : 0);
  while (find_integer(writing_.connection, "SELECT 1 FROM artists WHERE position = ?1", position)) ++position;
  const auto key = sort_key(sort_name(credit.name, credit.sort_name));
  Query(writing_.connection,
        "INSERT INTO artists VALUES (?1, ?2, ?3, ?4, ?5, ?6, 0, 0, 0, NULL, ?7, ?8, NULL, ?9, NULL, 0, ?10)",
        position, writing_.change, credit.id, std::int32_t{core::shard_of(credit.id)}, credit.name,
        std::span(key), song.stored_ms(), song.song.id, credit.sort_name, name_fold(credit.name))
      .run();
  writing_.note_written(RowKind::kArtist, position);
  ++writing_.artists;
  return position;
}

void ArtistRows::rename(std::int64_t artist, const std::string& name, const std::string& sort) {
  const auto key = sort_key(sort_name(name, sort));
  Query(writing_.connection,
        "UPDATE artists SET name = ?2, name_key = ?3, seq = ?4, sort_name = ?5 WHERE position = ?1", artist,
        name, std::span(key), writing_.change, sort)
      .run();
  Query(
      writing_.connection,
      "UPDATE album_lists SET artist_key = ?2 WHERE album IN (SELECT position FROM albums WHERE artist = ?1)",
      artist, std::span(key))
      .run();
}

void ArtistRows::add_song(const StoredSong& song, const Credit& credit, std::int64_t artist) {
  const auto cover = song.cover_song();
  std::int64_t count = 0;
  {
    Query counted(writing_.connection,
                  "UPDATE artists SET song_count = song_count + 1, newest = max(newest, ?2) "
                  "WHERE position = ?1 RETURNING song_count",
                  artist, song.stored_ms());
    counted.step();
    count = counted.integer(0);
  }
  if (cover) {
    Query(writing_.connection,
          "UPDATE artists SET cover_time = ?2, cover_song = ?3 WHERE position = ?1 "
          "AND (cover_song IS NULL OR (?2, ?3) < (cover_time, cover_song))",
          artist, song.stored_ms(), cover)
        .run();
  }
  if (credit.picture) {
    Query(writing_.connection,
          "UPDATE artists SET picture_stamp = ?2, picture = ?3 WHERE position = ?1 "
          "AND (picture IS NULL OR (?2, ?3) > (picture_stamp, picture))",
          artist, credit.picture_stamp, credit.picture)
        .run();
  }
  add_to_song_list(writing_.connection, songs_of_artist(artist), song, count - 1);
}

void ArtistRows::remove_song(const StoredSong& song, const Credit& credit, std::int64_t artist) {
  std::int64_t count = 0;
  {
    Query counted(writing_.connection,
                  "UPDATE artists SET song_count = song_count - 1 WHERE position = ?1 "
                  "RETURNING song_count, newest = ?2 OR lead = ?3 OR cover_song IS ?3",
                  artist, song.stored_ms(), song.song.id);
    counted.step();
    count = counted.integer(0);
    if (counted.integer(1) != 0 || !credit.sort_name.empty() || credit.picture) unsettled_.insert(artist);
  }
  remove_from_song_list(writing_.connection, songs_of_artist(artist), song.position, count + 1);
}

void ArtistRows::count_album(std::int64_t artist, std::int64_t difference) {
  Query(writing_.connection, "UPDATE artists SET album_count = album_count + ?2 WHERE position = ?1", artist,
        difference)
      .run();
}

core::Result<void> ArtistRows::settle() {
  for (const auto artist : unsettled_) {
    if (find_integer(writing_.connection, "SELECT song_count FROM artists WHERE position = ?1", artist) ==
        0) {
      erase(artist);
    } else {
      KADENZA_TRY_VOID(look_again(artist));
    }
  }
  unsettled_.clear();
  return {};
}

core::Result<void> ArtistRows::look_again(std::int64_t artist) {
  std::optional<core::Song> lead, cover;
  std::int64_t newest = 0;
  std::optional<core::Digest> picture;
  std::uint64_t picture_stamp = 0;
  core::ArtistId id;
  std::string shown, shown_sort, name, sort;
  {
    Query known(writing_.connection, "SELECT id, name, sort_name FROM artists WHERE position = ?1", artist);
    known.step();
    id = known.id<core::ArtistId>(0);
    shown = name = known.text(1);
    shown_sort = known.text(2);
  }
  {
    Query songs(writing_.connection,
                "SELECT " KADENZA_SONG_COLUMNS
                " FROM song_lists CROSS JOIN songs ON songs.position = song_lists.position "
                "WHERE song_lists.list = ?1",
                songs_of_artist(artist));
    while (songs.step()) {
      KADENZA_TRY(auto row, read_song(songs));
      newest = std::max(newest, std::int64_t{row.newest.time_since_epoch().count()});
      if (row.item.cover && (!cover || is_older(row.item, *cover))) cover = row.item;
      const bool leads = !lead || is_older(row.item, *lead);
      for (const auto& credit : credits_of(row.item)) {
        if (credit.id != id) continue;
        sort = preferred_sort_name(sort, credit.sort_name);
        if (leads) name = credit.name;
        if (std::tie(credit.picture_stamp, credit.picture) > std::tie(picture_stamp, picture))
          std::tie(picture_stamp, picture) = std::tie(credit.picture_stamp, credit.picture);
      }
      if (leads) lead = std::move(row.item);
    }
  }
  if (!lead) return core::fail(core::Errc::kCorrupted, "an artist's row in library.db has no songs");
  const auto cover_song = cover ? std::optional(cover->id) : std::nullopt;
  const auto cover_time =
      cover ? std::optional(std::int64_t{cover->first_stored.time_since_epoch().count()}) : std::nullopt;
  Query(writing_.connection,
        "UPDATE artists SET newest = ?2, lead_time = ?3, lead = ?4, cover_time = ?5, cover_song = ?6, "
        "picture_stamp = ?7, picture = ?8 WHERE position = ?1",
        artist, newest, std::int64_t{lead->first_stored.time_since_epoch().count()}, lead->id, cover_time,
        cover_song, picture_stamp, picture)
      .run();

  if (name != shown || sort != shown_sort) rename(artist, name, sort);
  return {};
}

void ArtistRows::erase(std::int64_t artist) {
  Query(writing_.connection, "DELETE FROM artists WHERE position = ?1", artist).run();
  writing_.note_removed(RowKind::kArtist, artist);
  --writing_.artists;
}

}  // namespace kadenza::services::catalogue
