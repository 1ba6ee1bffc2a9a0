// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>

#include "services/library/local_library.hpp"
#include "services/library/scrub/scrub.hpp"

namespace kadenza::services::library {

/// The scrub of a LocalLibrary, which owns it. For each record it reads the stored copy, every file with
/// those bytes in a library folder, the cover and the sidecar. The public members are thread-safe.
class LocalScrub final : private ScrubTarget {
 public:
  explicit LocalScrub(LocalLibrary::Parts& library) : library_(library) {}

  /// Runs until the library stops. Call it once, after repair has begun to watch the store. Blocks.
  void start(std::chrono::seconds period);
  ScrubStatus status() const;
  /// Audio was opened for a listener or another node.
  void note_playback(core::Instant now) noexcept { played_.store(now, std::memory_order_relaxed); }

 private:
  core::Task<core::Result<std::vector<core::Song>>> records(std::optional<core::SongId> after,
                                                            std::size_t limit) override;
  core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first, std::uint64_t count) override;
  void report(const ScrubStatus& status) override;
  core::Task<void> save(ScrubState state) override;
  bool is_playing() const override;
  bool take_corruption_seen() override;

  LocalLibrary::Parts& library_;
  std::atomic<core::Instant> played_{core::Instant::min()};
  mutable std::mutex mutex_;  // guards the one below
  ScrubStatus status_;
};

}  // namespace kadenza::services::library
