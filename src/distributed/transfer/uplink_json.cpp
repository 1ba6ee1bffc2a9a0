// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/uplink_json.hpp"

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "core/json_input.hpp"
#include "core/text.hpp"

namespace kadenza::distributed::transfer {
namespace {

using core::Errc;
using core::Result;

std::string time_of_day_text(std::chrono::seconds time) {
  return fmt::format("{:02}:{:02}", time.count() / 3600, time.count() / 60 % 60);
}

/// "7:00" or "07:00"; "24:00" is midnight.
std::optional<std::chrono::seconds> parse_time_of_day(const std::string& given) {
  std::string text(core::trimmed(given));
  if (text.size() == 4) text.insert(text.begin(), '0');
  if (text.size() != 5) return std::nullopt;
  const std::chrono::seconds time = std::chrono::hours((text[0] - '0') * 10 + text[1] - '0') +
                                    std::chrono::minutes((text[3] - '0') * 10 + text[4] - '0');
  if (time.count() < 0 || time > std::chrono::hours(24) || time_of_day_text(time) != text)
    return std::nullopt;
  return time % std::chrono::hours(24);
}

Result<UplinkPolicy::Hours> parse_uplink_hours(std::string text, Rate rate) {
  const std::string en_dash = "–";
  if (const auto at = text.find(en_dash); at != std::string::npos) text.replace(at, en_dash.size(), "-");
  const auto dash = text.find('-');
  const auto from = parse_time_of_day(text.substr(0, dash)), until = parse_time_of_day(text.substr(dash + 1));
  if (from && until && from != until) return UplinkPolicy::Hours{*from, *until, rate};
  return core::fail(
      Errc::kInvalidArgument,
      core::message("uplink_hours_invalid", "Give the hours as two different times, like 23:00-07:00."));
}

}  // namespace

Result<UplinkPolicy> changed_policy(UplinkPolicy policy, const boost::json::object& changes) {
  constexpr std::uint64_t kLargest = std::numeric_limits<std::int64_t>::max();
  core::JsonInput input;
  if (changes.contains("rate")) policy.rate = input.number(changes, "rate", kLargest);
  if (changes.contains("hours")) policy.hours.reset();
  if (const auto hours = input.text(changes, "hours")) {
    KADENZA_TRY(policy.hours, parse_uplink_hours(*hours, input.number(changes, "hours_rate", kLargest)));
  }
  if (const auto* since = core::JsonInput::member(changes, "paused_since_ms"))
    policy.paused_since = input.time(since, "paused_since_ms");
  KADENZA_TRY_VOID(input.result());
  const auto other = policy.hours ? policy.hours->rate : policy.rate;
  const auto too_low = [](Rate rate) { return rate > 0U && *rate < UplinkPolicy::kRateMin; };
  if (too_low(policy.rate) || too_low(other)) {
    return core::fail(Errc::kInvalidArgument,
                      core::message("uplink_rate_too_low", "The lowest rate is {}kB a second.",
                                    UplinkPolicy::kRateMin / 1000));
  }
  if (policy.rate == 0U && other == 0U) {
    return core::fail(
        Errc::kInvalidArgument,
        core::message("uplink_never_sends",
                      "The rate would be 0 all day. Give another --rate, or run “kadenza uplink pause”."));
  }
  return policy;
}

boost::json::value rate_json(Rate rate) {
  return rate ? boost::json::value(*rate) : boost::json::value();
}

boost::json::object policy_json(const UplinkPolicy& policy) {
  boost::json::object members;
  members["rate"] = rate_json(policy.rate);
  if (policy.hours) {
    members["hours"] = time_of_day_text(policy.hours->from) + '-' + time_of_day_text(policy.hours->until);
    members["hours_rate"] = rate_json(policy.hours->rate);
  }
  if (policy.paused_since) members["paused_since_ms"] = policy.paused_since->time_since_epoch().count();
  return members;
}

}  // namespace kadenza::distributed::transfer
