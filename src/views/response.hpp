// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/beast/http/status.hpp>

#include "core/audio_stream.hpp"

namespace kadenza::views {

namespace http = boost::beast::http;

/// StreamBody::length of a body that ends when read() returns 0. It is sent chunked; a read error aborts the
/// connection, so that the client can tell a truncated body from a complete one.
inline constexpr std::uint64_t kUnknownLength = std::numeric_limits<std::uint64_t>::max();

/// A body that is not in memory. The stream is destroyed when it has been sent or the client has left.
struct StreamBody {
  std::unique_ptr<core::AudioStream> stream;  ///< null for HEAD
  std::uint64_t length = 0;
  std::vector<std::uint8_t> first = {};  ///< already read from `stream`; counts towards `length`
};

/// For answers that are no pages: browsers shall run and embed nothing of them.
inline constexpr std::string_view kClosedPolicy = "default-src 'none'; frame-ancestors 'none'";

/// An answer on its way to the peer; the connection adds Date, Content-Length and what all answers carry.
struct Response {
  http::status status = http::status::ok;
  std::string fields;  ///< "Name: value\r\n" each; use add()
  /// A string_view's text lives as long as the process, or is owned by `held`.
  std::variant<std::string, StreamBody, std::string_view> body;
  std::string_view policy = kClosedPolicy;  ///< Content-Security-Policy
  /// Released once the body is sent: its owner, or its memory permit.
  std::shared_ptr<const void> held = nullptr;

  /// `value` may come from a stranger: line breaks and other control characters become spaces.
  Response& add(std::string_view name, std::string_view value);
  /// Changes a field that was added with this spelling; does nothing if there is none.
  Response& replace(std::string_view name, std::string_view value);
  /// Adds to what is `held`.
  void hold(std::shared_ptr<const void> more);
  std::uint64_t length() const;
  /// The body, unless it is a stream.
  std::string_view text() const;
};

Response text_response(http::status status, std::string_view content_type, std::string body);
Response json_response(std::string body, http::status status = http::status::ok);
Response empty_response(http::status status);

}  // namespace kadenza::views
