// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "services/library/scrub/scrub_state.hpp"

namespace kadenza::services::library {

/// The files that a scrub reads, and where its results go. Called by one coroutine.
class ScrubTarget {
 public:
  virtual ~ScrubTarget() = default;

  /// As SongStore::held(). After a failure the scrub waits, and keeps its position.
  virtual core::Task<core::Result<std::vector<core::Song>>> records(std::optional<core::SongId> after,
                                                                    std::size_t limit) = 0;
  /// As SongStore::verify(), which also starts the repair. Any error other than kCorrupted and kNotFound
  /// counts the file as skipped.
  virtual core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first,
                                                std::uint64_t count) = 0;
  virtual void report(const ScrubStatus& status) = 0;
  virtual core::Task<void> save(ScrubState /*state*/) { co_return; }
  /// Whether somebody is listening to this node's files.
  virtual bool is_playing() const { return false; }
  /// Whether any read has found a stored copy corrupt since the last call.
  virtual bool take_corruption_seen() { return false; }
};

struct ScrubOptions {
  core::Duration period{};
  std::uint64_t bytes_per_second = 100'000'000;
};

/// Verifies every record once a period, from `state` on, until it is cancelled
/// (docs/operations/disks.md#scrubbing). What is passed by reference must outlive the coroutine.
core::Task<void> run_scrub(ScrubTarget& target, const core::Clock& clock, core::Timers& timers,
                           ScrubOptions options, ScrubState state = {});

}  // namespace kadenza::services::library
