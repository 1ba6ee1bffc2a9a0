// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/grouping/replacements.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <set>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "services/catalogue/grouping/group_rows.hpp"
#include "services/catalogue/song_keys.hpp"

namespace kadenza::services::catalogue {
namespace {

/// An album's songs are removed one by one, within this time of each other.
constexpr auto kOneRemovalGap = std::chrono::seconds(1);
/// Bounds the work of a write. Older removals share one try.
constexpr std::size_t kRemovalsTriedMax = 16;

struct Replaced {
  core::Digest copy, album;

  friend bool operator==(const Replaced&, const Replaced&) = default;
};
using ReplacedItems = std::map<std::pair<RowKind, core::Digest>, Replaced>;
using RemovedAlbums = std::map<core::AlbumId, std::vector<core::Song>>;

/// The songs that once had the names of some albums.
struct FormerSongs {
  RemovedAlbums removed;
  std::map<core::SongId, core::Song> renamed;
};

template <class Tag>
core::Digest as_digest(const core::Id<Tag>& id) {
  return {id.bytes};
}

bool is_gone(const core::Song* song) {
  return song->removed || song->missing;
}

bool is_renamed(const core::Song& row) {
  const core::Tags& stored = core::as_stored(row).tags;
  return stored.album != row.tags.album || stored.listed_artist() != row.tags.listed_artist();
}

core::WallTime renaming_date(const core::Song& row) {
  std::uint64_t stamp = 0;
  for (const auto* field : {"album", "album_artist", "artist"}) {
    if (const auto* amendment = core::find_amendment(row, field)) stamp = std::max(stamp, amendment->stamp);
  }
  return core::WallTime(std::chrono::milliseconds(stamp));
}

FormerSongs former_songs_of(Connection& connection, AlbumFolds folds, std::span<const AlbumSongs> albums) {
  // One artist's compilation is listed under various artists once that artist's own version is gone.
  std::set artists{folds.artist};
  for (const AlbumSongs& album : albums) {
    const auto main = album.songs.front().tags.main_artist();
    if (std::ranges::all_of(album.songs,
                            [main](const auto& song) { return song.tags.main_artist() == main; }))
      artists.insert(album_artist_fold(main));
  }
  FormerSongs former;
  std::set<core::SongId> seen;
  for (const AlbumSongs& album : albums) {
    for (const core::Song& song : album.songs) seen.insert(song.id);
  }
  for (const auto artist : artists) {
    for (core::Song& song : former_songs(connection, folds.title, artist)) {
      const auto album = song.album_id();
      if (!album || !seen.insert(song.id).second) continue;
      if (song.removed) {
        former.removed[*album].push_back(std::move(song));
      } else {
        former.renamed.emplace(song.id, std::move(song));
      }
    }
  }
  return former;
}

std::vector<AlbumSongs> with_songs_put_back(std::span<const AlbumSongs> albums,
                                            const RemovedAlbums& removed) {
  std::vector<AlbumSongs> all(albums.begin(), albums.end());
  for (const auto& [id, songs] : removed) {
    auto album = std::ranges::find(all, id, &AlbumSongs::id);
    if (songs.size() + (album != all.end() ? album->songs.size() : 0) > kGroupedSongsMax) continue;
    if (album == all.end()) album = all.insert(all.end(), {id, {}});
    album->songs.insert(album->songs.end(), songs.begin(), songs.end());
  }
  return all;
}

/// What `found` has already stays.
void add_replacement(const core::Song& gone, const core::Song& copy, std::span<const AlbumSongs> albums,
                     ReplacedItems& found) {
  const auto album = gone.album_id().value_or(core::AlbumId());
  found.insert({{RowKind::kSong, as_digest(gone.id)}, {as_digest(copy.id), as_digest(album)}});
  if (std::ranges::contains(albums, album, &AlbumSongs::id)) return;
  found.insert({{RowKind::kAlbum, as_digest(album)}, {as_digest(copy.album_id().value_or(album)), {}}});
  if (gone.listed_artist_id() != copy.listed_artist_id() &&
      name_fold(gone.tags.listed_artist()) == name_fold(copy.tags.listed_artist()))
    found.insert(
        {{RowKind::kArtist, as_digest(gone.listed_artist_id())}, {as_digest(copy.listed_artist_id()), {}}});
}

/// Groups `albums` as they were at `date`: with the songs put back that have been removed or renamed since.
void add_by_grouping(std::span<const AlbumSongs> albums, const FormerSongs& former, core::WallTime date,
                     ReplacedItems& found) {
  auto returned = former.removed;
  for (auto& album : returned)
    std::erase_if(album.second, [date](const core::Song& song) { return song.removed < date; });
  for (const auto& [id, song] : former.renamed) {
    core::Song earlier = song;
    earlier.tags = core::as_stored(song).tags;
    if (const auto album = earlier.album_id(); album && renaming_date(song) >= date)
      returned[*album].push_back(std::move(earlier));
  }
  std::erase_if(returned, [](const auto& album) { return album.second.empty(); });
  const auto all = with_songs_put_back(albums, returned);
  for (const AlbumGroup& group : group_albums(all)) {
    for (const auto& track : group.tracks) {
      const auto best = std::ranges::find_if_not(track.copies, is_gone);
      if (best == track.copies.end()) continue;
      const auto renamed = former.renamed.find((*best)->id);
      for (const core::Song* song : track.copies) {
        if (is_gone(song) && !former.renamed.contains(song->id))
          add_replacement(*song, renamed != former.renamed.end() ? renamed->second : **best, albums, found);
      }
    }
  }
}

ReplacedItems replacements_among(std::span<const AlbumSongs> albums, const FormerSongs& former) {
  ReplacedItems found;
  const auto has_missing = [](const AlbumSongs& album) {
    return std::ranges::any_of(album.songs, &core::Song::missing);
  };
  if (std::ranges::any_of(albums, has_missing)) add_by_grouping(albums, {}, core::WallTime::max(), found);
  if (albums.empty() && former.renamed.empty()) return found;
  std::multimap<core::WallTime, core::SongId, std::greater<>> newest_first;
  for (const auto& [album, songs] : former.removed) {
    for (const core::Song& song : songs)
      newest_first.emplace(song.removed.value_or(core::WallTime()), song.id);
  }
  std::size_t tries = 0;
  bool is_left_over = false;
  for (auto at = newest_first.begin(); at != newest_first.end(); ++at) {
    is_left_over |= !found.contains({RowKind::kSong, as_digest(at->second)});
    const auto older = std::next(at);
    if (older != newest_first.end() &&
        (at->first - older->first < kOneRemovalGap || tries == kRemovalsTriedMax))
      continue;
    if (!std::exchange(is_left_over, false)) continue;
    add_by_grouping(albums, former, at->first, found);
    ++tries;
  }
  return found;
}

}  // namespace

std::vector<AlbumFolds> former_folds(const core::Song& row) {
  const core::Tags& tags = row.removed ? row.tags : core::as_stored(row).tags;
  if (row.attachment || tags.album.empty() || !(row.removed || is_renamed(row))) return {};
  const auto listed = tags.listed_artist();
  const auto title = title_fold(tags.album, listed);
  if (title == 0) return {};
  std::vector<AlbumFolds> folds{{title, album_artist_fold(listed)}};
  if (name_fold(listed) == name_fold(core::kVariousArtists))
    folds.push_back({title, album_artist_fold(tags.main_artist())});
  return folds;
}

void update_replacements(Connection& connection, AlbumFolds folds, std::span<const AlbumSongs> albums) {
  const auto wanted = replacements_among(albums, former_songs_of(connection, folds, albums));
  ReplacedItems stored;
  for (Query rows(connection,
                  "SELECT kind, id, copy, album FROM replacements WHERE title_fold = ?1 AND artist_fold = ?2",
                  folds.title, folds.artist);
       rows.step();)
    stored[{static_cast<RowKind>(rows.integer(0)), rows.id<core::Digest>(1)}] = {rows.id<core::Digest>(2),
                                                                                 rows.id<core::Digest>(3)};
  if (stored == wanted) return;
  Query(connection, "DELETE FROM replacements WHERE title_fold = ?1 AND artist_fold = ?2", folds.title,
        folds.artist)
      .run();
  for (const auto& [item, replaced] : wanted) {
    Query(connection, "INSERT INTO replacements VALUES (?1, ?2, ?3, ?4, ?5, ?6)", folds.title, folds.artist,
          std::to_underlying(item.first), item.second, replaced.copy, replaced.album)
        .run();
  }
  Query(connection, "UPDATE totals SET value = value + 1 WHERE name = 'group_changes'").run();
}

std::vector<core::Groups::Replacement> read_replacements(Connection& connection) {
  std::vector<core::Groups::Replacement> all;
  // An artist may still have other albums.
  for (Query rows(connection,
                  "SELECT kind, id, min(copy), album FROM replacements WHERE kind <> 2 OR id NOT IN (SELECT "
                  "id FROM artists) "
                  "GROUP BY kind, id");
       rows.step();)
    all.push_back({{item_kind(rows.integer(0)), rows.id<core::Digest>(1)},
                   rows.id<core::Digest>(2),
                   rows.id<core::Digest>(3)});
  return all;
}

}  // namespace kadenza::services::catalogue
