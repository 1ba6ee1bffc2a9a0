// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>

#include "core/error.hpp"
#include "distributed/kademlia/endpoint.hpp"

namespace kadenza::distributed::connectivity {

/// A home router that forwards one local port, for TCP and UDP. Every function blocks for a few seconds at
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

/// The default gateway, by NAT-PMP (RFC 6886). Sends nothing until map().
std::unique_ptr<Gateway> nat_pmp_gateway(std::uint16_t port);
/// A UPnP Internet Gateway Device, which the first map() searches the LAN for.
std::unique_ptr<Gateway> upnp_gateway(std::uint16_t port);

}  // namespace kadenza::distributed::connectivity
