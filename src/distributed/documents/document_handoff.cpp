// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/document_handoff.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include "core/log.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/repair/lanes.hpp"

namespace kadenza::distributed::documents {

core::Task<core::Result<v1::KeepReply>> DocumentHandoff::request_leases(
    kademlia::Contact to, std::vector<repair::HeldCopy> copies, std::vector<core::NodeId> /*instead_of*/) {
  v1::KeepReply reply;
  reply.mutable_songs()->Resize(static_cast<int>(copies.size()), v1::NOT_A_HOLDER);
  // Several at once, or on a distant link the first leases would end before the last ones begin.
  std::size_t next = 0;
  const std::function<core::Task<bool>()> step = [&]() -> core::Task<bool> {
    if (next >= copies.size()) co_return false;
    const auto index = next++;
    const auto lease_ms = co_await request_lease(to, copies[index]);
    if (!lease_ms) {
      core::log::debug("node {} did not take a document: {}", to.id.text(), lease_ms.error().detail);
      if (is_unreachable(lease_ms.error())) next = copies.size();
    } else if (*lease_ms > 0) {
      reply.set_songs(static_cast<int>(index), v1::PROMISED);
      reply.set_promise_ms(reply.promise_ms() == 0 ? *lease_ms : std::min(reply.promise_ms(), *lease_ms));
    }
    co_return true;
  };
  co_await repair::in_lanes(step);
  co_return reply;
}

/// The lease in milliseconds; 0: none.
core::Task<core::Result<std::uint32_t>> DocumentHandoff::request_lease(kademlia::Contact to,
                                                                       repair::HeldCopy copy) {
  const auto id = document_of(copy.version.id);
  auto state = co_await copies_.state(id);
  if (!state) co_return 0;
  // A lease lets this node drop the offered version, so one for an older state would lose a write.
  const bool is_offered = *state && held_document(id, **state).version == copy.version;
  if (!is_offered) co_await copies_.refresh(id);
  if (!*state) co_return 0;
  const auto by = clock_.now() + transfer_timeout(repair::kLanes * (*state)->size());
  v1::MergeDocumentRequest request;
  request.set_id(messages::bytes_of(id));
  request.set_state(std::move(**state));
  request.set_keep(true);
  KADENZA_CO_TRY(const auto reply, co_await peers::call(peers_, to, std::move(request), by));
  co_return is_offered ? reply.promise_ms() : 0;
}

core::Task<void> DocumentHandoff::delete_copy(repair::HeldCopy copy) {
  const auto dropped = co_await copies_.drop(document_of(copy.version.id), copy.version.version);
  if (dropped && *dropped) ++deleted_;
}

}  // namespace kadenza::distributed::documents
