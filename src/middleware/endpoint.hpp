// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "net/endpoint.hpp"

namespace kadenza::middleware {

using net::Endpoint;
using net::parse_endpoint;

inline constexpr std::string_view kDefaultServer = "http://127.0.0.1:4747";
inline constexpr std::size_t kServersMax = 64;

/// One or more URLs separated by commas, each once, in the order given.
core::Result<std::vector<Endpoint>> parse_servers(std::string_view list);

}  // namespace kadenza::middleware
