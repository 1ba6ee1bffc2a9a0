// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/task.hpp"
#include "distributed/rpc/route.hpp"

namespace kadenza::distributed::rpc {

/// The header that a connection to the RPC port sends in place of a TLS handshake, to mark itself as one end
/// of a reversed or relayed link (docs/reference/wire.md).
struct Preamble {
  enum class Kind : std::uint8_t {
    kTicket = 'T',  ///< `value` is a one-time secret that was agreed on over TLS
    kJoin = 'J',    ///< `value` is the beginning of the fingerprint of an issuer's authority
    kIssuer = 'I',  ///< the same, from an issuer that dials a joiner
  };
  using Value = std::array<std::uint8_t, 16>;
  static constexpr std::uint8_t kFirstByte = 'K';

  Kind kind = Kind::kTicket;
  Value value{};
};

/// The byte with which a relay answers Preamble::Kind::kJoin.
enum class JoinRelayStatus : std::uint8_t { kConnected, kIssuerAbsent, kRateLimited };

/// Connects and sends the preamble. Errors are those of connect_to().
core::Task<core::Result<Socket>> connect_with(Preamble preamble, kademlia::Endpoint to, TimePoint deadline);
/// Reads exactly a preamble; none when something else arrives.
core::Task<std::optional<Preamble>> read_preamble(Socket& socket);

}  // namespace kadenza::distributed::rpc
