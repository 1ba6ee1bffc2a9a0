// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/whole_copy.hpp"

#include <utility>
#include <vector>

#include "services/library/file_references.hpp"

namespace kadenza::services::library {

core::Task<bool> has_whole_copy(SongStore& songs, core::Song song, const core::Clock& clock,
                                core::Deadline deadline) {
  constexpr std::uint64_t kChunksAtOnce = 64;
  const auto record = co_await songs.record(song.id);
  if (!record || (*record)->song.audio != song.audio) co_return false;
  for (std::uint64_t first = 0; first < (*record)->chunks.size(); first += kChunksAtOnce) {
    if (clock.now() > deadline) co_return false;
    const auto verified = co_await songs.verify(song.id, first, kChunksAtOnce);
    if (!verified) co_return false;
  }
  co_return true;
}

core::Task<bool> is_in_store(SongStore& songs, core::Digest file) {
  if (songs.references() == nullptr) co_return true;
  std::vector files{file};
  const auto stored = co_await songs.references()->stored(std::move(files));
  co_return stored.has_value() && stored->front();
}

}  // namespace kadenza::services::library
