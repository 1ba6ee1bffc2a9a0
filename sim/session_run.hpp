// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

namespace kadenza::sim {

/// Bugs planted in the wiring of the simulated nodes, to show that the checks can fail.
enum class SessionBug : std::uint8_t {
  kNone,
  kNoHeartbeats,      ///< each node uses its own clock
  kOnlineMedian,      ///< the session clock ignores the members that are offline
  kCommandIdIgnored,  ///< a retry counts as a new command
};

struct SessionOptions {
  std::uint64_t seed = 1;  ///< the first
  std::uint64_t count = 1;
  SessionBug bug = SessionBug::kNone;
  bool verbose = false;
};

/// Takes one listening session per seed through these phases, prints the outcome, and returns false if a
/// check failed. Devices *agree* if they have the same queue and timeline, and positions within 250 ms.
///
///   - Commands: devices agree within 3 s, or 11 s if every notice is lost. Two skips at once move one song.
///   - Idle: nothing is written.
///   - Crash, restart, clock step: no position jumps by more than 250 ms. The step leaves the median of the
///     clocks unchanged.
///   - Partition: both sides play on and accept commands. A node that has never seen the session may refuse.
///   - Random faults, commands and retries: no queue has an entry twice or mixes two loads. After healing,
///     devices agree, acknowledged songs remain unless removed or replaced, and a removed guest stays out.
///   - Release in a partition: a session that is opened on the other side keeps its queue.
///   - No devices: no notices are sent.
bool run_sessions(const SessionOptions& options);

}  // namespace kadenza::sim
