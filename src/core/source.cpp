// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/source.hpp"

#include <algorithm>

namespace kadenza::core {

namespace ip = boost::asio::ip;

ip::address unmapped(const ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return ip::make_address_v4(ip::v4_mapped, address.to_v6());
}

ip::address source_of(const ip::address& address) {
  auto plain = unmapped(address);
  if (!plain.is_v6()) return plain;
  auto bytes = plain.to_v6().to_bytes();
  std::fill(bytes.begin() + 8, bytes.end(), 0);
  return ip::address_v6(bytes);
}

}  // namespace kadenza::core
