// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/background.hpp"
#include "core/change_signal.hpp"
#include "distributed/notices/session_clock.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "services/notices/hub.hpp"

namespace kadenza::v1 {
class NotifyReply;
class NotifyRequest;
}  // namespace kadenza::v1

namespace kadenza::distributed::notices {

/// Connects a hub to those of the other members. It runs on the hub's strand, and must live until stop() has
/// returned and the handlers are no longer served. Its parts must outlive it.
///
/// A node is *active* while it has clients. It then sends each member a heartbeat every 20 s, which
/// subscribes it to that member's notices and fetches its devices and clocks. A node without clients only
/// reads the caller's clocks in return, so that it is ready for clients that fail over. A cluster without
/// clients sends nothing. Each member has one call under way at a time, so a slow one delays no other.
/// Notices are retried until the subscription expires.
class Exchange final : private services::notices::Hub::Cluster {
 public:
  /// In a larger cluster, heartbeats go to the members with the lowest ids.
  static constexpr std::size_t kMembersMax = 256;

  struct Parts {
    services::notices::Hub& hub;
    core::NodeId self;
    std::function<std::vector<core::NodeId>()> members;  ///< all, online or not
    std::function<core::Task<core::Result<kademlia::Contact>>(core::NodeId, core::Deadline)> find_contact;
    peers::Peers& peers;
    const core::Clock& clock;
    core::Timers& timers;
  };
  /// Before the node serves.
  Exchange(Parts parts, peers::Handlers& handlers);

  /// On any thread. Once.
  core::Task<void> stop() { return background_.stop(); }

 private:
  using ListedDevice = services::notices::ListedDevice;
  /// What is waiting to be sent to one member.
  struct Batch {
    bool heartbeat = false;
    bool call_back = false;
    std::set<std::string> documents;
    std::map<ListedDevice::Key, ListedDevice> devices;
  };
  struct Peer {
    Batch pending;
    bool due = false;
    bool sending = false;
    core::Instant subscribed_until = core::Instant::min();
  };

  core::Task<void> activate() override;
  core::WallTime session_time() const override { return session_clock_.now(); }
  void announce(const std::string& document) override;
  void announce(const ListedDevice& device) override;

  bool is_active() const { return parts_.clock.now() < active_until_; }
  bool wants_notices(const core::NodeId& id) const;
  core::Task<void> keep_subscribed();
  void send_heartbeats(bool first);
  void check_clock();
  void update_clock();
  /// Makes sure that the member's pending batch is sent.
  void flush(const core::NodeId& id);
  core::Task<void> deliver(core::NodeId id);
  core::Task<core::Result<void>> call(core::NodeId id, const Batch& batch);
  v1::NotifyReply answer(const core::NodeId& caller, const v1::NotifyRequest& request);

  const Parts parts_;
  SessionClock session_clock_;
  std::map<core::NodeId, Peer> peers_;
  core::Instant active_until_ = core::Instant::min();
  std::set<core::NodeId> awaited_;  ///< members that have not answered the first heartbeat
  core::Instant awaited_until_{};
  core::ChangeSignal answered_;
  core::Background background_;
  core::Background::Handle heartbeats_;
};

}  // namespace kadenza::distributed::notices
