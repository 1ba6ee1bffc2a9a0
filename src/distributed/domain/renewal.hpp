// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/domain/records.hpp"

/// Pure rules that decide which node orders a certificate, and when.
///
/// A node orders when three things hold: its turn has come, it has known that for its settling time, and no
/// hold applies. Turns follow the order of all members' ids, so they do not depend on who seems alive, and
/// the sides of a partition renew at different times. The settling time follows the order of the online
/// members, and decides when all turns have passed, as after a long outage. Holds come from the members'
/// ledgers.
namespace kadenza::distributed::domain {

/// When the member at position `rank` should replace the certificate: the first after two thirds of its
/// lifetime. Zero if there is none, or if a removed member has its key.
core::WallTime renewal_turn(const State& state, std::size_t rank);

/// How long a node waits before it orders: long enough to learn of another node's certificate, and for each
/// online member before it to finish an order.
core::Duration settling_time(std::size_t online_rank);

enum class Initiator : std::uint8_t {
  kRenewal,
  kAdmin,  ///< skips the back-off, and may use the last certificate of the week
};

struct Hold {
  enum class Reason : std::uint8_t { kRetryAfter, kOtherNode, kWeeklyLimit, kFailureLimit, kBackOff };
  Reason reason = Reason::kBackOff;
  core::WallTime until{};
};

/// Of the holds that keep `self` from ordering for `config` now, returns the one that ends last.
std::optional<Hold> order_hold(const State& state, const Config& config, const core::NodeId& self,
                               Initiator initiator, core::WallTime now);

/// Adds an order, or replaces the pending one of the same time. Forgets those that limit nothing any more.
void record_order(Ledger& ledger, Order order);

/// The last finished order for the domain, of any node, if it failed.
const Order* last_failure(const State& state);

/// Keys of the certificates that a removed member holds, that are still valid and that have been replaced or
/// whose domain has been removed.
std::vector<std::string> certificates_to_revoke(const State& state, core::WallTime now);
/// Keys of the expired certificates, except the one in use.
std::vector<std::string> certificates_to_forget(const State& state, core::WallTime now);

}  // namespace kadenza::distributed::domain
