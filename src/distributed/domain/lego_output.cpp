// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/lego_output.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>

#include <fmt/format.h>

#include "core/message_ids.hpp"
#include "core/parse_time.hpp"
#include "distributed/domain/records.hpp"

namespace kadenza::distributed::domain {
namespace {

std::string_view without_trailing_space(std::string_view text) {
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

core::WallTime end_of_rate_limit(std::string_view output, core::WallTime now) {
  constexpr std::string_view kMarker = "retry after ";
  constexpr std::size_t kTimeLength = std::string_view("2027-01-02 10:00:00").size();
  if (const auto at = output.rfind(kMarker); at != std::string_view::npos) {
    for (const char* format : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S"}) {
      if (const auto time = core::parse_time(output.substr(at + kMarker.size(), kTimeLength), format))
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

core::Result<void> check_lego_flags(std::string_view help) {
  for (const std::string_view flag : {"--domains", "--dns.disable-cp", "--user-agent"}) {
    if (help.contains(flag)) continue;
    return core::fail(
        core::Errc::kUnavailable,
        core::message("domain_lego_unsupported",
                      "The installed lego has no global option {}. Kadenza needs version 4, from 4.9 on. Run "
                      "“apt install lego”, and remove any other lego from the node's PATH.",
                      flag));
  }
  return {};
}

bool has_failed_deactivation(std::string_view output) {
  return output.contains("Unable to deactivate") || output.contains("Unable to get the authorization");
}

bool is_authority_busy(const Failure& failure) {
  return failure.detail.is(core::message_ids::kDomainAuthorityBusy);
}

Failure parse_lego_failure(std::string_view output, core::WallTime now) {
  output = without_trailing_space(output);
  // Let's Encrypt also gives this the type rateLimited.
  if (output.contains("acme: error: 503") || output.contains("Service busy")) {
    const core::WallTime until = now + std::chrono::minutes(5);
    return {{core::Errc::kUnavailable,
             core::message(core::message_ids::kDomainAuthorityBusy,
                           "The certificate authority is busy. Try again after {}.", time_text(until))},
            until};
  }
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
                         "provider. If they are slow, raise --propagation-seconds.",
                         reason)},
          core::WallTime()};
}

}  // namespace kadenza::distributed::domain
