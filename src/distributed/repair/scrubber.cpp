// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/scrubber.hpp"

#include <algorithm>

#include "core/planted_bugs.hpp"
#include "services/library/scrub/scrub.hpp"

namespace kadenza::distributed::repair {
namespace {

constexpr std::uint64_t kChunksAtOnce = 16;

class ScrubbedStore final : public services::library::ScrubTarget {
 public:
  ScrubbedStore(services::library::SongStore& songs, RepairBook& book) : songs_(songs), book_(book) {}

  core::Task<core::Result<std::vector<core::Song>>> records(std::optional<core::SongId> after,
                                                            std::size_t limit) override {
    return songs_.held(after, limit);
  }
  core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first, std::uint64_t count) override {
    if (core::planted(core::PlantedBug::kNoScrubbing)) co_return core::Result<void>();
    co_return co_await songs_.verify(id, first, count);
  }
  void report(const services::library::ScrubStatus& status) override {
    book_.write([&](core::RepairState& state) { status.copy_to(state); });
  }

 private:
  services::library::SongStore& songs_;
  RepairBook& book_;
};

}  // namespace

core::Task<void> scrub_store(services::library::SongStore& songs, RepairBook& book, const core::Clock& clock,
                             core::Timers& timers, services::library::ScrubOptions options) {
  ScrubbedStore store(songs, book);
  auto scrubbing = services::library::run_scrub(store, clock, timers, options);
  co_await std::move(scrubbing);
}

core::Task<core::Result<void>> verify_song(services::library::SongStore& songs, Pace& pace, HeldCopy song) {
  const auto chunks = (song.bytes + core::kChunkBytes - 1) / core::kChunkBytes;
  for (std::uint64_t first = 0; first < chunks; first += kChunksAtOnce) {
    auto turn = co_await pace.turn();
    auto verified = co_await songs.verify(song.version.id, first, kChunksAtOnce);
    turn.spent(std::min(song.bytes - first * core::kChunkBytes, kChunksAtOnce * core::kChunkBytes));
    if (!verified) co_return verified;
  }
  co_return core::Result<void>();
}

}  // namespace kadenza::distributed::repair
