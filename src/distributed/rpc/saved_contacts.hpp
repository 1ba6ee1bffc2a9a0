// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>

#include "distributed/kademlia/contact.hpp"

namespace kadenza::distributed::rpc {

/// Whether a running node should rewrite its saved routing table. Full buckets swap contacts even in an idle
/// cluster, and a large table that is three quarters right rejoins as well. Both lists must be sorted by id.
bool needs_saving(std::span<const kademlia::Contact> saved, std::span<const kademlia::Contact> current);

}  // namespace kadenza::distributed::rpc
