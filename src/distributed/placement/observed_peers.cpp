// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/placement/observed_peers.hpp"

#include <utility>

namespace kadenza::distributed::placement {

using core::Errc;

core::Task<peers::Answer> ObservedPeers::call(kademlia::Contact to, std::string_view path,
                                              std::string request, core::Deadline deadline) {
  // Who was given no time cannot be blamed for saying nothing.
  if (deadline <= clock_.now()) co_return core::fail(Errc::kDeadlineExceeded);
  const auto began = clock_.now();
  auto answer = co_await calls_.call(to, path, std::move(request), deadline);
  if (answer || answer.error().answered) {
    directory_.answered(to);
  } else if (answer.error().code == Errc::kDeadlineExceeded) {
    directory_.timed_out(to.id, began);
  } else if (answer.error().code == Errc::kUnavailable) {
    directory_.failed(to.id);
  }
  co_return answer;
}

}  // namespace kadenza::distributed::placement
