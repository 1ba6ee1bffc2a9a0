// SPDX-License-Identifier: AGPL-3.0-or-later
// Proof that a document would outlive this node.
#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "core/await_on.hpp"
#include "distributed/documents/documents.hpp"

namespace kadenza::distributed::documents {

core::Task<bool> Documents::back_up(core::DocumentId id, core::Deadline deadline) {
  return core::await_on(
      strand_, [self = shared_from_this(), id, deadline] { return self->back_up_here(id, deadline); });
}

core::Task<bool> Documents::back_up_here(core::DocumentId id, core::Deadline deadline) {
  constexpr auto kConfirmationLifetime = std::chrono::hours(1);
  auto others = co_await order_of(id, deadline);
  std::erase_if(others, [](const placement::Candidate& node) { return node.self || node.silent; });
  if (others.empty()) co_return false;
  std::optional<crdt::Stamp> last_write;
  if (const auto last = last_writes_.find(id); last != last_writes_.end()) last_write = last->second;
  if (const auto known = confirmations_.find(id); known != confirmations_.end()) {
    const Confirmation& given = known->second;
    const auto gave_it = [&given](const placement::Candidate& node) { return node.contact.id == given.by; };
    if (given.last_write == last_write && parts_.clock.now() < given.until &&
        std::ranges::any_of(others, gave_it))
      co_return true;
  }
  auto seen = co_await get_here(id, deadline, true);
  if (!seen) co_return false;
  if (seen->document == Document()) co_return seen->complete && !last_write;
  if (last_write && !seen->document.writes.covers(*last_write)) co_return false;  // an edit is under way
  const auto document = outgoing(std::move(seen->document));
  for (const auto& node : others) {
    const auto held = co_await read_copy(node, id, deadline, false);
    if (!held || held->document != document->document) {
      const auto sent = co_await merge_copy(node, id, document, deadline);
      if (!sent) continue;
    }
    if (confirmations_.size() >= kWritersMax) confirmations_.clear();
    confirmations_[id] = {node.contact.id, parts_.clock.now() + kConfirmationLifetime, last_write};
    co_return true;
  }
  co_return false;
}

}  // namespace kadenza::distributed::documents
