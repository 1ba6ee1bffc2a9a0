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

/// Takes one listening session per seed through the phases in docs/design/simulation.md, and prints the
/// outcome. Returns false if a check failed.
bool run_sessions(const SessionOptions& options);

}  // namespace kadenza::sim
