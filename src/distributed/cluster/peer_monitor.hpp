// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "core/ids.hpp"

namespace kadenza::distributed::cluster {

/// Finds clock skew, and nodes that run twice from a copied data folder, in the status that members send with
/// each exchange. Thread-safe; the clock must outlive it.
class PeerMonitor {
 public:
  static constexpr std::chrono::seconds kSkewTolerated{30};
  /// A finding ends when nothing has confirmed it for this long.
  static constexpr std::chrono::minutes kFindingLifetime{5};

  struct Findings {
    std::optional<std::chrono::seconds> skew;  ///< the member's clock minus this node's
    std::string location;                      ///< of the process that was heard last
    std::string twin;                          ///< of a second process with that id; empty: none
  };

  explicit PeerMonitor(const core::Clock& clock) : clock_(clock) {}

  /// `instance` differs for each start of a process.
  void observe(const core::NodeId& member, core::WallTime its_clock, std::uint64_t instance,
               std::string_view location);
  /// Records that another node has seen `member` run at both locations.
  void report_twin(const core::NodeId& member, std::string_view location, std::string_view twin);
  Findings findings(const core::NodeId& member) const;

 private:
  struct Process {
    std::uint64_t instance = 0;
    std::string location;
  };
  struct Seen {
    Process last;
    Process previous;
    unsigned returns = 0;  ///< how often `previous` was heard again after `last`
    core::Instant returned_at{};
    core::Instant heard_at{};
    std::chrono::seconds skew{};
  };

  const core::Clock& clock_;
  mutable std::mutex mutex_;  ///< guards seen_
  std::map<core::NodeId, Seen> seen_;
};

}  // namespace kadenza::distributed::cluster
