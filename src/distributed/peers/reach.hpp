// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <utility>

#include "distributed/peers/node_methods.hpp"

namespace kadenza::distributed::peers {

/// The contact of a member that answers by the deadline. Use it before a call with a long timeout, such as
/// one that may wait for a sleeping disk. The references must outlive the call.
inline core::Task<core::Result<kademlia::Contact>> reach(
    Peers& peers,
    const std::function<core::Task<core::Result<kademlia::Contact>>(core::NodeId, core::Deadline)>&
        find_contact,
    core::NodeId member, core::Deadline deadline) {
  KADENZA_CO_TRY(auto contact, co_await find_contact(member, deadline));
  v1::DescribeRequest ping;
  KADENZA_CO_TRY_VOID(co_await call(peers, contact, std::move(ping), deadline));
  co_return contact;
}

}  // namespace kadenza::distributed::peers
