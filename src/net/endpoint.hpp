// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/error.hpp"

namespace kadenza::net {

inline constexpr std::uint16_t kDefaultPort = 4747;
inline constexpr std::uint16_t kHttpPort = 80;

/// Where one node answers HTTP.
struct Endpoint {
  bool tls = false;
  std::string host;  ///< a name, or an address without brackets
  std::uint16_t port = kDefaultPort;
  std::string prefix;      ///< of every path, for a node behind a reverse proxy: "" or "/music"
  bool ipv4_only = false;  ///< ignore the IPv6 addresses of a name

  std::string url() const;
  /// The Host header's value; `host` in brackets when it is an IPv6 address.
  std::string authority() const;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

/// "http://HOST[:PORT][/PREFIX]" or https; without a port `http_port` for http and 443 for https.
core::Result<Endpoint> parse_endpoint(std::string_view url, std::uint16_t http_port = kDefaultPort);

}  // namespace kadenza::net
