// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/rendezvous.hpp"

#include <algorithm>

#include "core/await_tuple.hpp"

namespace kadenza::distributed::connectivity {

Rendezvous::Expected::Expected(Rendezvous& owner) : owner_(owner), arrived_(owner.strand_) {
  owner_.random_.fill(ticket_);
  owner_.expected_.emplace(ticket_, this);
}

core::Task<std::optional<rpc::Socket>> Rendezvous::Expected::wait(rpc::TimePoint deadline) {
  arrived_.expires_at(deadline);
  if (!socket_) co_await arrived_.async_wait(core::kAwaitTuple);
  co_return std::move(socket_);
}

void Rendezvous::arrive(const rpc::Preamble::Value& ticket, rpc::Socket socket) {
  const auto found = expected_.extract(ticket);
  if (found.empty()) return;
  found.mapped()->socket_.emplace(rpc::move_to(strand_, std::move(socket)));
  found.mapped()->arrived_.cancel();
}

std::optional<rpc::Preamble> ticket_preamble(std::string_view ticket) {
  rpc::Preamble preamble;
  if (ticket.size() != preamble.value.size()) return std::nullopt;
  std::ranges::copy(ticket, preamble.value.begin());
  return preamble;
}

}  // namespace kadenza::distributed::connectivity
