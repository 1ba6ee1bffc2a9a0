// SPDX-License-Identifier: AGPL-3.0-or-later
// The part of KademliaDriver that sends requests through its Tunnel where UDP fails.
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>

#include "core/await_on.hpp"
#include "distributed/kademlia/missing_member.hpp"
#include "distributed/rpc/kademlia_driver.hpp"

namespace kadenza::distributed::rpc {
namespace {

/// A router keeps the mapping of a UDP exchange open for at least this long.
constexpr std::chrono::seconds kUdpMappingTime{20};
constexpr std::chrono::seconds kTunnelledRequestTime{2};
constexpr std::size_t kUdpPathsMax = 4096;
/// 100::/64, the prefix whose packets are discarded (RFC 6666).
constexpr std::array<std::uint8_t, 8> kTunnelPrefix{1, 0, 0, 0, 0, 0, 0, 0};

std::span<const std::uint8_t> message_bytes(const std::string& text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

}  // namespace

bool is_tunnel_endpoint(const kademlia::Endpoint& endpoint) noexcept {
  return std::equal(kTunnelPrefix.begin(), kTunnelPrefix.end(), endpoint.address.begin());
}

kademlia::Endpoint KademliaDriver::endpoint_of(const core::NodeId& node) const {
  if (const kademlia::Entry* entry = node_.table().find(node)) return entry->contact.endpoint;
  if (const auto verified = tunnel_->known(node).verified) return *verified;
  kademlia::Endpoint endpoint{.port = 1};
  std::copy_n(node.bytes.begin(), 8, std::ranges::copy(kTunnelPrefix, endpoint.address.begin()).out);
  return endpoint;
}

KademliaDriver::UdpPath& KademliaDriver::udp_path(const core::NodeId& node) {
  if (udp_paths_.size() > kUdpPathsMax) udp_paths_.clear();
  return udp_paths_[node];
}

bool KademliaDriver::needs_tunnel(const kademlia::Contact& to) {
  if (tunnel_ == nullptr) return false;
  const UdpPath& path = udp_path(to.id);
  if (path.failed || is_tunnel_endpoint(to.endpoint)) return true;
  const bool mapping_open = path.replied && clock_.now() - *path.replied < kUdpMappingTime;
  return !mapping_open && tunnel_->known(to.id).behind_nat;
}

/// Beside UDP, never instead of it, so that UDP takes over again as soon as it works.
void KademliaDriver::tunnel_if_needed(const kademlia::Message& request, std::span<const std::uint8_t> plain) {
  const auto to = node_.addressee(request.transaction);
  if (tunnel_ == nullptr || !to || !tunnel_->known(to->id).supported) return;
  const bool needed = needs_tunnel(*to);
  const kademlia::Entry* entry = node_.table().find(to->id);
  const bool first = request.attempt == 0;
  const bool doubtful = entry != nullptr ? first && entry->failures > 0 : !first;
  if (needed ? !first : !doubtful) return;
  const core::Instant now = clock_.now();
  if (needed) node_.extend(request.transaction, now + kTunnelledRequestTime);
  const Tunnelled sent{*to, request.transaction, now, needed};
  auto done = [self = shared_from_this(), sent](core::Result<std::string> reply) {
    boost::asio::post(self->strand_,
                      [self, sent, reply = std::move(reply)] { self->tunnel_answered(sent, reply); });
  };
  tunnel_->send(*to, std::string(plain.begin(), plain.end()), std::move(done));
}

void KademliaDriver::tunnel_answered(const Tunnelled& sent, const core::Result<std::string>& bytes) {
  if (stopped_ || tunnel_ == nullptr) return;
  const core::Instant now = clock_.now();
  const bool open = node_.waits_for(sent.transaction, sent.to.endpoint);
  const auto reply = bytes ? codec_.decode(message_bytes(*bytes)) : std::nullopt;
  if (!reply || reply->is_request() || reply->sender.id != sent.to.id) {
    if (open && sent.needed) node_.unreachable(sent.to.endpoint, now, outbox_);
    return carry_out();
  }
  UdpPath& path = udp_path(sent.to.id);
  const bool failed_before = path.failed;
  path.failed = !path.replied || *path.replied < sent.at;
  const auto verified = tunnel_->known(sent.to.id).verified;
  // Only once UDP has failed twice: the first time its reply may merely have been the slower one.
  const bool moved = path.failed && failed_before && verified && verified != sent.to.endpoint;
  const bool late = !open && path.failed && !failed_before;
  if (open) node_.receive(sent.to.endpoint, *reply, now, outbox_);
  if (moved || late) node_.introduce({sent.to.id, moved ? *verified : sent.to.endpoint}, now, outbox_);
  carry_out();
}

core::Task<core::Result<std::string>> KademliaDriver::answer(std::string request) {
  co_return co_await core::await_on(
      strand_,
      [self = shared_from_this(), request = std::move(request)]() -> core::Task<core::Result<std::string>> {
        co_return self->answer_on_strand(request);
      });
}

core::Result<std::string> KademliaDriver::answer_on_strand(const std::string& request) {
  if (stopped_ || tunnel_ == nullptr) return core::fail(core::Errc::kUnavailable, "this node is not running");
  const auto message = codec_.decode(message_bytes(request));
  if (!message || !message->is_request())
    return core::fail(core::Errc::kInvalidArgument, "the message is not a Kademlia request");
  node_.receive(endpoint_of(message->sender.id), *message, clock_.now(), outbox_);
  core::Result<std::string> result = core::fail(core::Errc::kTooManyRequests, "too many Kademlia requests");
  const auto reply = std::ranges::find_if(
      outbox_.sends, [](const kademlia::Send& send) { return !send.message.is_request(); });
  if (reply != outbox_.sends.end()) {
    std::array<std::uint8_t, kademlia::kMessageBytesMax> plain{};
    const std::size_t size = codec_.encode(reply->message, plain);
    result = std::string(plain.data(), plain.data() + size);
    outbox_.sends.erase(reply);
  }
  carry_out();
  return result;
}

core::Task<void> KademliaDriver::set_tunnel(Tunnel* tunnel) {
  co_await core::await_on(strand_, [self = shared_from_this(), tunnel]() -> core::Task<void> {
    self->tunnel_ = tunnel;
    co_return;
  });
}

void KademliaDriver::meet(const std::vector<core::NodeId>& nodes) {
  if (stopped_ || tunnel_ == nullptr) return;
  for (const core::NodeId& node : nodes) node_.introduce({node, endpoint_of(node)}, clock_.now(), outbox_);
  carry_out();
}

void KademliaDriver::meet_if_isolated(std::vector<core::NodeId> members) {
  boost::asio::post(strand_, [self = shared_from_this(), members = std::move(members)] {
    const auto& node = self->node_;
    if (!node.joined() || node.link_suspected() || node.table().size() == node.table().excluded())
      self->meet(members);
  });
}

void KademliaDriver::meet_missing(std::vector<core::NodeId> members, std::size_t turn) {
  boost::asio::post(strand_, [self = shared_from_this(), members = std::move(members), turn] {
    if (const auto missing =
            kademlia::missing_member(self->node_.table(), self->options_.config, members, turn))
      self->meet({*missing});
  });
}

void KademliaDriver::link_restored(const core::NodeId& member) {
  boost::asio::post(strand_, [self = shared_from_this(), member] {
    std::vector<core::NodeId> nodes{member};
    for (const kademlia::Bucket& bucket : self->node_.table().buckets()) {
      for (const kademlia::Entry& entry : bucket.live) {
        if (entry.failures > 0 && entry.contact.id != member) nodes.push_back(entry.contact.id);
      }
    }
    // Others may have excluded this node meanwhile, and would ask again only after a minute. A request from
    // it makes them check at once.
    if (!self->stopped_) {
      (void)self->node_.start(self->id(), kademlia::LookupGoal::nearest(kademlia::kLookupNodesMax),
                              self->clock_.now(), self->outbox_);
    }
    self->meet(nodes);
  });
}

}  // namespace kadenza::distributed::rpc
