// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/problems/notification.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "core/text.hpp"
#include "distributed/transfer/uplink.hpp"

namespace kadenza::operations {
namespace {

constexpr auto kReminderPeriod = std::chrono::weeks(1);
constexpr std::size_t kNotificationTitleBytesMax = 200, kNotificationLineBytesMax = 1500;

/// A file's name must not add lines, least of all to a mail's header.
std::string one_line(std::string text, std::size_t bytes_max = kNotificationLineBytesMax) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' ' || c == 0x7F; }, ' ');
  if (text.size() > bytes_max) text = std::string(core::utf8_prefix(text, bytes_max)) + "…";
  return text;
}

std::string problem_paragraph(const Problem& problem, const OperatorVoice& voice) {
  const auto line = [&voice](const core::Message& message) {
    return one_line(voice.translate(message)) + '\n';
  };
  const auto since = distributed::transfer::local_time_text(problem.since);
  if (problem.kind() == ProblemKind::kOther)
    return line(core::message("notify_other_problem", "Since {}: {}", since, problem.detail));
  auto text = line(core::message("notify_problem_since", "{}, since {}.", problem.title(), since)) +
              line(problem.risk) + line(problem.detail);
  // A command that is cut short or altered could do something else.
  if (const auto command = voice.host.with(problem.command);
      !problem.command.empty() && one_line(command) == command)
    text += line(core::message("notify_problem_command", "On {}, run:", voice.node)) + command + '\n';
  return text;
}

/// Whatever does not fit is named by its title, and then only counted.
std::string notification_body(std::span<const Problem* const> told, std::span<const core::Message> ended,
                              const OperatorVoice& voice) {
  constexpr std::size_t kLastLineBytes = 200, kTitlesBytes = 600;
  std::string body;
  std::size_t left_out = 0;
  const auto add = [&body](const std::string& text, std::size_t reserve) {
    const bool fits = body.size() + text.size() + reserve < kNotificationBytesMax;
    if (fits) body += text + '\n';
    return fits;
  };
  const auto add_title = [&](const core::Message& title) {
    if (!add(one_line(voice.translate(title), 2 * kNotificationTitleBytesMax) + '\n', kLastLineBytes))
      ++left_out;
  };
  for (const Problem* problem : told) {
    if (!add(problem_paragraph(*problem, voice), kLastLineBytes + kTitlesBytes)) add_title(problem->title());
  }
  for (const core::Message& title : ended)
    add_title(core::message("notify_problem_ended", "Resolved: {}", title));
  if (left_out > 0)
    body += voice.translate(core::message("notify_more", "And {} more. See “kadenza doctor”.", left_out));
  return std::string(core::trimmed(body, "\n"));
}

std::string notification_title(const core::Message& summary, const OperatorVoice& voice) {
  return one_line(voice.translate(core::message("notify_title", "Kadenza on {}: {}", voice.node, summary)),
                  kNotificationTitleBytesMax);
}

bool is_error(const Problem* problem) {
  return problem->severity == Finding::Severity::kError;
}

}  // namespace

boost::json::value sent_problems_json(const SentProblems& sent) {
  boost::json::object all;
  for (const auto& [id, one] : sent)
    all[id] = core::with_message({{"at_ms", one.at.time_since_epoch().count()}, {"error", one.as_error}},
                                 one.title);
  return all;
}

SentProblems sent_problems_from(const boost::json::value& saved) {
  SentProblems sent;
  for (const auto& entry : core::json_object(saved)) {
    sent[std::string(entry.key())] = {
        core::WallTime(std::chrono::milliseconds(core::json_number(entry.value(), "at_ms"))),
        core::json_flag(entry.value(), "error"), core::message_in(entry.value())};
  }
  return sent;
}

std::optional<Notification> next_notification(std::span<const Problem> problems, SentProblems& sent,
                                              const OperatorVoice& voice, core::WallTime now) {
  std::vector<core::Message> ended;
  std::erase_if(sent, [&](const auto& entry) {
    const bool has_ended = std::ranges::find(problems, entry.first, &Problem::id) == problems.end();
    if (has_ended) ended.push_back(entry.second.title);
    return has_ended;
  });
  const bool reminds = std::ranges::any_of(problems, [&](const Problem& problem) {
    const auto before = sent.find(problem.id);
    return problem.alert && before != sent.end() &&
           std::chrono::abs(now - before->second.at) >= kReminderPeriod;
  });
  std::vector<const Problem*> told;
  bool has_news = false;
  for (const Problem& problem : problems) {
    const auto before = sent.find(problem.id);
    const bool is_news = before == sent.end() || (is_error(&problem) && !before->second.as_error);
    if (!problem.alert || !(is_news || reminds)) continue;
    has_news = has_news || is_news;
    told.push_back(&problem);
    sent[problem.id] = {now, is_error(&problem) || (!is_news && before->second.as_error), problem.title()};
  }
  if (told.empty() && ended.empty()) return std::nullopt;

  core::Message summary = core::message("notify_summary_problems", "Problems: {}", told.size());
  if (told.size() == 1 && told.front()->kind() != ProblemKind::kOther) summary = told.front()->title();
  if (!has_news) summary = core::message("notify_summary_reminder", "{} (reminder)", summary);
  if (told.empty()) {
    summary = sent.empty() ? core::message("notify_summary_all_resolved", "All problems are resolved")
                           : core::message("notify_summary_resolved", "Resolved: {}. Still open: {}",
                                           ended.size(), sent.size());
  }
  const char* type = std::ranges::any_of(told, is_error) ? "failure" : "warning";
  return Notification{notification_title(summary, voice), notification_body(told, ended, voice),
                      told.empty() ? "success" : type};
}

Notification test_notification(const OperatorVoice& voice) {
  return {
      notification_title(core::message("notify_test_title", "Test message"), voice),
      voice.translate(core::message("notify_test_body",
                                    "Notifications work. You will get one when your music is at risk, and "
                                    "another when that is over.")),
      "info"};
}

}  // namespace kadenza::operations
