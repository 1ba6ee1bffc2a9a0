// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "core/error.hpp"
#include "core/task.hpp"
#include "middleware/client.hpp"

/// Requests for personal data, and reading their answers.
namespace kadenza::interface {

/// The body of a GET. Errors carry the server's message.
core::Task<core::Result<std::string>> fetch_text(middleware::Client& client, std::string target);
/// `timeout` is for the answer to begin; 0: the client's.
core::Task<core::Result<boost::json::value>> post_body(
    middleware::Client& client, std::string target, middleware::RequestBody& body,
    std::chrono::milliseconds timeout = std::chrono::milliseconds(0));
core::Result<boost::json::value> parse_response_json(std::string_view text);

}  // namespace kadenza::interface
