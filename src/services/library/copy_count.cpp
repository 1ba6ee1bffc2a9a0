// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/copy_count.hpp"

#include <algorithm>

namespace kadenza::services::library {

std::vector<std::size_t> CopyCount::last_holders() const {
  if (stored.size() + referenced.size() > 1) return {};
  if (readable() == 0) return unreadable;
  return stored.empty() ? referenced : stored;
}

CopyCount count_copies(std::span<const std::uint64_t> fingerprints, std::span<const NodeInventory> nodes) {
  CopyCount count;
  for (std::size_t index = 0; index < nodes.size(); ++index) {
    const NodeInventory& listed = nodes[index];
    // Also a node without replicas: it may be a folder's source, or have joined with songs of its own.
    if (!listed.node.counted) {
      count.unreadable.push_back(index);
      continue;
    }
    bool known = false, readable = false, stored = false;
    for (const auto fingerprint : fingerprints) {
      if (!std::ranges::binary_search(listed.copies, fingerprint)) continue;
      known = true;
      readable |= !std::ranges::binary_search(listed.offline, fingerprint);
      stored |= !std::ranges::binary_search(listed.by_reference, fingerprint);
    }
    if (stored) {
      count.stored.push_back(index);
    } else if (readable) {
      count.referenced.push_back(index);
    } else if (known) {
      count.unreadable.push_back(index);
    }
  }
  count.unreachable = !count.unreadable.empty();
  return count;
}

CopyCount count_copies(const core::Song& row, std::span<const NodeInventory> nodes) {
  const auto fingerprint = copy_fingerprint(row);
  return count_copies(std::span(&fingerprint, 1), nodes);
}

}  // namespace kadenza::services::library
