// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include <boost/asio/ip/address.hpp>

namespace kadenza::core {

/// An IP network, or one address. A plain value.
struct AddressRange {
  boost::asio::ip::address network;  ///< never IPv4-mapped
  unsigned prefix_bits = 0;
};

/// "172.18.0.5", "172.16.0.0/12" or "fd00::/8". Nothing for other text, and for a prefix of length 0.
std::optional<AddressRange> parse_address_range(std::string_view text);

/// An IPv4-mapped address counts as its IPv4 address.
bool is_within(const boost::asio::ip::address& address, std::span<const AddressRange> ranges);

}  // namespace kadenza::core
