// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/branch.hpp"
#include "distributed/repair/duties.hpp"

namespace kadenza::distributed::repair {

/// Decides which surplus copies this node keeps: those that this node would have to copy again the next time
/// an intermittent member is away (docs/operations/replicas.md). One coroutine at a time.
class Retention {
 public:
  struct Options {
    /// The members that were lately away for longer than the grace period. None: no copy is retained.
    std::function<std::vector<core::NodeId>()> intermittent;
    /// False when copies that are not needed should make room. None: always true.
    std::function<bool()> has_spare_space;
  };
  /// `recheck`: how long the replicas are believed to have a retained song. `clock` must outlive it.
  Retention(Options options, cluster::LiveSettings settings, const core::Clock& clock, core::Duration recheck)
      : options_(std::move(options)), settings_(std::move(settings)), clock_(clock), recheck_(recheck) {}

  /// Takes a snapshot of the state that the other functions use. False when nothing is retained in this
  /// round.
  bool begin_round(bool may_retain);
  /// Whether `self`, which is no replica, retains the songs of the partition with this preference list.
  bool retains(const placement::Order& order, const core::NodeId& self) const;

  /// Records that the replicas have confirmed their copies. Confirming makes them read the file, so the
  /// result is cached for `recheck`.
  void note_confirmed(const RowVersion& song, const Duty& duty);
  bool is_confirmed(const RowVersion& song, const Duty& duty) const;

 private:
  struct Confirmation {
    std::vector<core::NodeId> by;
    core::Instant until;
    std::uint64_t version = 0;
  };

  const Options options_;
  const cluster::LiveSettings settings_;
  const core::Clock& clock_;
  const core::Duration recheck_;
  std::vector<core::NodeId> intermittent_;
  std::map<core::SongId, Confirmation> confirmed_;
};

}  // namespace kadenza::distributed::repair
