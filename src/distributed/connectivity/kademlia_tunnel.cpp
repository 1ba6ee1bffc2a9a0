// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/kademlia_tunnel.hpp"

#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>

namespace kadenza::distributed::connectivity {
namespace {

/// Longer than Kademlia waits: a late reply still shows that the tunnel works.
constexpr std::chrono::seconds kTunnelTimeout{8};

}  // namespace

void KademliaTunnel::serve(peers::Handlers& handlers) {
  handlers.add<v1::KademliaRequest>([this](peers::Caller caller, v1::KademliaRequest request) {
    return answer(caller.deadline, std::move(request));
  });
}

KademliaTunnel::Known KademliaTunnel::known(const core::NodeId& node) const {
  const auto record = parts_.book.find(node);
  if (!record) return {};
  return {.supported = true, .behind_nat = record->unreachable(), .verified = record->verified};
}

void KademliaTunnel::send(const kademlia::Contact& to, std::string request, Done done) {
  auto sending = [this, to, request = std::move(request), done = std::move(done)]() -> core::Task<void> {
    auto reply = co_await deliver(to, request);
    done(std::move(reply));
  };
  boost::asio::post(parts_.tasks.strand(), [this, sending = std::move(sending)]() mutable {
    parts_.tasks.spawn(std::move(sending));
  });
}

core::Task<core::Result<std::string>> KademliaTunnel::deliver(kademlia::Contact to, std::string message) {
  v1::KademliaRequest request;
  request.set_message(std::move(message));
  const AddressRecord record = parts_.book.find(to.id).value_or(AddressRecord{});
  const rpc::PeerStatus status = parts_.peers.status(to.id);
  const bool direct = !record.unreachable() || parts_.relay.has_client(to.id) ||
                      (status.link && status.link->kind == rpc::Link::Kind::kDialled);
  if (!direct) {
    request.set_target(to_field(to.id));
    for (const core::NodeId& relay : parts_.dialer.relays_of(to.id, record)) {
      const kademlia::Contact via{.id = relay, .endpoint = {}};
      const auto reply =
          co_await peers::call(parts_.peers, via, request, parts_.clock.now() + kTunnelTimeout);
      if (reply) co_return reply->message();
    }
    request.clear_target();
  }
  const auto reply = co_await peers::call(parts_.peers, to, request, parts_.clock.now() + kTunnelTimeout);
  if (!reply) co_return std::unexpected(reply.error());
  co_return reply->message();
}

core::Task<core::Result<v1::KademliaReply>> KademliaTunnel::answer(core::Deadline deadline,
                                                                   v1::KademliaRequest request) {
  if (request.message().size() > kademlia::kMessageBytesMax)
    co_return core::fail(core::Errc::kTooLarge, "the message is longer than a datagram");
  if (!request.target().empty()) {
    const auto target = node_from(request.target());
    if (!target || !parts_.relay.has_client(*target))
      co_return core::fail(core::Errc::kUnavailable, "the node is not connected to its relay");
    request.clear_target();
    const kademlia::Contact contact{.id = *target, .endpoint = {}};
    co_return co_await peers::call(parts_.peers, contact, std::move(request), deadline);
  }
  auto answered = co_await parts_.kademlia.answer(request.message());
  if (!answered) co_return std::unexpected(std::move(answered).error());
  v1::KademliaReply reply;
  reply.set_message(std::move(*answered));
  co_return reply;
}

}  // namespace kadenza::distributed::connectivity
