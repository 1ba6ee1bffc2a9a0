// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/ids.hpp"
#include "distributed/rpc/route.hpp"

/// The two ends of a reverse join, in which the issuer opens the TCP connection (docs/reference/wire.md).
/// Neither authenticates anybody: the joiner then starts TLS as the client. `authority` is the fingerprint of
/// the issuer's. Sockets are on the calling coroutine's executor, which must be a strand.
namespace kadenza::distributed::rpc {

/// kUnavailable unless a joiner waits for this issuer at `to`.
core::Task<core::Result<Socket>> dial_joiner(kademlia::Endpoint to, core::Digest authority,
                                             TimePoint deadline);

/// Listens until that issuer connects, and closes all other connections. kUnavailable at the deadline;
/// kConflict if it cannot listen.
core::Task<core::Result<Socket>> accept_issuer(Socket::endpoint_type local, core::Digest authority,
                                               TimePoint deadline);

/// A route that gives this connection to its first user, and fails afterwards.
Route route_over(Socket socket);

}  // namespace kadenza::distributed::rpc
