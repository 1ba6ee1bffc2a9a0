// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "distributed/kademlia/endpoint.hpp"

namespace kadenza::distributed::connectivity {

/// A home router that forwards one local port. Every function blocks for a few seconds at
/// most. One thread at a time.
class Gateway {
 public:
  virtual ~Gateway() = default;

  virtual std::string_view protocol() const = 0;
  /// Creates or renews the mapping, and returns its external address. kUnavailable says why not.
  virtual core::Result<kademlia::Endpoint> map(std::chrono::seconds lease) = 0;
  /// Removes what map() created.
  virtual void unmap() = 0;
};

enum class Protocols : std::uint8_t { kTcp, kTcpAndUdp };

/// The default gateway by NAT-PMP (RFC 6886), then a UPnP Internet Gateway Device, which its first map()
/// searches the LAN for. Nothing is sent until map(). The router may assign another external port.
std::vector<std::unique_ptr<Gateway>> home_gateways(std::uint16_t port, std::uint16_t external_port,
                                                    Protocols protocols);

}  // namespace kadenza::distributed::connectivity
