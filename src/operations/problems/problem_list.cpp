// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/problems/problem_list.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "operations/problems/kinds.hpp"
#include "views/http_date.hpp"

namespace kadenza::operations {
namespace {

constexpr auto kJoinWindow = std::chrono::hours(1);

std::string problem_id(const Finding& finding) {
  const Topic& topic = finding.topic;
  std::string id(topic.kind == ProblemKind::kOther ? finding.detail.id() : kind_name(topic.kind));
  if (id.empty()) id = finding.check;
  return topic.key.empty() ? id : id + '/' + topic.key;
}

}  // namespace

ProblemKind Problem::kind() const {
  return kind_named(std::string_view(id).substr(0, id.find('/')));
}

core::Message Problem::title() const {
  return kind() == ProblemKind::kOther ? detail : kind_texts(kind(), subject).title;
}

boost::json::object problem_json(const Problem& problem) {
  auto json =
      core::with_message({{"check", problem.check},
                          {"severity", problem.severity == Finding::Severity::kError ? "error" : "warning"},
                          {"id", problem.id},
                          {"subject", problem.subject},
                          {"since", views::rfc3339(problem.since)},
                          {"alert", problem.alert}},
                         problem.detail);
  if (problem.kind() != ProblemKind::kOther) {
    json["title"] = core::with_message({}, problem.title());
    json["risk"] = core::with_message({}, problem.risk);
  }
  if (!problem.remedy.empty()) json["remedy"] = core::with_message({}, problem.remedy);
  if (const auto& names = problem.albums.names; !names.empty()) {
    json["albums"] = boost::json::array(names.begin(), names.end());
    json["albums_partial"] = problem.albums.partial;
  }
  if (problem.amount > 0) json["files"] = problem.amount;
  if (!problem.command.empty()) json["command"] = problem.command;
  return json;
}

ProblemList::ProblemList(const boost::json::value& saved) {
  for (const auto& entry : core::json_array(saved)) {
    Problem problem;
    problem.id = core::json_text(entry, "id");
    problem.check = core::json_text(entry, "check");
    if (core::json_text(entry, "severity") == "error") problem.severity = Finding::Severity::kError;
    problem.detail = core::message_in(entry);
    problem.risk = core::message_in(core::json_member(entry, "risk"));
    problem.remedy = core::message_in(core::json_member(entry, "remedy"));
    problem.albums = {core::json_texts(entry, "albums"), core::json_flag(entry, "albums_partial")};
    problem.amount = core::json_number(entry, "files");
    problem.subject = core::json_text(entry, "subject");
    problem.command = core::json_text(entry, "command");
    problem.since = core::WallTime(std::chrono::milliseconds(core::json_number(entry, "since_ms")));
    problem.alert = core::json_flag(entry, "alert");
    if (!problem.id.empty() && problem.since > core::WallTime()) problems_.push_back(std::move(problem));
  }
}

boost::json::value ProblemList::saved() const {
  boost::json::array all;
  for (const Problem& problem : problems_) {
    auto entry = problem_json(problem);
    for (const char* derived : {"title", "since"}) entry.erase(derived);
    entry["since_ms"] = problem.since.time_since_epoch().count();
    all.emplace_back(std::move(entry));
  }
  return all;
}

const Problem* ProblemList::find(const std::string& id) const {
  const auto found = std::ranges::find(problems_, id, &Problem::id);
  return found == problems_.end() ? nullptr : &*found;
}

Problem ProblemList::follow(const Finding& finding, std::string id, core::WallTime now) const {
  const Problem* before = find(id);
  Problem problem;
  if (before != nullptr && !before->alert && !before->files.empty()) {
    std::ranges::set_intersection(before->files, finding.files,
                                  std::inserter(problem.files, problem.files.end()));
    if (problem.files.empty()) before = nullptr;
  }
  if (problem.files.empty()) problem.files = finding.files;
  problem.check = finding.check;
  problem.severity = finding.severity;
  problem.detail = finding.detail;
  if (finding.topic.kind != ProblemKind::kOther)
    problem.risk = finding.risk.value_or(kind_texts(finding.topic.kind, finding.topic.subject).risk);
  problem.remedy = finding.remedy.value_or(kind_remedy(finding.topic.kind));
  problem.albums = finding.albums;
  problem.subject = finding.topic.subject;
  problem.command = finding.command;
  problem.amount = finding.amount;
  problem.since = std::min({now, finding.since.value_or(now), before != nullptr ? before->since : now});
  problem.current = true;
  if (const auto delay = alert_delay(finding)) {
    problem.due = problem.since + std::chrono::floor<std::chrono::milliseconds>(*delay);
    problem.alert = before != nullptr && before->alert;
  }
  problem.id = std::move(id);
  return problem;
}

void ProblemList::raise_alerts(std::vector<Problem>& next, core::WallTime now) const {
  const auto is_due = [](const Problem& problem, core::WallTime time) {
    return problem.current && !problem.alert && problem.due && *problem.due <= time;
  };
  const auto is_confirmed = [&](const Problem& problem) {
    const Problem* before = find(problem.id);
    return is_due(problem, now) && before != nullptr && before->current;
  };
  if (std::ranges::none_of(next, is_confirmed)) return;
  for (Problem& problem : next) {
    if (problem.files.empty() ? is_due(problem, now + kJoinWindow) : is_confirmed(problem))
      problem.alert = true;
  }
}

void ProblemList::update(std::span<const Finding> findings, core::WallTime now) {
  std::vector<Problem> next;
  std::map<std::string, std::size_t> uses;
  for (const Finding& finding : findings) {
    if (!finding.is_problem()) continue;
    auto id = problem_id(finding);
    if (const auto use = ++uses[id]; use > 1) id += '/' + std::to_string(use);
    next.push_back(follow(finding, std::move(id), now));
  }
  for (const Finding& finding : findings) {
    if (finding.severity != Finding::Severity::kUnknown) continue;
    const Problem* before = find(problem_id(finding));
    if (before != nullptr && ++uses[before->id] == 1) next.emplace_back(*before).current = false;
  }
  raise_alerts(next, now);
  std::ranges::stable_sort(next, {}, &Problem::severity);
  problems_ = std::move(next);
}

bool ProblemList::needs_check(core::WallTime now) const {
  return std::ranges::any_of(problems_, [now](const Problem& problem) {
    return problem.current && !problem.alert && problem.due && *problem.due <= now;
  });
}

}  // namespace kadenza::operations
