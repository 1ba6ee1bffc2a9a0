// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

/// The keepalive and retry policy of each RPC method, looked up by its path.
namespace kadenza::distributed::peers {

/// For a long poll, how long its connection may be silent before it is pinged; none for a request whose
/// caller waits. The intervals are below the 30 s after which some routers drop an unused mapping.
constexpr std::optional<std::chrono::seconds> long_poll_keepalive(std::string_view path) {
  if (path == "/kadenza.v1.Catalogue/Changes") return std::chrono::seconds(20);
  if (path == "/kadenza.v1.Relay/Listen") return std::chrono::seconds(8);
  return std::nullopt;
}

/// Whether a request is sent again, on a new connection, when its connection breaks. These change nothing,
/// and playback waits for them.
constexpr bool is_resent(std::string_view path) {
  return path == "/kadenza.v1.Replicas/Read";
}

}  // namespace kadenza::distributed::peers
