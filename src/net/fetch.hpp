// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <boost/beast/http/fields.hpp>
#include <boost/beast/http/verb.hpp>

#include "core/error.hpp"
#include "core/task.hpp"
#include "net/http_client.hpp"

/// Calls to outside services whose request and reply fit in memory: DNS providers, certificate authorities,
/// scrobbling services and other music servers.
namespace kadenza::net {

/// Empty header fields are not sent.
struct Call {
  boost::beast::http::verb method = boost::beast::http::verb::get;
  std::string target = {};  ///< appended to the endpoint's prefix
  std::string user_agent = {};
  std::string authorization = {};
  std::string content_type = {};  ///< sent only with a body
  std::string body = {};
  bool repeatable = false;  ///< may use an idle connection, and is sent again if that has closed
  bool keep_alive = true;
  std::size_t reply_bytes_max = 1 << 20;
};

struct Reply {
  unsigned status = 0;
  boost::beast::http::fields headers;
  core::Result<std::string> body;  ///< kTooLarge, or kUnavailable if it was cut short

  /// Empty if the field is missing. Ignores case.
  std::string header(std::string_view name) const { return std::string(headers[name]); }
};

/// Any status is a reply, and redirects are not followed. kUnavailable if the server does not answer within
/// the client's timeouts. On the client's thread or strand.
core::Task<core::Result<Reply>> fetch(HttpClient& client, Endpoint endpoint, Call call);

}  // namespace kadenza::net
