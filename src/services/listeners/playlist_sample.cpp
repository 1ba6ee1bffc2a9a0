// SPDX-License-Identifier: AGPL-3.0-or-later

#include <algorithm>
#include <cstddef>
#include <vector>

#include "services/listeners/parallel.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

constexpr std::size_t kPlaylistsSampled = 48, kSampledPlaylistSongsMax = 500;

}  // namespace

core::Task<std::vector<std::vector<core::SongId>>> StoredListeners::sample_playlists(Principal who,
                                                                                     core::Random& random,
                                                                                     Deadline deadline) {
  who.receipt = {};
  auto listed = co_await playlists(who, deadline);
  std::vector<std::vector<core::SongId>> sample;
  if (!listed) co_return sample;
  std::erase_if(*listed, [](const auto& info) {
    return info.smart || info.song_count < 2 || info.song_count > kSampledPlaylistSongsMax;
  });
  const auto first = random.below(listed->size() + 1);
  const IndexedJob read = [&](std::size_t i) -> Async<> {
    const auto known = co_await readable_playlist(who, (*listed)[(first + i) % listed->size()].id, deadline);
    if (known) sample.push_back(playlist_songs(**known));
    co_return core::Result<void>();
  };
  (void)co_await in_parallel(std::min(listed->size(), kPlaylistsSampled), read);
  co_return sample;
}

}  // namespace kadenza::services::listeners
