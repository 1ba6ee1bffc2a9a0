// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/playlist_cover.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/groups.hpp"
#include "core/listeners.hpp"
#include "core/sha256.hpp"

namespace kadenza::views {
namespace {

constexpr std::uint32_t kCollagePixelsDefault = 600;
/// Albums whose covers are tried, since some may be on nodes that are offline.
constexpr std::size_t kCollageCandidatesMax = 8;

struct AlbumCover {
  core::SongId song;
  core::Digest hash;
  std::shared_ptr<const core::Image> tile = {};
};

/// The versions of an album count as one, and so do albums with the same picture.
core::Task<core::Result<std::vector<AlbumCover>>> first_albums(Environment& environment, core::Principal who,
                                                               core::PlaylistId id, core::Deadline deadline) {
  if (environment.listeners == nullptr) co_return std::vector<AlbumCover>();
  const auto slot = co_await environment.budgets.queries.acquire(deadline - environment.clock.now());
  if (!slot) co_return std::unexpected(overloaded());
  KADENZA_CO_TRY(const auto playlist, co_await environment.listeners->playlist(std::move(who), id, deadline));
  KADENZA_CO_TRY(const auto groups, co_await environment.library.groups(deadline));
  std::vector<AlbumCover> covers;
  std::set<core::AlbumId> albums;
  for (const auto& entry : playlist.entries) {
    const auto& song = entry.song;
    if (covers.size() == kCollageCandidatesMax) break;
    if (!song.cover || std::ranges::contains(covers, *song.cover, &AlbumCover::hash)) continue;
    const auto album = song.album_id();
    if (!album || albums.insert(groups->lead(*album)).second) covers.push_back({song.id, *song.cover});
  }
  co_return covers;
}

}  // namespace

core::Task<core::Result<PlaylistCover>> playlist_cover(Environment& environment, core::Principal who,
                                                       core::PlaylistId id, std::uint32_t pixels,
                                                       core::Deadline deadline) {
  KADENZA_CO_TRY(auto candidates, co_await first_albums(environment, std::move(who), id, deadline));
  if (candidates.empty()) co_return core::fail(core::Errc::kNotFound, "The playlist has no cover.");
  const auto side = pixels == 0 ? kCollagePixelsDefault : std::min(pixels, core::kCollagePixelsMax);
  std::vector<AlbumCover> shown;
  for (auto& cover : candidates) {
    if (shown.size() == core::kCollageTiles || candidates.size() == 1) break;
    const CoverLoader::Subject subject = cover.song;
    const auto now = environment.clock.now();
    const core::Deadline by = now + (std::max(deadline, now) - now) / 2;  // leaves time for the others
    auto tile = co_await environment.covers.load(subject, cover.hash, std::max(side / 2, 1U), by);
    if (tile) shown.push_back({cover.song, cover.hash, std::move(*tile)});
  }
  if (shown.size() < 2) {
    const auto& only = shown.empty() ? candidates.front() : shown.front();
    co_return PlaylistCover{only.song, only.hash, pixels};
  }
  if (shown.size() == 2) shown.push_back(shown[1]);
  if (shown.size() == 3) shown.push_back(shown[0]);
  CoverLoader::Tiles tiles;
  std::ranges::transform(shown, tiles.begin(), &AlbumCover::tile);
  core::Sha256 hash;
  for (const auto& cover : shown) hash.update(cover.hash.bytes);
  co_return PlaylistCover{std::move(tiles), hash.finish(), side};
}

core::Digest playlist_cover_version(const core::PlaylistInfo& info, std::optional<core::Digest> first,
                                    core::WallTime now) {
  const auto hour = std::chrono::floor<std::chrono::hours>(now.time_since_epoch()).count();
  return core::sha256(fmt::format("{} {} {} {} {}", info.changed.time_since_epoch().count(), info.song_count,
                                  info.duration.count(), first ? first->text() : "", info.smart ? hour : 0));
}

}  // namespace kadenza::views
