// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/join_call.hpp"

#include <algorithm>
#include <optional>

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "core/await_tuple.hpp"
#include "distributed/rpc/client_connection.hpp"
#include "distributed/rpc/preamble.hpp"

namespace kadenza::distributed::rpc {

namespace asio = boost::asio;
using core::Errc;
using core::fail;

namespace {

/// What a person who starts a node waits for without seeing anything happen.
constexpr auto kPatienceMax = std::chrono::minutes(1);

struct Joining {
  asio::any_io_executor strand;
  Route route;
  tls::PeerCheck check;
  std::string path;
  std::string request;
  core::Duration patience;
  core::Duration reply_timeout;
};

/// It answered, and proved that it is not who was wanted.
bool somebody_else(const ClientConnection& connection) {
  const auto refusal = connection.refusal();
  return refusal == Refusal::kUnknownAuthority || refusal == Refusal::kWrongId ||
         refusal == Refusal::kExpired;
}

core::Task<core::Result<OpenLink>> open_relayed(kademlia::Endpoint relay, core::Digest authority,
                                                TimePoint deadline) {
  Preamble preamble{.kind = Preamble::Kind::kJoin};
  std::copy_n(authority.bytes.begin(), preamble.value.size(), preamble.value.begin());
  auto socket = co_await connect_with(preamble, relay, deadline);
  if (!socket) co_return std::unexpected(std::move(socket).error());
  const SocketDeadline limit(*socket, deadline);
  auto status = JoinRelayStatus::kIssuerAbsent;
  const auto buffer = asio::buffer(&status, sizeof status);
  const auto [error, size] = co_await asio::async_read(*socket, buffer, core::kAwaitTuple);
  if (error)
    co_return fail(Errc::kUnavailable, core::message("relay_not_responding", "the relay did not respond"));
  if (status == JoinRelayStatus::kRateLimited)
    co_return fail(Errc::kUnavailable,
                   core::message("relay_join_rate_limited",
                                 "too many attempts to join through this relay; try again in a minute"));
  if (status != JoinRelayStatus::kConnected)
    co_return fail(
        Errc::kUnavailable,
        core::message("issuer_not_on_relay", "the relay responds, but the issuer is not connected to it"));
  OpenLink opened{std::move(*socket), {.kind = Link::Kind::kRelayed}};
  co_return opened;
}

core::Task<core::Result<std::string>> run(Joining joining) {
  const auto deadline = std::chrono::steady_clock::now() + joining.patience;
  auto link = co_await joining.route.open(deadline);
  if (!link) co_return std::unexpected(std::move(link).error());
  const auto connection =
      std::make_shared<ClientConnection>(std::move(*link), std::move(joining.check), PeerTimes{},
                                         [](const ClientConnection*, const core::Error&) {});
  auto opening = connection->open(deadline);
  const auto opened = co_await std::move(opening);
  if (!opened)
    co_return fail(somebody_else(*connection) ? Errc::kForbidden : Errc::kUnavailable, opened.error().detail);
  const auto timeout = std::max<core::Duration>(joining.patience, joining.reply_timeout);
  asio::steady_timer waiting(joining.strand,
                             std::max(deadline, std::chrono::steady_clock::now() + joining.reply_timeout));
  const auto reply = std::make_shared<std::optional<core::Result<std::string>>>();
  auto answered = [reply, &waiting](core::Result<std::string> result) {
    *reply = std::move(result);
    waiting.cancel();
  };
  const auto stream =
      connection->start(joining.path, std::move(joining.request), timeout, std::move(answered));
  if (!*reply) co_await waiting.async_wait(core::kAwaitTuple);
  connection->cancel(stream);
  connection->close({Errc::kUnavailable, "the request has finished"});
  if (*reply) co_return std::move(**reply);
  co_return fail(Errc::kDeadlineExceeded,
                 core::message("join_request_timeout", "the request to the other node timed out"));
}

}  // namespace

core::Task<core::Result<std::string>> join_by(Route route, asio::any_io_executor executor,
                                              const core::Clock& clock, core::Digest authority,
                                              std::string_view path, std::string request,
                                              core::Deadline deadline, core::Duration reply_timeout) {
  Joining joining;
  joining.strand = asio::make_strand(executor);
  joining.route = std::move(route);
  KADENZA_CO_TRY(joining.check.contexts, tls::make_join_contexts());
  joining.check.authority = authority;
  joining.path = path;
  joining.request = std::move(request);
  joining.patience = std::min<core::Duration>(deadline - clock.now(), kPatienceMax);
  joining.reply_timeout = reply_timeout;
  auto strand = joining.strand;
  co_return co_await core::await_on(
      strand, [joining = std::move(joining)]() mutable { return run(std::move(joining)); });
}

core::Task<core::Result<std::string>> join_call(asio::any_io_executor executor, const core::Clock& clock,
                                                kademlia::Endpoint to, core::Digest authority,
                                                std::string_view path, std::string request,
                                                core::Deadline deadline, core::Duration reply_timeout) {
  return join_by(direct_route(to), std::move(executor), clock, authority, path, std::move(request), deadline,
                 reply_timeout);
}

core::Task<core::Result<std::string>> relayed_join_call(asio::any_io_executor executor,
                                                        const core::Clock& clock, kademlia::Endpoint relay,
                                                        core::Digest authority, std::string_view path,
                                                        std::string request, core::Deadline deadline,
                                                        core::Duration reply_timeout) {
  Route route{.open = [=](TimePoint by) { return open_relayed(relay, authority, by); }};
  return join_by(std::move(route), std::move(executor), clock, authority, path, std::move(request), deadline,
                 reply_timeout);
}

}  // namespace kadenza::distributed::rpc
