// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/uplink_command.hpp"

#include <cstddef>
#include <fstream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/blocking.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "core/log.hpp"
#include "core/message_json.hpp"
#include "core/replace_file.hpp"
#include "core/time_zone.hpp"
#include "distributed/transfer/uplink_json.hpp"

namespace kadenza::distributed {
namespace {

using core::Result;

constexpr std::size_t kUplinkFileBytesMax = 4096;

class UplinkControl {
 public:
  explicit UplinkControl(UplinkParts parts) : parts_(std::move(parts)) {}

  void load() {
    if (zone_warning_) core::log::warn("{}", *zone_warning_);
    std::error_code error;
    if (!std::filesystem::exists(file_, error)) return;
    std::string text(kUplinkFileBytesMax, '\0');
    std::ifstream in(file_);
    text.resize(static_cast<std::size_t>(in.read(text.data(), kUplinkFileBytesMax).gcount()));
    const auto saved = boost::json::parse(text, error);
    const auto policy = transfer::changed_policy({}, core::json_object(saved));
    if (saved.is_object() && policy) {
      parts_.uplink.set(*policy);
    } else {
      core::log::warn("{} is unreadable, so the uplink has no limit; run “kadenza uplink set” again",
                      file_.string());
    }
  }

  core::Task<Result<boost::json::value>> serve(boost::json::object params) {
    if (!params.empty())
      KADENZA_CO_TRY_VOID(co_await core::run_on(parts_.blocking, [this, &params] { return change(params); }));
    const auto state = parts_.uplink.state();
    auto answer = transfer::policy_json(state.policy);
    answer["paused"] = state.policy.paused_since.has_value();
    if (state.policy.paused_since)
      answer["paused_since"] = transfer::local_time_text(*state.policy.paused_since);
    answer["current_rate"] = transfer::rate_json(state.is_stopped() ? transfer::Rate(0) : state.rate);
    answer["local_time"] = transfer::local_time_text(parts_.clock.wall_now());
    if (zone_warning_)
      answer["warnings"].emplace_array().emplace_back(core::with_message({}, *zone_warning_));
    co_return answer;
  }

 private:
  Result<void> change(const boost::json::object& params) {
    const std::lock_guard lock(changing_);
    KADENZA_TRY(auto policy, transfer::changed_policy(parts_.uplink.state().policy, params));
    core::JsonInput input;
    const auto paused = input.flag(params, "paused");
    KADENZA_TRY_VOID(input.result());
    if (paused == false) policy.paused_since.reset();
    if (paused == true && !policy.paused_since) policy.paused_since = parts_.clock.wall_now();
    KADENZA_TRY_VOID(core::replace_file(file_, boost::json::serialize(transfer::policy_json(policy)), 0600));
    parts_.uplink.set(policy);
    parts_.on_changed();
    return {};
  }

  const UplinkParts parts_;
  const std::filesystem::path file_ = parts_.data / "uplink.json";
  const std::optional<core::Message> zone_warning_ = core::time_zone_warning();
  std::mutex changing_;
};

}  // namespace

void add_uplink_command(control::ControlServer& control, UplinkParts parts) {
  const auto uplink = std::make_shared<UplinkControl>(std::move(parts));
  uplink->load();
  control.add("uplink", [uplink](boost::json::object params) { return uplink->serve(std::move(params)); });
}

}  // namespace kadenza::distributed
