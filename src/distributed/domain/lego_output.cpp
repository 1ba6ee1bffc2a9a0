// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/lego_output.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>

#include <fmt/format.h>

#include "distributed/domain/records.hpp"

namespace kadenza::distributed::domain {
namespace {

std::string_view without_trailing_space(std::string_view text) {
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

core::WallTime end_of_rate_limit(std::string_view output, core::WallTime now) {
  constexpr std::string_view kMarker = "retry after ";
  if (const auto at = output.rfind(kMarker); at != std::string_view::npos) {
    for (const char* format : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S"}) {
      if (const auto time = parse_time(output.substr(at + kMarker.size()), format))
        return std::clamp<core::WallTime>(*time, now, now + std::chrono::days(8));
    }
  }
  return now + std::chrono::days(1);
}

}  // namespace

std::optional<std::string> parse_challenge(std::string_view line, std::string_view name) {
  constexpr std::size_t kValueLength = 43;  // SHA-256 in base64url
  const std::string marker = fmt::format("present _acme-challenge.{}. ", name);
  const auto at = line.find(marker);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view value = without_trailing_space(line.substr(at + marker.size()));
  const auto is_base64url = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (value.size() != kValueLength || !std::ranges::all_of(value, is_base64url)) return std::nullopt;
  return std::string(value);
}

Failure parse_lego_failure(std::string_view output, core::WallTime now) {
  output = without_trailing_space(output);
  if (output.contains("acme:error:rateLimited") || output.contains("acme: error: 429")) {
    const core::WallTime until = end_of_rate_limit(output, now);
    return {{core::Errc::kTooManyRequests,
             core::message("domain_rate_limited",
                           "The certificate authority's rate limit was reached. Try again after {}.",
                           time_text(until))},
            until};
  }
  const std::string reason = excerpt(output.substr(output.rfind('\n') + 1));
  return {{core::Errc::kUnavailable,
           core::message("domain_order_failed",
                         "No certificate was issued ({}). Check that the name's DNS servers are those of the "
                         "provider, and that this machine can query them.",
                         reason)},
          output.contains("acme: error: 503") ? now + std::chrono::hours(1) : core::WallTime()};
}

}  // namespace kadenza::distributed::domain
