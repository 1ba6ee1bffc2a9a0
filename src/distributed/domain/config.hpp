// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "core/error.hpp"
#include "distributed/domain/records.hpp"

namespace kadenza::distributed::domain {

/// Checks the parameters of `domain.set` (docs/reference/control-socket.md). A setting that they omit keeps
/// its value in `previous`, or gets its default. kInvalidArgument; no error repeats the token.
core::Result<Config> parse_config(const boost::json::object& params, const std::optional<Config>& previous);

/// deSEC and Cloudflare have several addresses for a name, and names below it. DuckDNS has one address.
inline bool has_record_sets(const Config& config) {
  return config.provider() != "duckdns";
}

/// "https://HOST:PORT", without the port if it is 443.
std::string https_url(std::string_view host, std::uint32_t port);

}  // namespace kadenza::distributed::domain
