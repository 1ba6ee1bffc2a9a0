// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/link_scope.hpp"

#include <algorithm>
#include <array>
#include <string>

#include <boost/asio/ip/address.hpp>
#include <boost/url/parse.hpp>

#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

bool is_private_address(const boost::asio::ip::address& address) {
  if (address.is_loopback()) return true;
  if (address.is_v6())
    return address.to_v6().is_link_local() || (address.to_v6().to_bytes()[0] & 0xfe) == 0xfc;
  const auto bytes = address.to_v4().to_bytes();
  return bytes[0] == 10 || (bytes[0] == 172 && (bytes[1] & 0xf0) == 16) ||
         (bytes[0] == 192 && bytes[1] == 168) || (bytes[0] == 169 && bytes[1] == 254) ||
         (bytes[0] == 100 && (bytes[1] & 0xc0) == 64);
}

}  // namespace

bool is_local_link(std::string_view url) {
  const auto parsed = boost::urls::parse_uri(url);
  if (!parsed) return false;
  const std::string host = parsed->host_address();
  boost::system::error_code not_an_address;
  const auto address = boost::asio::ip::make_address(host, not_an_address);
  if (!not_an_address) return is_private_address(address);
  constexpr std::array kHomeSuffixes{".local", ".lan", ".home", ".home.arpa", ".internal", ".localhost"};
  return !host.contains('.') ||
         std::ranges::any_of(kHomeSuffixes, [&](const char* suffix) { return host.ends_with(suffix); });
}

void warn_if_local(Console& console, std::string_view url) {
  if (!is_local_link(url)) return;
  console.err
      << tr("This link does not work outside this network. For one that does, see “kadenza cluster domain”.")
      << '\n';
}

}  // namespace kadenza::interface
