// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/saved_contacts.hpp"

#include <algorithm>
#include <cstddef>

namespace kadenza::distributed::rpc {

bool needs_saving(std::span<const kademlia::Contact> saved, std::span<const kademlia::Contact> current) {
  constexpr std::size_t kSmallTable = 20;
  if (saved.size() < kSmallTable) return !std::ranges::equal(saved, current);
  const auto kept = std::ranges::count_if(current, [saved](const kademlia::Contact& contact) {
    const auto found = std::ranges::lower_bound(saved, contact.id, {}, &kademlia::Contact::id);
    return found != saved.end() && *found == contact;
  });
  return 4 * kept < 3 * std::max(std::ssize(saved), std::ssize(current));
}

}  // namespace kadenza::distributed::rpc
