// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/beast/http/message.hpp>

#include "views/response.hpp"

namespace kadenza::views {

/// The response to plain HTTP from a `peer` that may not use it. If the port also serves TLS, a browser is
/// redirected there, unless it came through a reverse proxy, which would forward it as plain HTTP again.
/// Pure.
Response refuse_plain_http(const http::request_header<>& head, const boost::asio::ip::address& peer,
                           bool port_has_tls);

}  // namespace kadenza::views
