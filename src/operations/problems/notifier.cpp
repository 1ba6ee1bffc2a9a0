// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/problems/notifier.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/backoff.hpp"
#include "core/json_getters.hpp"
#include "core/log.hpp"
#include "core/message_json.hpp"
#include "core/sha256.hpp"
#include "operations/problems/apprise.hpp"

namespace kadenza::operations {
namespace {

constexpr int kRetryDelayFactorMax = 60;

/// Too short to confirm a guess of the URL.
std::string destination_key(const std::string& url) {
  return core::sha256(url).text().substr(0, 6);
}

core::Message notify_not_configured() {
  return core::message("notify_not_configured",
                       "Nobody is notified when music is at risk. Set serve.notify in the node's "
                       "configuration; “kadenza notify --help” shows how.");
}

}  // namespace

Notifier::Notifier(const std::vector<std::string>& urls, OperatorVoice voice, const core::Clock& clock,
                   core::Duration retry_delay, const boost::json::value& saved)
    : voice_(std::move(voice)), clock_(clock), retry_delay_(retry_delay) {
  for (const std::string& url : urls) {
    if (std::ranges::count(destinations_, url, &Destination::url) > 0) continue;
    auto name = fmt::format("{} ({})", destinations_.size() + 1, url.substr(0, url.find(':')));
    destinations_.push_back(
        {url, std::move(name), sent_problems_from(core::json_member(saved, destination_key(url)))});
  }
}

boost::json::value Notifier::saved() const {
  boost::json::object all;
  for (const Destination& one : destinations_) all[destination_key(one.url)] = sent_problems_json(one.sent);
  return all;
}

core::Task<void> Notifier::deliver(std::vector<Problem> problems, bool is_alone) {
  for (Destination& destination : destinations_) {
    if (clock_.now() < destination.retry_at) continue;
    auto sent = destination.sent;
    auto notification = next_notification(problems, sent, voice_, clock_.wall_now(), is_alone,
                                          notification_bytes_max(destination.url));
    if (!notification) {
      destination.sent = std::move(sent);
      continue;
    }
    const auto delivered = co_await send_with_apprise(destination.url, std::move(*notification));
    destination.failing = !delivered;
    if (delivered) {
      destination.sent = std::move(sent);
      destination.backoff = {};
      continue;
    }
    core::log::warn("notification URL {} failed, and will be tried again: {}", destination.name,
                    delivered.error().detail);
    destination.backoff =
        core::Backoff{retry_delay_, kRetryDelayFactorMax * retry_delay_}.next(destination.backoff);
    destination.retry_at = clock_.now() + destination.backoff;
  }
}

core::Task<core::Result<boost::json::value>> Notifier::test() {
  if (destinations_.empty()) co_return core::fail(core::Errc::kNotFound, notify_not_configured());
  boost::json::array results;
  for (Destination& destination : destinations_) {
    auto notification = test_notification(voice_, notification_bytes_max(destination.url));
    const auto delivered = co_await send_with_apprise(destination.url, std::move(notification));
    destination.failing = !delivered;
    if (delivered) destination.retry_at = {};
    boost::json::object result{{"url", destination.name}, {"sent", delivered.has_value()}};
    if (!delivered) result["error"] = core::with_message({}, delivered.error().detail);
    results.emplace_back(std::move(result));
  }
  boost::json::object answer;
  answer["results"] = std::move(results);
  co_return answer;
}

std::vector<Finding> Notifier::findings() const {
  using enum Finding::Severity;
  if (destinations_.empty()) return {{"notify", kOk, notify_not_configured()}};
  if (const auto program = find_apprise(); !program) {
    return {{"notify", kWarning,
             core::message("notify_unavailable", "No notification can be sent. {}", program.error().detail)}};
  }
  std::vector<Finding> all;
  for (const Destination& destination : destinations_) {
    if (!destination.failing) continue;
    // Admins in other homes see findings, so the service's answer stays in the log.
    all.push_back(
        {.check = "notify",
         .severity = kWarning,
         .detail = core::message("notify_failing",
                                 "The last notification to URL {} failed. “kadenza notify test” says why.",
                                 destination.name),
         .command = "notify test"});
  }
  if (all.empty())
    all.push_back({"notify", kOk, core::message("notify_configured", "Notifications are set up.")});
  return all;
}

}  // namespace kadenza::operations
