// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/kademlia/endpoint.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/rpc/route.hpp"

namespace kadenza::distributed::rpc {

/// One call of a node that lets others join (RpcServer::set_joining), by one that has no certificate yet,
/// over a connection of its own. The other side has to be a node that the authority with this fingerprint
/// certified. `executor` is an io_context's; `clock` is the machine's own and outlives the call. Errors: what
/// the other node answered; kDeadlineExceeded; kForbidden (it is not of that cluster); kUnavailable (nobody
/// answers there, or nobody can join there). A node that has proved who it is by the deadline gets at least
/// `reply_timeout` to answer.
core::Task<core::Result<std::string>> join_call(boost::asio::any_io_executor executor,
                                                const core::Clock& clock, kademlia::Endpoint to,
                                                core::Digest authority, std::string_view path,
                                                std::string request, core::Deadline deadline,
                                                core::Duration reply_timeout = {});

/// The same through the relay at `relay`, to the issuer that has this authority.
core::Task<core::Result<std::string>> relayed_join_call(boost::asio::any_io_executor executor,
                                                        const core::Clock& clock, kademlia::Endpoint relay,
                                                        core::Digest authority, std::string_view path,
                                                        std::string request, core::Deadline deadline,
                                                        core::Duration reply_timeout = {});

/// The same over any route.
core::Task<core::Result<std::string>> join_by(Route route, boost::asio::any_io_executor executor,
                                              const core::Clock& clock, core::Digest authority,
                                              std::string_view path, std::string request,
                                              core::Deadline deadline, core::Duration reply_timeout = {});

/// The typed form.
template <class Request>
core::Task<core::Result<typename peers::MethodOf<Request>::Reply>> join_call(
    boost::asio::any_io_executor executor, const core::Clock& clock, kademlia::Endpoint to,
    core::Digest authority, Request request, core::Deadline deadline) {
  auto encoded = request.SerializeAsString();
  auto calling = join_call(executor, clock, to, authority, peers::MethodOf<Request>::kPath,
                           std::move(encoded), deadline);
  auto answer = co_await std::move(calling);
  if (!answer) co_return std::unexpected(std::move(answer).error());
  typename peers::MethodOf<Request>::Reply reply;
  if (!reply.ParseFromString(*answer))
    co_return core::fail(core::Errc::kUnavailable, "the other node sent a malformed response");
  co_return reply;
}

}  // namespace kadenza::distributed::rpc
