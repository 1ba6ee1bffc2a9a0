// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/address.hpp>
#include <boost/beast/http/fields.hpp>
#include <boost/beast/http/verb.hpp>
#include <boost/json/object.hpp>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/receipt.hpp"
#include "core/task.hpp"
#include "views/url.hpp"

namespace kadenza::views {

namespace http = boost::beast::http;

/// The body of a request, read as the handler asks for it.
class RequestBody {
 public:
  virtual ~RequestBody() = default;

  /// Fills `out` wholly unless the body ends; 0 = it has ended. kInvalidArgument when it is cut or malformed,
  /// kTooLarge over `limit()`, kDeadlineExceeded when nothing more came.
  virtual core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out) = 0;
  /// Of the whole body, when the peer said so.
  virtual std::optional<std::uint64_t> length() const = 0;
  /// The largest body that read() accepts; kTooLarge at once when length() is over it.
  virtual core::Result<void> limit(std::uint64_t bytes) = 0;
  /// Lifts HttpLimits::body_rate: read() then times out only when the body stalls.
  virtual void allow_any_rate() = 0;
};

/// One request as handlers see it. Lives on its connection's loop until the answer is sent.
struct Request {
  http::verb method = http::verb::get;
  Target target;
  std::string_view argument;  ///< of `target`: what stands for the first {…} of the route's pattern
  std::string_view second_argument;
  const http::fields& fields;
  RequestBody& body;
  core::Instant deadline{};                  ///< for calls of the library
  std::string_view token;                    ///< as presented; may be empty
  std::optional<core::Principal> principal;  ///< set on routes that need a log-in
  boost::asio::ip::address peer;
  bool from_loopback = false;
  bool from_trusted_proxy = false;
  bool over_tls = false;
  core::Receipt receipt = {};  ///< also in `principal`; decides the header Kadenza-Replicated

  /// The peer, or behind a trusted proxy or one on this machine the last address of X-Forwarded-For: the
  /// proxy wrote that one, the client may have made up those before it.
  boost::asio::ip::address client() const;
  /// Whom it counts as coming from: core::source_of() the client.
  std::string source() const;
  /// The path under which a reverse proxy serves this node, without a final slash. Empty unless it is a plain
  /// path.
  std::string_view forwarded_prefix() const;
  /// The URL at which the client reached the node, with X-Forwarded-Proto, -Host and -Prefix. The client can
  /// make it up, so it belongs only in the response to this request.
  std::string base_url() const;
  std::optional<std::string_view> field(http::field name) const;
  /// The first parameter of this name; of route parameters only.
  std::optional<std::string_view> parameter(std::string_view name) const;
  std::vector<std::string> parameters(std::string_view name) const;
  /// A decimal number between the bounds, or kInvalidArgument naming the parameter.
  core::Result<std::uint64_t> number(std::string_view name, std::uint64_t smallest, std::uint64_t largest,
                                     std::uint64_t otherwise) const;
};

/// The same for any text; used for form fields as well.
core::Result<std::uint64_t> parse_number(std::string_view name, std::string_view text, std::uint64_t smallest,
                                         std::uint64_t largest);

/// Joins repeated If-Match and If-None-Match lines, which form one list (RFC 9110, section 5.3).
void join_list_fields(http::fields& fields);

inline constexpr std::size_t kJsonDepthMax = 16;

/// The first language of an Accept-Language header that is `offered`, in lower case and without its region.
/// Empty if there is none. Pure.
std::string first_language(std::string_view header, std::span<const std::string_view> offered);

/// A JSON object and nothing else. kInvalidArgument says what is wrong. Pure.
core::Result<boost::json::object> parse_json_object(std::string_view text);

/// The text of a member; kInvalidArgument when it is there but no string.
core::Result<std::optional<std::string>> text_member(const boost::json::object& object,
                                                     std::string_view name);

/// The whole body as a JSON object, at most `bytes_max` long.
core::Task<core::Result<boost::json::object>> read_json(RequestBody& body, std::size_t bytes_max);

}  // namespace kadenza::views
