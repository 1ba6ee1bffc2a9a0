// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/editions.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/amendments.hpp"
#include "core/folded_names.hpp"
#include "rules/ingest/albums.hpp"

namespace kadenza::services::library {
namespace {

constexpr std::size_t kEditionsTriedMax = 100;
constexpr std::uint32_t kEditionSongsMax = 1000;

core::Task<core::Result<std::vector<core::Song>>> listed_songs_of(const Editing& editing,
                                                                  core::AlbumId album) {
  KADENZA_CO_TRY(auto songs,
                 co_await editing.rows.find(RowQuery::of(RowQuery::By::kAlbum, album, kEditionSongsMax)));
  std::erase_if(songs, [](const core::Song& song) { return song.hidden(); });
  co_return songs;
}

bool share_a_track(const std::vector<core::Song>& ours, const std::vector<core::Song>& theirs) {
  std::multimap<std::string, core::TrackPosition> tracks;
  for (const core::Song& song : ours)
    tracks.emplace(core::fold_title(song.tags.title), core::TrackPosition::of(song.tags));
  return std::ranges::any_of(theirs, [&tracks](const core::Song& song) {
    const auto [first, last] = tracks.equal_range(core::fold_title(song.tags.title));
    return std::any_of(first, last, [&song](const auto& track) {
      return !track.second.differs_from(core::TrackPosition::of(song.tags));
    });
  });
}

}  // namespace

core::Task<core::Result<core::TagValues>> with_free_edition(const Editing& editing, core::Song song,
                                                            core::TagValues values) {
  const auto from = song.album_id();
  core::Song moved;
  moved.tags = core::checked_tags(core::with_values(song.tags, values)).value_or(song.tags);
  if (!from || !moved.album_id() || moved.album_id() == from) co_return values;
  KADENZA_CO_TRY(auto rest, co_await listed_songs_of(editing, *from));
  // A disc that joins its album is numbered in the same edit.
  for (core::Song& other : rest)
    other.tags.disc = other.tags.disc == song.tags.disc ? moved.tags.disc : other.tags.disc;
  const auto came_with_it = [&song](const core::Song& other) {
    return other.owner == song.owner && core::as_stored(other).album_id() == core::as_stored(song).album_id();
  };
  const auto asked = moved.tags.album_qualifier;
  std::optional<std::string> chosen;
  for (std::size_t edition = 1; edition < kEditionsTriedMax; ++edition) {
    if (edition > 1) moved.tags.album_qualifier = rules::ingest::edition_qualifier(edition);
    KADENZA_CO_TRY(auto there, co_await listed_songs_of(editing, *moved.album_id()));
    const bool follows = moved.album_id() != from && std::ranges::any_of(there, came_with_it);
    if (follows || (!chosen && (moved.album_id() == from || !share_a_track(rest, there))))
      chosen = moved.tags.album_qualifier;
    if (follows || there.empty()) break;
  }
  if (chosen && *chosen != asked) values["album_qualifier"] = *chosen;
  co_return values;
}

}  // namespace kadenza::services::library
