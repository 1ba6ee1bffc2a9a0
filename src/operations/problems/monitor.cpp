// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/problems/monitor.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include <boost/asio/strand.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/await_on.hpp"
#include "core/json_getters.hpp"
#include "core/log.hpp"
#include "core/maintenance_time.hpp"
#include "core/message_json.hpp"
#include "core/plausible_time.hpp"
#include "operations/problems/safety_report.hpp"
#include "operations/zones/zone_findings.hpp"

namespace kadenza::operations {
namespace {

constexpr int kPeriodsWhileCopying = 60, kPeriodsAfterClockStep = 10;
constexpr auto kClockStepMin = std::chrono::hours(1);
/// A check takes about a fiftieth of this for each song.
constexpr auto kGapPerSong = std::chrono::milliseconds(4);
/// A check may hang on a dead mount. A later one must still report that.
constexpr int kChecksAtOnceMax = 3;

std::chrono::milliseconds calendar_offset(const core::Clock& clock) {
  return clock.wall_now().time_since_epoch() -
         std::chrono::floor<std::chrono::milliseconds>(clock.now().time_since_epoch());
}

std::vector<Problem> alerts_of(const ProblemList& list) {
  std::vector<Problem> alerts;
  std::ranges::copy_if(list.problems(), std::back_inserter(alerts), &Problem::alert);
  return alerts;
}

}  // namespace

ProblemMonitor::ProblemMonitor(const Parts& parts)
    : parts_(parts),
      background_(boost::asio::make_strand(parts.io), core::Background::OnException::kLog),
      file_(parts.data / "problems.json", parts.blocking),
      saved_(file_.load()),
      list_(core::json_member(saved_, "problems")),
      notifier_(parts.urls, parts.voice, parts.clock, parts.period, core::json_member(saved_, "sent")),
      clock_offset_(calendar_offset(parts.clock)),
      alerts_(alerts_of(list_)) {}

void ProblemMonitor::add_commands(distributed::control::ControlServer& control) {
  using Answer = core::Task<core::Result<boost::json::value>>;
  control.add("doctor", [this](const boost::json::object&) -> Answer { co_return co_await findings_json(); });
  control.add("safety", [this](const boost::json::object&) -> Answer {
    const auto report = co_await safety();
    co_return boost::json::parse(report);
  });
  control.add("safety.refresh", [this](const boost::json::object&) -> Answer {
    auto refresh = [this]() -> core::Task<void> { (void)co_await check(); };
    background_.spawn(std::move(refresh));
    co_return boost::json::object();
  });
  control.add("notify.test", [this](const boost::json::object&) -> Answer {
    return core::await_on(background_.strand(), [this] { return notifier_.test(); });
  });
}

void ProblemMonitor::start() {
  background_.spawn_restarting([this] { return watch(); }, parts_.clock, parts_.timers);
  if (!parts_.urls.empty())
    background_.spawn_restarting([this] { return notify(); }, parts_.clock, parts_.timers);
}

/// A clock that is wrong for a minute would make every delay pass. Waking from sleep looks the same, and then
/// the network needs a moment.
bool ProblemMonitor::is_clock_steady() {
  const auto offset = calendar_offset(parts_.clock);
  if (std::chrono::abs(offset - std::exchange(clock_offset_, offset)) > kClockStepMin)
    steady_from_ = parts_.clock.now() + kPeriodsAfterClockStep * parts_.period;
  return parts_.clock.now() >= steady_from_ && core::is_plausible(parts_.clock.wall_now());
}

bool ProblemMonitor::is_check_due(const std::string& signs) const {
  if (!began_) return true;
  const auto now = parts_.clock.now();
  if (now < *began_ + gap_ || running_ >= kChecksAtOnceMax) return false;
  if (running_ > 0) return signs != signs_ && now >= *began_ + std::chrono::minutes(1);
  const auto today = parts_.clock.wall_now();
  return signs != signs_ || now >= next_check_ || list_.needs_check(today) ||
         core::maintenance_day(today) != checked_day_;
}

core::Task<void> ProblemMonitor::watch() {
  while (true) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + parts_.period);
    if (!is_clock_steady()) continue;
    auto signs = co_await parts_.doctor.signs();
    if (!is_check_due(signs)) continue;
    signs_ = std::move(signs);
    began_ = parts_.clock.now();
    auto unattended = [this]() -> core::Task<void> {
      ++running_;
      const std::unique_ptr<int, void (*)(int*)> counted(&running_, [](int* running) { --*running; });
      (void)co_await check();
    };
    background_.spawn(std::move(unattended));
  }
}

core::Task<void> ProblemMonitor::notify() {
  while (true) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + parts_.period / 4);
    if (!listed_ || !is_clock_steady()) continue;
    co_await notifier_.deliver(list_.problems(), is_alone_);
    co_await save();
  }
}

core::Task<void> ProblemMonitor::save() {
  boost::json::object state{{"version", 1}};
  state["problems"] = list_.saved();
  state["sent"] = notifier_.saved();
  return file_.save(std::move(state));
}

core::Task<ProblemMonitor::Checked> ProblemMonitor::check() {
  const auto began = parts_.clock.now();
  Checked checked;
  checked.facts = co_await parts_.doctor.gather();
  auto findings = diagnose(checked.facts);
  if (checked.facts.health) {
    std::ranges::move(zone_findings(*checked.facts.health), std::back_inserter(findings));
    std::ranges::stable_sort(findings, {}, &Finding::severity);
  } else {
    findings.push_back(unknown_finding({ProblemKind::kOneZone, "songs"}));
  }
  std::ranges::move(notifier_.findings(), std::back_inserter(findings));
  ProblemList list = list_;
  list.update(findings, parts_.clock.wall_now());

  for (const Problem& problem : list.problems()) {
    if (!problem.current && !problem.alert) continue;
    checked.problems.push_back(problem);
    checked.findings.emplace_back(shown(problem));
  }
  for (const Finding& finding : findings) {
    if (finding.severity != Finding::Severity::kOk) continue;
    checked.findings.emplace_back(
        core::with_message({{"check", finding.check}, {"severity", "ok"}}, finding.detail));
  }
  if (listed_ > began || !is_clock_steady()) co_return checked;
  listed_ = began;
  std::swap(list_, list);
  note_check(checked.facts, list);
  background_.spawn([this] { return save(); });
  co_return checked;
}

void ProblemMonitor::note_check(const NodeFacts& facts, const ProblemList& before) {
  checked_day_ = core::maintenance_day(facts.now);
  is_alone_ = facts.cluster && facts.cluster->storing_members < 2;
  for (const Problem& problem : before.problems()) {
    if (!problem.alert || list_.find(problem.id) != nullptr) continue;
    core::log::info("problem {} is resolved", problem.id);
    logged_.erase(problem.id);
  }
  auto alerts = alerts_of(list_);
  follow_up_ = std::min<core::Duration>(2 * follow_up_, std::chrono::days(2));
  for (const Problem& problem : alerts) {
    if (!logged_.contains(problem.id)) follow_up_ = parts_.period;
    if (std::exchange(logged_[problem.id], checked_day_) == checked_day_) continue;
    core::log::write(
        problem.severity == Finding::Severity::kError ? core::log::Level::kError : core::log::Level::kWarning,
        "problem {}: {}", fmt::make_format_args(problem.id, problem.detail));
  }
  const auto now = parts_.clock.now();
  next_check_ = alerts.empty() ? core::Instant::max() : now + follow_up_;
  if (facts.folders.copying) next_check_ = std::min(next_check_, now + kPeriodsWhileCopying * parts_.period);
  if (facts.health) {
    const auto members = static_cast<core::Duration::rep>(facts.health->nodes.size());
    gap_ = kGapPerSong * static_cast<core::Duration::rep>(facts.health->songs) + parts_.period * members / 10;
  }
  const std::lock_guard lock(mutex_);
  alerts_ = std::move(alerts);
}

boost::json::object ProblemMonitor::shown(const Problem& problem) const {
  auto json = problem_json(problem);
  if (!problem.command.empty()) json["command"] = parts_.voice.host.with(problem.command);
  return json;
}

core::Task<boost::json::value> ProblemMonitor::findings_json() {
  auto checked = co_await core::await_on(background_.strand(), [this] { return check(); });
  boost::json::object answer;
  answer["findings"] = std::move(checked.findings);
  co_return answer;
}

core::Task<std::string> ProblemMonitor::findings() {
  const auto answer = co_await findings_json();
  co_return boost::json::serialize(answer);
}

core::Task<std::string> ProblemMonitor::safety() {
  auto checked = co_await core::await_on(background_.strand(), [this] { return check(); });
  auto cards = co_await parts_.folders.cards();
  auto report = safety_report(checked.facts, checked.problems, std::move(cards), parts_.voice.node);
  report["findings"] = std::move(checked.findings);
  co_return boost::json::serialize(report);
}

std::string ProblemMonitor::alerts() const {
  boost::json::object answer;
  auto& all = answer["findings"].emplace_array();
  const std::lock_guard lock(mutex_);
  for (const Problem& problem : alerts_) all.emplace_back(shown(problem));
  return boost::json::serialize(answer);
}

std::vector<views::ProblemGauge> ProblemMonitor::gauges() const {
  std::vector<views::ProblemGauge> all;
  const std::lock_guard lock(mutex_);
  all.reserve(alerts_.size());
  for (const Problem& problem : alerts_)
    all.push_back({problem.id, problem.severity == Finding::Severity::kError, problem.since});
  return all;
}

}  // namespace kadenza::operations
