// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/replies.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <boost/json/parse.hpp>

#include "core/parse_time.hpp"
#include "core/text.hpp"

namespace kadenza::distributed::domain {
namespace {

constexpr std::chrono::seconds kRetryAfterMax = std::chrono::days(8);
constexpr const char* kHttpDate = "%a, %d %b %Y %H:%M:%S GMT";

}  // namespace

std::optional<core::WallTime> parse_retry_after(std::string_view value, core::WallTime now) {
  if (const auto seconds = core::parse_integer<std::uint64_t>(value)) {
    const auto limited = std::min(*seconds, static_cast<std::uint64_t>(kRetryAfterMax.count()));
    return now + std::chrono::seconds(limited);
  }
  const auto date = core::parse_time(value, kHttpDate);
  if (!date) return std::nullopt;
  return std::clamp<core::WallTime>(*date, now, now + kRetryAfterMax);
}

Outcome<std::string> parse_directory(const HttpReply& reply, const std::string& url, core::WallTime now) {
  // On a wrong clock every certificate looks expired, and renewing them would use up the weekly limit.
  if (const auto date = core::parse_time(reply.date, kHttpDate);
      date && abs(*date - now) > std::chrono::days(1)) {
    return core::fail(
        core::Errc::kUnavailable,
        core::message("domain_clock_wrong", "This machine's clock is wrong by more than a day. Enable NTP."));
  }
  boost::system::error_code error;
  const auto directory = boost::json::parse(reply.body, error);
  if (reply.status != 200 || !directory.is_object() || !directory.get_object().contains("newOrder")) {
    return std::unexpected(
        Failure({core::Errc::kUnavailable,
                 core::message(
                     "domain_authority_down",
                     "{} did not answer with an ACME directory (HTTP {}). Check the URL, or try again later.",
                     url, reply.status)},
                parse_retry_after(reply.retry_after, now).value_or(core::WallTime())));
  }
  const auto* terms = directory.find_pointer("/meta/termsOfService", error);
  return terms != nullptr && terms->is_string() ? excerpt(terms->get_string()) : url;
}

std::string excerpt(std::string_view text) {
  std::string shown(text.substr(0, 400));
  std::ranges::replace_if(
      shown, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return shown;
}

}  // namespace kadenza::distributed::domain
