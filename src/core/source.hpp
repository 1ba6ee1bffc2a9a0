// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/asio/ip/address.hpp>

namespace kadenza::core {

/// The IPv4 address of an IPv4-mapped one; any other address unchanged.
boost::asio::ip::address unmapped(const boost::asio::ip::address& address);

/// Whom connections count as coming from: an IPv4 address, however it was reached, or an IPv6 network of 64
/// bits, which is the least that one household or machine has to itself.
boost::asio::ip::address source_of(const boost::asio::ip::address& address);

}  // namespace kadenza::core
