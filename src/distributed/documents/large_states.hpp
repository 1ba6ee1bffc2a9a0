// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/change_signal.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/lru_cache.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/peers/peers.hpp"

namespace kadenza::distributed::documents {

/// Transfers the document states that are too large for the reply to a read. A version crosses the link once,
/// however many replicas have it and however many requests want it. A transfer outlasts the request that
/// began it, so that a retry finds the result. On one strand; its parts outlive the strand's work.
class LargeStates : public std::enable_shared_from_this<LargeStates> {
 public:
  /// Three replies of this size arrive within a read's timeout at 0.5 Mbit/s.
  static constexpr std::uint32_t kInlineBytesMax = 24 << 10;

  using State = std::shared_ptr<const std::string>;
  struct Wanted {
    core::DocumentId id;
    std::uint64_t version = 0;
    std::uint32_t bytes = 0;
  };

  LargeStates(const boost::asio::any_io_executor& strand, peers::Peers& peers, const core::Clock& clock,
              core::Timers& timers)
      : strand_(strand), peers_(peers), clock_(clock), ended_(strand, timers) {}

  /// Returns the wanted version or a later one. Fails with kDeadlineExceeded, or the error of the call to
  /// `from`.
  core::Task<core::Result<State>> get(Wanted wanted, kademlia::Contact from, core::Deadline deadline);
  /// Caches a state that this node is writing, so that it need not be downloaded again.
  void remember(const core::DocumentId& id, const std::string& state);

 private:
  struct Transfer;
  static constexpr std::size_t kCacheBytes = 8 << 20;

  std::shared_ptr<Transfer> join_or_start(const Wanted& wanted, const kademlia::Contact& from);
  core::Task<core::Result<State>> download(Wanted wanted, kademlia::Contact from);

  const boost::asio::any_io_executor strand_;
  peers::Peers& peers_;
  const core::Clock& clock_;
  core::ChangeSignal ended_;
  // Both by id and version.
  std::map<std::string, std::shared_ptr<Transfer>> transfers_;
  core::LruCache<std::string, State> cache_{kCacheBytes};
};

}  // namespace kadenza::distributed::documents
