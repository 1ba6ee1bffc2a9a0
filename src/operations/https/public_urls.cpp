// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/https/public_urls.hpp"

#include <algorithm>
#include <optional>

#include "core/loopback.hpp"
#include "distributed/identity/web_names.hpp"
#include "interface/serve_options.hpp"
#include "net/machine_addresses.hpp"
#include "operations/container.hpp"
#include "views/http_server.hpp"

namespace kadenza::operations {
namespace {

std::optional<std::string> configured_host(const interface::ServeOptions& options) {
  for (const std::string& text : options.https_names) {
    if (auto name = distributed::identity::web_name(text)) return std::move(*name);
  }
  // The certificate of --https is good for the machine's addresses, and for no other host that is not named.
  if (!options.https && options.network && options.network->advertise)
    return options.network->advertise->host;
  return std::nullopt;
}

std::string host_of_all_addresses(const interface::ServeOptions& options, bool v6) {
  if (auto host = configured_host(options)) return std::move(*host);
  if (has_only_container_addresses()) return "127.0.0.1";
  const auto addresses = net::machine_addresses(v6);
  const auto first = std::ranges::find(addresses, v6, &boost::asio::ip::address::is_v6);
  if (first != addresses.end()) return first->to_string();
  return v6 ? "::1" : "127.0.0.1";
}

}  // namespace

std::vector<std::string> public_urls(const interface::ServeOptions& options,
                                     const std::vector<views::BoundAddress>& bound) {
  if (options.public_url) return {options.public_url->url};
  std::vector<std::string> urls;
  std::vector<std::string> local_only;  // of an address family that the machine has on loopback alone
  bool reachable = false;
  for (views::BoundAddress address : bound) {
    if (core::is_unspecified(address.host)) {
      address.host = host_of_all_addresses(options, address.host.find(':') != std::string::npos);
      if (core::is_loopback(address.host)) {
        local_only.push_back(address.url());
      }
    }
    reachable |= !core::is_loopback(address.host);
    std::string url = address.url();
    if (std::ranges::find(urls, url) == urls.end()) urls.push_back(std::move(url));
  }
  if (reachable) {
    for (const std::string& url : local_only) std::erase(urls, url);
  }
  return urls;
}

core::Result<void> check_public_address(const interface::ServeOptions& options) {
  if (options.public_url || configured_host(options) || !has_only_container_addresses()) return {};
  return core::fail(
      core::Errc::kConflict,
      core::message("container_needs_public_url",
                    "This node knows only its container's address, so its links would not open. "
                    "Set KADENZA_PUBLIC_URL to the address that listeners use, such as "
                    "https://192.168.1.7:4747, and recreate the container."));
}

}  // namespace kadenza::operations
