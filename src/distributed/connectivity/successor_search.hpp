// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/connectivity/connectivity.hpp"

namespace kadenza::distributed::connectivity {

/// Where another machine in this member's place would be found from other networks: at most three public
/// addresses and names, the best first. Pure.
std::vector<std::string> successor_addresses(const AddressRecord& record);

/// When the only reachable member is replaced, nobody can tell the other nodes behind NAT. So while `cut_off`
/// holds, this looks at its former relays' addresses for a certified node that the document does not list,
/// and exchanges documents with it. Runs on a strand until it is cancelled; the arguments outlive it.
core::Task<void> search_successors(const Connectivity::Parts& node, const AddressBook& book,
                                   Resolver& resolver, std::function<bool()> cut_off);

}  // namespace kadenza::distributed::connectivity
