// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>

/// Reads a socket's TCP statistics from the kernel, which show whether a slow connection still makes
/// progress.
namespace kadenza::distributed::rpc {

/// What the kernel knows of a connection's sending side.
struct TcpState {
  std::uint64_t acknowledged = 0;          ///< bytes, since the connection was opened
  std::uint64_t queued = 0;                ///< bytes written and not yet acknowledged
  std::chrono::microseconds round_trip{};  ///< smoothed, plus four times its variation
};

/// Zeros when the socket cannot be queried. Thread-safe.
TcpState tcp_state(int socket) noexcept;

}  // namespace kadenza::distributed::rpc
