// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "sim/network.hpp"

namespace kadenza::sim {

/// The retention leases that hosts have granted, as read from their replies to Repair.Keep.
class LeaseLedger {
 public:
  void note_reply(HostId host, const std::string& request, const std::string& reply, core::Instant now);
  /// Leases live in a process's memory.
  void forget(HostId host) { until_.erase(host); }
  bool binds(HostId host, const core::Song& song, core::Instant now) const;

 private:
  std::map<HostId, std::map<std::pair<core::SongId, std::uint64_t>, core::Instant>> until_;
};

}  // namespace kadenza::sim
