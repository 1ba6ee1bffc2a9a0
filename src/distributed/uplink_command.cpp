// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/uplink_command.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"

namespace kadenza::distributed {
namespace {

using core::Errc;
using core::Result;
using transfer::UplinkPolicy;

constexpr std::size_t kUplinkFileBytesMax = 4096;

std::string time_of_day_text(std::chrono::seconds time) {
  return fmt::format("{:02}:{:02}", time.count() / 3600, time.count() / 60 % 60);
}

/// "7:00" or "07:00"; "24:00" is midnight.
std::optional<std::chrono::seconds> parse_time_of_day(std::string text) {
  if (text.size() == 4) text.insert(text.begin(), '0');
  if (text.size() != 5) return std::nullopt;
  const std::chrono::seconds time = std::chrono::hours((text[0] - '0') * 10 + text[1] - '0') +
                                    std::chrono::minutes((text[3] - '0') * 10 + text[4] - '0');
  if (time.count() < 0 || time > std::chrono::hours(24) || time_of_day_text(time) != text)
    return std::nullopt;
  return time % std::chrono::hours(24);
}

Result<UplinkPolicy::Hours> parse_uplink_hours(const std::string& text, transfer::Rate rate) {
  const auto dash = text.find('-');
  const auto from = parse_time_of_day(text.substr(0, dash)), until = parse_time_of_day(text.substr(dash + 1));
  if (from && until && from != until) return UplinkPolicy::Hours{*from, *until, rate};
  return core::fail(
      Errc::kInvalidArgument,
      core::message("uplink_hours_invalid", "Give the hours as two different times, like 23:00-07:00."));
}

/// A member that is absent stays as it is, and null removes it.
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
  const auto too_low = [](transfer::Rate rate) { return rate > 0U && *rate < UplinkPolicy::kRateMin; };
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

boost::json::value rate_json(transfer::Rate rate) {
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

class UplinkControl {
 public:
  explicit UplinkControl(UplinkParts parts) : parts_(std::move(parts)) {}

  void load() {
    std::error_code error;
    if (!std::filesystem::exists(file_, error)) return;
    std::string text(kUplinkFileBytesMax, '\0');
    std::ifstream in(file_);
    text.resize(static_cast<std::size_t>(in.read(text.data(), kUplinkFileBytesMax).gcount()));
    const auto saved = boost::json::parse(text, error);
    const auto policy = changed_policy({}, core::json_object(saved));
    if (saved.is_object() && policy) {
      parts_.uplink.set(*policy);
    } else {
      core::log::warn("{} is unreadable, so the uplink has no limit; run “kadenza uplink set” again",
                      file_.string());
    }
  }

  core::Task<Result<boost::json::value>> serve(boost::json::object params) {
    auto work = [this, &params] { return change(params); };
    if (!params.empty()) KADENZA_CO_TRY_VOID(co_await core::run_on(parts_.blocking, work));
    const auto state = parts_.uplink.state();
    auto answer = policy_json(state.policy);
    answer["paused"] = state.policy.paused_since.has_value();
    if (state.policy.paused_since)
      answer["paused_since"] = transfer::local_time_text(*state.policy.paused_since);
    answer["current_rate"] = rate_json(state.is_stopped() ? transfer::Rate(0) : state.rate);
    answer["local_time"] = transfer::local_time_text(parts_.clock.wall_now());
    co_return answer;
  }

 private:
  Result<void> change(const boost::json::object& params) {
    const std::lock_guard lock(changing_);
    KADENZA_TRY(auto policy, changed_policy(parts_.uplink.state().policy, params));
    core::JsonInput input;
    const auto paused = input.flag(params, "paused");
    KADENZA_TRY_VOID(input.result());
    if (paused == false) policy.paused_since.reset();
    if (paused == true && !policy.paused_since) policy.paused_since = parts_.clock.wall_now();
    KADENZA_TRY_VOID(core::replace_file(file_, boost::json::serialize(policy_json(policy)), 0600));
    parts_.uplink.set(policy);
    parts_.on_changed();
    return {};
  }

  const UplinkParts parts_;
  const std::filesystem::path file_ = parts_.data / "uplink.json";
  std::mutex changing_;
};

}  // namespace

void add_uplink_command(control::ControlServer& control, UplinkParts parts) {
  const auto uplink = std::make_shared<UplinkControl>(std::move(parts));
  uplink->load();
  control.add("uplink", [uplink](boost::json::object params) { return uplink->serve(std::move(params)); });
}

}  // namespace kadenza::distributed
