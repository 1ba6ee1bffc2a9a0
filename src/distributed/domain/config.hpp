// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "core/error.hpp"
#include "distributed/domain/records.hpp"

/// Parses and validates the settings of the cluster's domain. The functions do no I/O.
namespace kadenza::distributed::domain {

/// Checks the parameters of `domain.set` (docs/reference/control-socket.md). A setting that they omit keeps
/// its value in `previous`, or gets its default. kInvalidArgument; no error repeats the token.
core::Result<Config> parse_config(const boost::json::object& params, const std::optional<Config>& previous);

/// Whether the provider supports subdomains and several addresses per name, as deSEC and Cloudflare do.
/// DuckDNS has one address.
inline bool has_record_sets(const Config& config) {
  return config.provider() != "duckdns";
}

/// "https://HOST:PORT", without the port if it is 443.
std::string https_url(std::string_view host, std::uint32_t port);

}  // namespace kadenza::distributed::domain
