// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/grouping/group_rows.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/genre_rows.hpp"
#include "services/catalogue/grouping/replacements.hpp"
#include "services/catalogue/lists.hpp"
#include "services/catalogue/rows.hpp"
#include "services/catalogue/song_codec.hpp"

namespace kadenza::services::catalogue {
namespace {

/// More albums with the same names are no versions that anybody chooses from, and would slow each write.
constexpr std::int64_t kNamesakesMax = 64;

std::int64_t hash_of_fold(std::string_view folded) {
  const auto digest = core::sha256(folded);
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < sizeof hash; ++i) hash = hash << 8U | digest.bytes.at(i);
  return static_cast<std::int64_t>(hash | 1U);
}

std::vector<AlbumSongs> namesakes(Connection& connection, std::int64_t title, std::int64_t artist) {
  std::vector<AlbumSongs> albums;
  for (Query rows(
           connection,
           "SELECT position, id FROM albums WHERE title_fold = ?1 AND artist_fold = ?2 ORDER BY +id LIMIT ?3",
           title, artist, kNamesakesMax);
       rows.step();) {
    auto songs = songs_to_group(connection, rows.integer(0));
    if (!songs.empty()) albums.push_back({rows.id<core::AlbumId>(1), std::move(songs)});
  }
  return albums;
}

/// Moves a genre's songs and albums to another.
void merge_genre(Connection& connection, std::int64_t from, std::int64_t to) {
  connection.raw().exec(fmt::format(R"sql(
UPDATE OR IGNORE song_lists SET list = {3} WHERE list = {2};
DELETE FROM song_lists WHERE list = {2};
UPDATE song_lists SET ordinal = n FROM (SELECT position AS p, row_number() OVER () - 1 AS n FROM song_lists WHERE list = {3})
  WHERE list = {3} AND position = p;
UPDATE OR IGNORE album_lists SET genre = {1} WHERE genre = {0};
DELETE FROM album_lists WHERE genre = {0};
UPDATE album_lists SET ordinal = n FROM (SELECT album AS a, row_number() OVER () - 1 AS n FROM album_lists WHERE genre = {1})
  WHERE genre = {1} AND album = a;
DELETE FROM genres WHERE genre = {0};
UPDATE genres SET song_count = (SELECT count(*) FROM song_lists WHERE list = {3}),
                  album_count = (SELECT count(*) FROM album_lists WHERE genre = {1}) WHERE genre = {1};
UPDATE totals SET value = value - 1 WHERE name = 'genres';
)sql",
                                    from, to, songs_of_genre(from), songs_of_genre(to)));
}

void fold_genres(Connection& connection) {
  std::map<std::string, std::vector<std::int64_t>> by_key;
  for (Query rows(connection, "SELECT genre, name FROM genres ORDER BY lead_time, lead, genre"); rows.step();)
    by_key[genre_key(rows.text(1))].push_back(rows.integer(0));
  connection.raw().exec(
      "UPDATE genres SET key = char(10) || genre");  // a new key may be another genre's old one
  for (const auto& [key, genres] : by_key) {
    for (const auto other : std::span(genres).subspan(1)) merge_genre(connection, other, genres.front());
    Query(connection, "UPDATE genres SET key = ?2 WHERE genre = ?1", genres.front(), key).run();
  }
}

}  // namespace

std::int64_t name_fold(std::string_view artist) {
  constexpr auto kVarious =
      std::to_array<std::string_view>({"various", "va", "varios", "variosartistas", "verschiedeneinterpreten",
                                       "artistesdivers", "multiinterpretes", "artistivari"});
  const auto folded = core::fold_name(artist);
  return hash_of_fold(std::ranges::count(kVarious, std::string_view(folded)) > 0
                          ? core::fold_name(core::kVariousArtists)
                          : folded);
}

std::int64_t album_artist_fold(std::string_view artist) {
  if (name_fold(artist) == name_fold(core::kVariousArtists)) return name_fold(artist);
  std::string first;
  for (const auto& word : core::folded_words(artist.substr(0, artist.find_first_of("/;", 4)))) {
    if (!first.empty() && (word == "n" || word == "feat" || word == "with")) break;
    if (word != "the") first += word;
  }
  first.erase(
      std::unique(first.begin(), first.end(), [](char a, char b) { return a == b && a >= 'a' && a <= 'z'; }),
      first.end());
  return first.empty() ? name_fold(artist) : hash_of_fold(first);
}

std::int64_t title_fold(std::string_view title, std::string_view artist) {
  const auto whole = core::fold_title(title), name = core::fold_name(artist);
  std::string_view folded = whole;
  const bool may_be_meant =
      !core::is_placeholder(name) && (folded == "title" || core::normalise(title) == "the album");
  if (core::is_placeholder(folded) && !may_be_meant) return 0;
  if (folded.size() > name.size() && folded.starts_with(name)) folded.remove_prefix(name.size());
  if (folded.ends_with("vol1")) folded.remove_suffix(4);
  return hash_of_fold(folded);
}

core::ItemKind item_kind(std::int64_t row_kind) {
  constexpr std::array kKinds{core::ItemKind::kSong, core::ItemKind::kAlbum, core::ItemKind::kArtist};
  return kKinds.at(static_cast<std::size_t>(row_kind) % kKinds.size());
}

std::vector<core::Song> songs_to_group(Connection& connection, std::int64_t album) {
  std::vector<core::Song> songs;
  for (Query rows(connection,
                  "SELECT song, song_count FROM albums CROSS JOIN songs ON album = ?1 WHERE albums.position "
                  "= ?1 AND "
                  "song_count <= ?2",
                  album, std::uint64_t{kGroupedSongsMax});
       rows.step();) {
    songs.reserve(static_cast<std::size_t>(std::max<std::int64_t>(rows.integer(1), 0)));
    if (auto song = decode_song(rows.blob(0))) songs.push_back(std::move(*song));
  }
  return songs;
}

void GroupRows::touch_album(std::int64_t album) {
  if (!touched_albums_.insert(album).second) return;
  Query row(connection_,
            "SELECT albums.title_fold, albums.artist_fold, m.artist_fold FROM albums "
            "LEFT JOIN group_members AS m ON m.id = albums.id AND kind = 1 WHERE position = ?1",
            album);
  if (!row.step() || row.integer(0) == 0) return;
  titles_[row.integer(0)].insert({row.integer(1), row.integer(row.is_null(2) ? 1 : 2)});
}

void GroupRows::touch_artist(std::int64_t artist) {
  if (!touched_artists_.insert(artist).second) return;
  if (const auto fold = find_integer(connection_, "SELECT fold FROM artists WHERE position = ?1", artist))
    artists_.insert(*fold);
}

void GroupRows::touch_former_names(const core::Song& row) {
  for (const auto& folds : former_folds(row)) titles_[folds.title].insert(folds.artist);
}

void GroupRows::settle() {
  // Again, since an album takes its names from its oldest song, and that may be another by now.
  for (const auto album : std::exchange(touched_albums_, {})) touch_album(album);
  for (auto& [title, artists] : std::exchange(titles_, {})) group_title(title, std::move(artists));
  for (const auto artist : std::exchange(artists_, {})) group_artist(artist);
  touched_albums_.clear();
  touched_artists_.clear();
}

/// iTunes marks one artist's greatest hits as a compilation. Such an album counts as that artist's if there
/// is a namesake.
void GroupRows::group_title(std::int64_t title, std::set<std::int64_t> artists) {
  static const std::int64_t various = name_fold(core::kVariousArtists);
  std::map<std::int64_t, std::vector<AlbumSongs>> by_artist;
  for (AlbumSongs& album : namesakes(connection_, title, various)) {
    const auto main = album_artist_fold(album.songs.front().tags.main_artist());
    const bool is_sole = std::ranges::all_of(album.songs, [main](const core::Song& song) {
      return album_artist_fold(song.tags.main_artist()) == main;
    });
    const bool moves =
        is_sole &&
        find_integer(connection_, "SELECT 1 FROM albums WHERE title_fold = ?1 AND artist_fold = ?2", title,
                     main);
    artists.insert({various, moves ? main : various});
    by_artist[moves ? main : various].push_back(std::move(album));
  }
  for (const auto artist : artists) {
    auto& albums = by_artist[artist];
    if (artist != various)
      std::ranges::move(namesakes(connection_, title, artist), std::back_inserter(albums));
    replace(title, artist, members_of(albums));
    update_replacements(connection_, {title, artist}, albums);
  }
}

std::set<GroupRows::Member> GroupRows::members_of(std::span<const AlbumSongs> albums) {
  std::set<Member> members;
  if (albums.size() == 1 && is_plain_album(albums.front())) return members;
  for (const AlbumGroup& group : group_albums(albums)) {
    std::int64_t duration_ms = 0;
    const auto before = members.size();
    for (const auto& track : group.tracks) {
      const core::Song& lead = *track.copies.front();
      duration_ms += lead.properties.duration.count();
      if (track.copies.size() == 1 && lead.tags.disc == track.disc && lead.tags.track == track.number)
        continue;
      for (std::int64_t rank = 0; const core::Song* copy : track.copies)
        members.emplace(RowKind::kSong, core::Digest{copy->id.bytes}, core::Digest{lead.id.bytes}, rank++,
                        track.disc, track.number);
    }
    if (group.versions.size() == 1 && members.size() == before) continue;
    for (std::int64_t rank = 0; const AlbumSongs* version : group.versions)
      members.emplace(RowKind::kAlbum, core::Digest{version->id.bytes},
                      core::Digest{group.versions.front()->id.bytes}, rank++, std::ssize(group.tracks),
                      duration_ms);
  }
  return members;
}

void GroupRows::group_artist(std::int64_t artist) {
  std::set<Member> members;
  core::Digest lead;
  for (Query rows(connection_,
                  "SELECT id FROM artists WHERE fold = ?1 ORDER BY song_count DESC, lead_time, id LIMIT ?2",
                  artist, kNamesakesMax);
       rows.step();) {
    if (members.empty()) lead = rows.id<core::Digest>(0);
    members.emplace(RowKind::kArtist, rows.id<core::Digest>(0), lead, std::ssize(members), 0, 0);
  }
  if (members.size() == 1) members.clear();
  replace(0, artist, members);
}

void GroupRows::replace(std::int64_t title, std::int64_t artist, const std::set<Member>& members) {
  std::set<Member> stored;
  for (Query rows(connection_,
                  "SELECT kind, id, lead, rank, first, second FROM group_members WHERE title_fold = ?1 AND "
                  "artist_fold = ?2",
                  title, artist);
       rows.step();)
    stored.emplace(static_cast<RowKind>(rows.integer(0)), rows.id<core::Digest>(1), rows.id<core::Digest>(2),
                   rows.integer(3), rows.integer(4), rows.integer(5));
  if (stored == members) return;
  for (const Member& member : stored) {
    if (!members.contains(member))
      Query(connection_, "DELETE FROM group_members WHERE kind = ?1 AND id = ?2",
            std::to_underlying(std::get<0>(member)), std::get<1>(member))
          .run();
  }
  for (const Member& member : members) {
    if (stored.contains(member)) continue;
    const auto& [kind, id, lead, rank, first, second] = member;
    Query(connection_, "INSERT OR REPLACE INTO group_members VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)",
          std::to_underlying(kind), id, lead, rank, first, second, title, artist)
        .run();
  }
  Query(connection_, "UPDATE totals SET value = value + 1 WHERE name = 'group_changes'").run();
}

core::Result<void> index_groups(Connection& connection) {
  fold_genres(connection);
  GroupRows groups(connection);
  for (Query rows(connection, "SELECT position, name FROM artists NOT INDEXED"); rows.step();) {
    Query(connection, "UPDATE artists SET fold = ?2 WHERE position = ?1", rows.integer(0),
          name_fold(rows.text(1)))
        .run();
    groups.touch_artist(rows.integer(0));
  }
  for (Query rows(connection, "SELECT position, title, artist_name FROM albums NOT INDEXED"); rows.step();) {
    auto type = core::ReleaseType::kAlbum;
    for (const core::Song& song : songs_to_group(connection, rows.integer(0)))
      type = std::max(type, core::release_type_of(song.tags));
    Query(connection,
          "UPDATE albums SET title_fold = ?2, artist_fold = ?3, release_type = ?4 WHERE position = ?1",
          rows.integer(0), title_fold(rows.text(1), rows.text(2)), album_artist_fold(rows.text(2)),
          static_cast<std::int32_t>(type))
        .run();
    groups.touch_album(rows.integer(0));
  }
  for (Query rows(connection, "SELECT song FROM hidden_songs WHERE removed IS NOT NULL"); rows.step();) {
    if (const auto song = decode_song(rows.blob(0))) groups.touch_former_names(*song);
  }
  connection.raw().exec("UPDATE album_lists SET year = " KADENZA_ORIGINAL_YEAR
                        " FROM albums WHERE position = album AND original_date <> ''");
  groups.settle();
  return {};
}

}  // namespace kadenza::services::catalogue
