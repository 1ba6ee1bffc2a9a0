// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <string>

#include <boost/asio/ip/address.hpp>

#include "core/private_address.hpp"

namespace kadenza::core {

/// Whether the name, or the address without brackets, means something only in a home network.
inline bool is_local_host(const std::string& host) {
  boost::system::error_code not_an_address;
  const auto address = boost::asio::ip::make_address(host, not_an_address);
  if (!not_an_address) return is_private_address(address);
  constexpr std::array kHomeSuffixes{".local", ".lan", ".home", ".home.arpa", ".internal", ".localhost"};
  return !host.contains('.') ||
         std::ranges::any_of(kHomeSuffixes, [&](const char* suffix) { return host.ends_with(suffix); });
}

}  // namespace kadenza::core
