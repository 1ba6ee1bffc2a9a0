// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/clock.hpp"
#include "core/error.hpp"

/// The requests, replies and errors of calls to DNS providers and certificate authorities, with their
/// parsers. The caller does the I/O.
namespace kadenza::distributed::domain {

/// A request to the DNS provider or the certificate authority. Holds the token: never log it.
struct HttpCall {
  std::string base_url;
  std::string target;
  std::string authorization = {};
  std::string method = "GET";
  std::string json = {};
  bool ipv4_only = false;  ///< the service reads this node's address from the connection
};

struct HttpReply {
  unsigned status = 0;
  std::string body = {};
  std::string retry_after = {};
  std::string date = {};
};

/// An error of an outside service, which may have said when to retry.
struct Failure : core::Error {
  // NOLINTNEXTLINE(google-explicit-constructor): lets KADENZA_TRY pass a plain error on
  Failure(core::Error error, core::WallTime not_before = {})
      : core::Error(std::move(error)), retry_at(not_before) {}
  core::WallTime retry_at;  ///< zero: it did not say
};
template <class T = void>
using Outcome = std::expected<T, Failure>;

/// A Retry-After header, seconds or a date, as a time within the next 8 days.
std::optional<core::WallTime> parse_retry_after(std::string_view value, core::WallTime now);

/// The URL of the terms of service in an ACME directory, or else `url`. Fails if the authority is down, or if
/// its clock and `now` are more than a day apart.
Outcome<std::string> parse_directory(const HttpReply& reply, const std::string& url, core::WallTime now);

/// Text of an outside service for logs and errors: printable ASCII, 400 characters at most.
std::string excerpt(std::string_view text);

}  // namespace kadenza::distributed::domain
