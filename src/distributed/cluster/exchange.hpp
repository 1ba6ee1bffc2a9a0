// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/random.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/cluster/peer_monitor.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/peers/refusal_log.hpp"

namespace kadenza::v1 {
class ExchangeReply;
class ExchangeRequest;
class NodeStatus;
}  // namespace kadenza::v1

namespace kadenza::distributed::cluster {

/// Keeps the members' documents equal. A delta is flooded through the neighbours, and every few seconds this
/// node compares digests with one of them (anti-entropy; Demers et al. 1987), which brings what got lost.
/// Coroutines may run on any thread; run() is one.
class ClusterExchange {
 public:
  struct Parts {
    ClusterDocument& document;
    peers::Peers& peers;
    const core::Clock& clock;
    core::Timers& timers;
    core::Random& random;  ///< used by run() only
    boost::asio::any_io_executor blocking;
    /// The members that can be reached, without this one. Thread-safe.
    std::function<std::vector<kademlia::Contact>()> contacts;
    core::Duration period = std::chrono::seconds(5);    ///< between comparisons, ± a fifth
    core::Duration patience = std::chrono::seconds(2);  ///< for an answer
    core::Duration push_patience =
        std::chrono::milliseconds(500);  ///< how long a write waits for the slowest
    std::uint64_t instance = 0;          ///< random, new at each start
    std::string location;                ///< where this process runs, for people
  };

  /// What it is made of must outlive it and its coroutines.
  explicit ClusterExchange(Parts parts) : parts_(std::move(parts)), monitor_(parts_.clock) {}

  /// Offers the method Exchange; to all but removed nodes.
  void serve(peers::Handlers& handlers);

  /// Before anything runs. `choose` must be thread-safe. Without it, all contacts are neighbours.
  void set_neighbours(std::function<std::vector<kademlia::Contact>()> choose) {
    choose_neighbours_ = std::move(choose);
  }
  /// Whom to call periodically: connections to them are open anyway.
  std::vector<kademlia::Contact> neighbours() const;

  /// Compares for ever; ends when it is cancelled.
  core::Task<void> run();

  /// Sends what was written here to the neighbours, and waits until they have forwarded it or `push_patience`
  /// is over.
  core::Task<void> spread();
  /// The same, and tells whether a write quorum of nodes, this one included, has what was written here.
  core::Task<bool> replicate();

  /// Compares with one member, both ways. kUnavailable and whatever else the call may answer.
  core::Task<core::Result<void>> compare_with(kademlia::Contact member);
  /// Compares with all members at once. Returns those, pending ones aside, that may still lack a change.
  core::Task<std::vector<Member>> unreached();

  const PeerMonitor& monitor() const noexcept { return monitor_; }
  std::vector<core::Message> refusals() const { return refusals_.current(); }

 private:
  core::Task<core::Result<v1::ExchangeReply>> answer(core::NodeId caller, v1::ExchangeRequest request);
  /// Sends the delta in `request` to the neighbours that it does not list as informed. Returns how many
  /// took it.
  core::Task<std::size_t> flood(v1::ExchangeRequest request, core::Duration timeout);
  core::Task<core::Result<void>> push(kademlia::Contact member, v1::ExchangeRequest request,
                                      core::Duration timeout);
  core::Task<core::Result<void>> exchange_buckets(kademlia::Contact member,
                                                  std::vector<std::uint64_t> theirs);
  /// True when it brought anything.
  core::Task<core::Result<bool>> take(std::string state);
  std::vector<kademlia::Contact> subscribers();
  void describe(v1::NodeStatus& status) const;
  void observe(const core::NodeId& member, const v1::NodeStatus& status);

  const Parts parts_;
  PeerMonitor monitor_;
  peers::RefusalLog refusals_{parts_.clock};
  std::function<std::vector<kademlia::Contact>()> choose_neighbours_;

  std::mutex subscribers_mutex_;  ///< guards the one below
  /// Nodes of class 0 are nobody's neighbours. They get deltas from whoever they compared with lately.
  std::map<core::NodeId, core::Instant> subscribed_until_;
};

}  // namespace kadenza::distributed::cluster
