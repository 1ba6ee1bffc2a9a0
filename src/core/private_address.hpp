// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include <boost/asio/ip/address.hpp>

namespace kadenza::core {

/// Whether the address is loopback, link-local, RFC 1918, RFC 6598 (which VPNs use) or a unique local
/// address. An IPv4-mapped address is none of these: unmap it first.
inline bool is_private_address(const boost::asio::ip::address& address) {
  if (address.is_loopback()) return true;
  if (address.is_v6())
    return address.to_v6().is_link_local() || (address.to_v6().to_bytes()[0] & 0xFEU) == 0xFC;
  const auto within = [v4 = address.to_v4().to_uint()](std::uint32_t network, unsigned bits) {
    return (v4 ^ network) >> (32 - bits) == 0;
  };
  return within(0x0A000000, 8) || within(0xAC100000, 12) || within(0xC0A80000, 16) ||
         within(0xA9FE0000, 16) || within(0x64400000, 10);
}

}  // namespace kadenza::core
