// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "middleware/endpoint.hpp"
#include "middleware/retry.hpp"
#include "net/http_client.hpp"

namespace kadenza::middleware {

using net::HttpClient;
using net::Leash;
using net::RequestBody;
using net::Response;
using net::TextBody;
using net::Timeouts;

/// A request to a node. Its route decides whether it may be repeated, unless the caller overrides that.
struct Request : net::Request {
  bool has_own_login = false;  ///< the request carries credentials that are valid on every node

  Request(boost::beast::http::verb method, std::string_view target) : net::Request(method, target) {
    repeatable = is_repeatable(method, target);
  }
};

}  // namespace kadenza::middleware
