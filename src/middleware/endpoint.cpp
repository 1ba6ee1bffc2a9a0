// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/endpoint.hpp"

#include <algorithm>
#include <utility>

#include "core/text.hpp"

namespace kadenza::middleware {

core::Result<std::vector<Endpoint>> parse_servers(std::string_view list) {
  std::vector<Endpoint> servers;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    const std::string_view item = core::trimmed(list.substr(begin, end - begin));
    begin = end + 1;
    if (item.empty()) continue;
    KADENZA_TRY(Endpoint endpoint, parse_endpoint(item));
    if (std::ranges::find(servers, endpoint) == servers.end()) servers.push_back(std::move(endpoint));
  }
  if (servers.empty())
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("server_address_missing", "No server address was specified."));
  if (servers.size() > kServersMax) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("too_many_servers", "At most {} servers can be specified.", kServersMax));
  }
  return servers;
}

}  // namespace kadenza::middleware
