// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/peer_connections.hpp"

#include <mutex>
#include <unordered_map>

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/await_tuple.hpp"
#include "core/message_ids.hpp"
#include "distributed/rpc/peer.hpp"
#include "node.pb.h"

namespace kadenza::distributed::rpc {

namespace asio = boost::asio;
using core::Errc;

namespace {

/// Nodes that nobody calls any more are forgotten from here on.
constexpr std::size_t kPeersKept = 4096;
constexpr auto kDrainPoll = std::chrono::milliseconds(5);

template <class Handler>
class CompletionOf final : public Completion {
 public:
  explicit CompletionOf(Handler handler) : handler_(std::move(handler)) {}

  void operator()(peers::Answer reply) override {
    const auto executor = asio::get_associated_executor(handler_);
    auto resume = [handler = std::move(handler_), reply = std::move(reply)]() mutable {
      std::move(handler)(std::move(reply));
    };
    asio::post(executor, std::move(resume));
  }

 private:
  Handler handler_;
};

/// Begins a call on its peer's strand; Asio's cancellation withdraws it.
constexpr auto kBegin = [](auto handler, std::shared_ptr<Peer> peer, std::shared_ptr<PeerCall> call) {
  auto slot = asio::get_associated_cancellation_slot(handler);
  if (slot.is_connected()) {
    slot.assign([peer = std::weak_ptr(peer), call = std::weak_ptr(call)](asio::cancellation_type) {
      const auto to = peer.lock();
      if (to == nullptr) return;
      asio::post(to->strand(), [to, call] {
        if (const auto cancelled = call.lock()) to->cancel(cancelled);
      });
    });
  }
  call->completion = std::make_unique<CompletionOf<decltype(handler)>>(std::move(handler));
  asio::dispatch(peer->strand(), [peer, call] { peer->call(call); });
};

}  // namespace

struct PeerConnections::State {
  std::shared_ptr<Peer> peer(const core::NodeId& id);
  std::shared_ptr<Peer> find(const core::NodeId& id) const;
  std::vector<std::shared_ptr<Peer>> all() const;

  std::shared_ptr<Peer::Shared> shared;
  mutable std::mutex mutex;  ///< guards peers
  std::unordered_map<core::NodeId, std::shared_ptr<Peer>> peers;
};

std::shared_ptr<Peer> PeerConnections::State::peer(const core::NodeId& id) {
  const std::lock_guard lock(mutex);
  auto& peer = peers[id];
  if (peer == nullptr) {
    peer = std::make_shared<Peer>(id, shared);
    const auto added = peer;
    if (peers.size() > kPeersKept)
      std::erase_if(peers, [](const auto& entry) { return entry.second.use_count() == 1; });
    return added;
  }
  return peer;
}

std::shared_ptr<Peer> PeerConnections::State::find(const core::NodeId& id) const {
  const std::lock_guard lock(mutex);
  const auto found = peers.find(id);
  return found == peers.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<Peer>> PeerConnections::State::all() const {
  std::vector<std::shared_ptr<Peer>> list;
  const std::lock_guard lock(mutex);
  for (const auto& [id, peer] : peers) list.push_back(peer);
  return list;
}

PeerConnections::PeerConnections(asio::any_io_executor executor, const core::Clock& clock,
                                 std::shared_ptr<tls::TlsIdentity> identity, PeerTimes times)
    : state_(std::make_shared<State>()) {
  state_->shared = std::make_shared<Peer::Shared>(std::move(executor), clock, std::move(identity), times);
}

PeerConnections::~PeerConnections() = default;

core::Task<peers::Answer> PeerConnections::call(kademlia::Contact to, std::string_view path,
                                                std::string request, core::Deadline deadline) {
  if (request.size() > peers::kMessageBytesMax)
    co_return core::fail(Errc::kTooLarge, "the request exceeds the maximum message size");
  auto peer = state_->peer(to.id);
  auto call = std::make_shared<PeerCall>();
  call->endpoint = to.endpoint;
  call->path = path;
  call->request = std::move(request);
  call->deadline = deadline;
  auto reply = co_await asio::async_initiate<const asio::use_awaitable_t<>, void(peers::Answer)>(
      kBegin, asio::use_awaitable, peer, call);
  if (call->needs_version) {
    if (auto described = co_await this->call(to, kDescribePath, {}, deadline); !described)
      co_return described;
    co_return co_await this->call(to, path, std::move(call->request), deadline);
  }
  if (reply && call->path == kDescribePath) {
    v1::DescribeReply description;
    if (!description.ParseFromString(*reply)) co_return core::fail(Errc::kUnavailable, "malformed response");
    auto& versions = state_->shared->identity->versions();
    if (versions.admission(to.id) == Admission::kUnknown || !description.version().empty())
      versions.note(to.id, description.version());
    // Callers take any reply for a sign that the node is online.
    if (versions.admission(to.id) == Admission::kRefused)
      co_return core::fail(Errc::kUnavailable,
                           core::message(core::message_ids::kPeerOutdated,
                                         "its release of Kadenza is too old for this cluster"));
  }
  co_return reply;
}

void PeerConnections::set_routes(Routes routes, RoutesVersion version) {
  state_->shared->routes = std::move(routes);
  state_->shared->routes_version = std::move(version);
}

void PeerConnections::reset_back_off(const core::NodeId& node) {
  if (const auto peer = state_->find(node))
    asio::dispatch(peer->strand(), [peer] { peer->reset_back_off(); });
}

PeerStatus PeerConnections::status(const core::NodeId& node) const {
  const auto peer = state_->find(node);
  return peer ? peer->status() : PeerStatus{};
}

void PeerConnections::drop(const core::NodeId& node) {
  const auto peer = state_->find(node);
  if (peer == nullptr) return;
  asio::dispatch(peer->strand(), [peer] {
    peer->close({Errc::kUnavailable, std::string(tls::describe(Refusal::kRemoved))});
  });
}

PeerConnectionsSnapshot PeerConnections::snapshot() const {
  const auto& shared = *state_->shared;
  return {.connections = shared.connections,
          .calls = shared.calls,
          .connected = shared.connected,
          .unreachable = shared.unreachable,
          .broken = shared.broken,
          .refusals = shared.refusals.snapshot()};
}

core::Task<void> PeerConnections::stop() {
  const auto state = state_;
  state->shared->stopping = true;
  for (const auto& peer : state->all())
    asio::dispatch(peer->strand(), [peer] {
      peer->close({Errc::kUnavailable, "this node is shutting down"});
    });
  asio::steady_timer timer(co_await asio::this_coro::executor);
  while (state->shared->sockets > 0) {
    timer.expires_after(kDrainPoll);
    co_await timer.async_wait(core::kAwaitTuple);
  }
}

}  // namespace kadenza::distributed::rpc
