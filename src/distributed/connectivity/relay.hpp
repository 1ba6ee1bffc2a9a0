// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/background.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "distributed/connectivity/bandwidth_limiter.hpp"
#include "distributed/connectivity/methods.hpp"
#include "distributed/connectivity/rendezvous.hpp"
#include "distributed/peers/handlers.hpp"

namespace kadenza::distributed::connectivity {

/// Relays connections between nodes that cannot connect directly. Members that accept no connections keep a
/// long poll open here; on request one of them connects here, and its socket is joined to the caller's. The
/// relay sees TLS records only, and connects only to the verified address of a member. Call it on the strand
/// of `tasks` unless noted; all parts outlive it.
class Relay {
 public:
  struct Parts {
    core::Background& tasks;
    Rendezvous& rendezvous;
    std::uint64_t bytes_per_second = 0;  ///< of all circuits together
    std::function<bool(const core::NodeId&)> is_member;
    /// Finds an issuer by a prefix of its certificate authority's fingerprint.
    std::function<std::optional<core::NodeId>(const rpc::Preamble::Value&)> issuer;
    /// Where a reachable member was dialled back.
    std::function<std::optional<kademlia::Endpoint>(const core::NodeId&)> address;
  };
  explicit Relay(Parts parts) : parts_(std::move(parts)) {}

  /// Registers the Listen and Open RPCs. Call it before the server starts.
  void serve(peers::Handlers& handlers);
  /// Ends the long polls and refuses new ones.
  void close();

  /// Asks a client of this relay to connect here and returns that connection, or kUnavailable.
  core::Task<core::Result<rpc::Socket>> summon(core::NodeId client, bool for_joiner, rpc::TimePoint deadline);
  /// Relays the connection of a node that is not a member yet to the issuer at which it wants to enrol.
  void admit_joiner(const rpc::Preamble::Value& authority, rpc::Socket socket);

  // Any thread:
  bool has_client(const core::NodeId& node) const;
  std::size_t circuits() const noexcept { return circuits_; }
  std::uint64_t bytes() const noexcept { return bytes_; }

 private:
  struct Offer {
    v1::RelayOffer message;
    rpc::TimePoint expires;
    bool sent = false;
  };
  struct Client {
    std::deque<Offer> offers;
    std::weak_ptr<boost::asio::steady_timer> poll;
    std::size_t circuits = 0;  ///< that lead to it
  };
  struct Circuit;

  core::Task<core::Result<v1::RelayListenReply>> listen(core::NodeId caller, bool first);
  core::Task<core::Result<v1::RelayOpenReply>> open(core::NodeId caller, v1::RelayOpenRequest request);
  core::Result<void> offer(const core::NodeId& client, v1::RelayOffer message);
  void present_until(const core::NodeId& client, rpc::TimePoint time);
  bool may_join(const boost::asio::ip::address& source);
  core::Task<void> connect_joiner(std::optional<core::NodeId> issuer, rpc::Socket socket);
  void start(const std::shared_ptr<Circuit>& circuit);
  core::Task<void> forward(std::shared_ptr<Circuit> circuit, rpc::Socket& from, rpc::Socket& to);
  core::Task<void> supervise(std::shared_ptr<Circuit> circuit);
  core::Task<void> throttle(std::size_t bytes);

  const Parts parts_;
  std::unordered_map<core::NodeId, Client> clients_;
  std::deque<std::pair<boost::asio::ip::address, rpc::TimePoint>> joins_;  ///< of the last minute
  BandwidthLimiter bandwidth_limiter_{parts_.bytes_per_second};
  bool closed_ = false;
  std::atomic<std::size_t> circuits_ = 0;
  std::atomic<std::uint64_t> bytes_ = 0;
  mutable std::mutex mutex_;  ///< guards present_
  std::unordered_map<core::NodeId, rpc::TimePoint> present_;
};

}  // namespace kadenza::distributed::connectivity
