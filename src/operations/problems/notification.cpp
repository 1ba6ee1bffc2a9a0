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
#include "operations/problems/kinds.hpp"

namespace kadenza::operations {
namespace {

constexpr auto kReminderPeriod = std::chrono::weeks(1);
/// Less than a day, so that the daily check always passes it.
constexpr auto kGrowthPeriod = std::chrono::hours(20);
constexpr auto kReturnWindow = std::chrono::hours(24), kQuietAfterReturn = std::chrono::hours(6);
constexpr std::size_t kNotificationTitleBytesMax = 200, kNotificationLineBytesMax = 1500;

/// A file's name must not add lines, least of all to a mail's header.
std::string one_line(std::string text, std::size_t bytes_max = kNotificationLineBytesMax) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' ' || c == 0x7F; }, ' ');
  constexpr std::string_view kEllipsis = "…";
  if (text.size() > bytes_max)
    text = std::string(core::utf8_prefix(text, bytes_max - kEllipsis.size())).append(kEllipsis);
  return text;
}

std::string problem_paragraph(const Problem& problem, const OperatorVoice& voice, bool with_detail) {
  const auto line = [&voice](const core::Message& message) {
    return one_line(voice.translate(message)) + '\n';
  };
  const auto since = distributed::transfer::local_time_text(problem.since);
  if (problem.kind() == ProblemKind::kOther)
    return line(core::message("notify_other_problem", "Since {}: {}", since, problem.detail));
  auto text = line(core::message("notify_problem_since", "{}, since {}.", problem.title(), since)) +
              line(problem.risk);
  if (with_detail) text += line(problem.detail);
  // A command that is cut short or altered could do something else.
  if (const auto command = voice.host.with(problem.command);
      !problem.command.empty() && one_line(command) == command)
    text += line(core::message("notify_problem_command", "On {}, run:", voice.node)) + command + '\n';
  return text;
}

/// The lines about the problems that have ended.
struct Endings {
  std::vector<core::Message> lines;
  std::size_t lapsed = 0;  ///< of those, the alerts that also end with time, whatever became of the files
};

/// A problem that does not fit loses its detail, then all but its title, and is then only counted.
std::string notification_body(std::span<const Problem* const> told, std::span<const core::Message> ended,
                              const OperatorVoice& voice, std::size_t bytes_max) {
  const auto more = [&voice](std::size_t count) {
    return voice.translate(core::message("notify_more", "And {} more. See “kadenza doctor”.", count));
  };
  const auto see_details = voice.translate(core::message("notify_shortened", "Details: “kadenza doctor”."));
  const std::size_t count = told.size() + ended.size();
  const std::size_t last_line_bytes = std::max(more(count).size(), see_details.size());
  const std::size_t titles_bytes = count > 1 ? bytes_max / 6 : 0;
  std::string body;
  std::size_t left_out = 0;
  bool is_shortened = false;
  const auto add = [&](const std::string& text, std::size_t reserve) {
    const bool fits = body.size() + text.size() + reserve + last_line_bytes < bytes_max;
    if (fits) body += text + '\n';
    is_shortened = is_shortened || !fits;
    return fits;
  };
  const auto add_title = [&](const core::Message& title) {
    if (!add(one_line(voice.translate(title), 2 * kNotificationTitleBytesMax) + '\n', 0)) ++left_out;
  };
  for (const Problem* problem : told) {
    if (!add(problem_paragraph(*problem, voice, true), titles_bytes) &&
        !add(problem_paragraph(*problem, voice, false), titles_bytes))
      add_title(problem->title());
  }
  for (const core::Message& line : ended) add_title(line);
  if (is_shortened) body += left_out > 0 && left_out < count ? more(left_out) : see_details;
  return std::string(core::trimmed(body, "\n"));
}

/// `body` is given the bytes that the title leaves.
Notification fitted_notification(const core::Message& summary, std::string_view type,
                                 const OperatorVoice& voice, std::size_t bytes_max,
                                 const std::function<std::string(std::size_t)>& body) {
  constexpr std::size_t kSeparatorBytes = 4;  // where Apprise joins the two: "# TITLE\r\nBODY"
  const auto title =
      one_line(voice.translate(core::message("notify_title", "Kadenza on {}: {}", voice.node, summary)),
               std::min(kNotificationTitleBytesMax, bytes_max / 2));
  const std::size_t left = bytes_max - title.size() - kSeparatorBytes;
  return {title, std::string(core::utf8_prefix(body(left), left)), type};
}

std::string test_notification_body(const OperatorVoice& voice, std::size_t bytes) {
  const auto end = '\n' + voice.translate(core::message("notify_test_end", "End of the test."));
  const auto text =
      core::message("notify_test_body",
                    "Notifications work. You will get one when your music is at risk, and "
                    "another when that is over. The dots make this test as long as the longest alert.");
  auto body = one_line(voice.translate(text), bytes - end.size()) + '\n';
  while (body.size() < bytes) body += "......... ";
  body.resize(bytes - end.size());
  return body + end;
}

bool is_error(const Problem* problem) {
  return problem->severity == Finding::Severity::kError;
}

void add_ending(Endings& ended, std::string_view id, const core::Message& title) {
  const auto kind = kind_named(id.substr(0, id.find('/')));
  if (kind == ProblemKind::kFilesVanished) {
    ended.lines.push_back(
        core::message("notify_vanished_ended",
                      "{}. Any that you have not restored are still missing from the folder.", title));
    ++ended.lapsed;
  } else if (kind == ProblemKind::kAtticEvicted) {
    ended.lines.push_back(core::message("notify_evicted_ended", "{}. It has not come back.", title));
    ++ended.lapsed;
  } else {
    ended.lines.push_back(core::message("notify_problem_ended", "Resolved: {}", title));
  }
}

core::Message summary_of_endings(const Endings& ended, std::ptrdiff_t open) {
  if (ended.lapsed > 0)
    return core::message("notify_summary_lapsed", "Alerts that have ended: {}. Still open: {}",
                         ended.lines.size(), open);
  if (open == 0) return core::message("notify_summary_all_resolved", "All problems are resolved");
  return core::message("notify_summary_resolved", "Resolved: {}. Still open: {}", ended.lines.size(), open);
}

/// Those whose end is to be sent now.
Endings take_ended(std::span<const Problem> problems, SentProblems& sent, core::WallTime now) {
  std::erase_if(sent, [now](const auto& entry) {
    return entry.second.is_resolved && std::chrono::abs(now - entry.second.ended) > kReturnWindow;
  });
  Endings ended;
  for (auto& [id, one] : sent) {
    if (one.is_resolved) continue;
    if (std::ranges::contains(problems, id, &Problem::id)) {
      one.ended = {};
      continue;
    }
    if (one.ended == core::WallTime()) one.ended = now;
    one.is_resolved = !one.has_returned || std::chrono::abs(now - one.ended) >= kQuietAfterReturn;
    if (one.is_resolved) add_ending(ended, id, one.title);
  }
  return ended;
}

bool is_news(const Problem& problem, const SentProblem& before, core::WallTime now) {
  if (before.at == core::WallTime() || before.is_resolved || (is_error(&problem) && !before.as_error))
    return true;
  return problem.amount > before.amount && std::chrono::abs(now - before.at) >= kGrowthPeriod;
}

/// Whether the problem with this id also ends when the other node is removed.
bool is_about_another_node(std::string_view id) {
  using enum ProblemKind;
  const auto is = [id](ProblemKind kind) { return id.starts_with(kind_name(kind)); };
  const bool is_own_disk = id.ends_with("/audio") || id.ends_with("/data");
  return is(kNodeOffline) || is(kRestoreTestFailed) ||
         ((is(kDiskFailed) || is(kDiskFull) || is(kWritesFailing)) && !is_own_disk);
}

}  // namespace

boost::json::value sent_problems_json(const SentProblems& sent) {
  boost::json::object all;
  for (const auto& [id, one] : sent)
    all[id] = core::with_message({{"at_ms", one.at.time_since_epoch().count()},
                                  {"error", one.as_error},
                                  {"amount", one.amount},
                                  {"ended_ms", one.ended.time_since_epoch().count()},
                                  {"resolved", one.is_resolved},
                                  {"returned", one.has_returned}},
                                 one.title);
  return all;
}

SentProblems sent_problems_from(const boost::json::value& saved) {
  SentProblems sent;
  for (const auto& entry : core::json_object(saved)) {
    const auto& one = entry.value();
    const auto time = [&one](const char* name) {
      return core::WallTime(std::chrono::milliseconds(core::json_number(one, name)));
    };
    sent[std::string(entry.key())] = {time("at_ms"),
                                      core::json_flag(one, "error"),
                                      core::json_number(one, "amount"),
                                      core::message_in(one),
                                      time("ended_ms"),
                                      core::json_flag(one, "resolved"),
                                      core::json_flag(one, "returned")};
  }
  return sent;
}

std::optional<Notification> next_notification(std::span<const Problem> problems, SentProblems& sent,
                                              const OperatorVoice& voice, core::WallTime now, bool is_alone,
                                              std::size_t bytes_max) {
  const bool missed_a_node = std::ranges::any_of(sent, [](const auto& entry) {
    return !entry.second.is_resolved && is_about_another_node(entry.first);
  });
  const auto ended = take_ended(problems, sent, now);
  const bool reminds = std::ranges::any_of(problems, [&](const Problem& problem) {
    const auto before = sent.find(problem.id);
    return problem.alert && before != sent.end() &&
           std::chrono::abs(now - before->second.at) >= kReminderPeriod;
  });
  std::vector<const Problem*> told;
  bool has_news = false;
  for (const Problem& problem : problems) {
    if (!problem.alert) continue;
    SentProblem& before = sent[problem.id];
    if (problem.current) before.amount = std::min(before.amount, problem.amount);
    const bool news = is_news(problem, before, now);
    if (!news && !reminds) continue;
    has_news = has_news || news;
    told.push_back(&problem);
    before = {.at = now,
              .as_error = is_error(&problem) || (before.as_error && !before.is_resolved),
              .amount = std::max(problem.amount, problem.current ? 0 : before.amount),
              .title = problem.title(),
              .has_returned = before.is_resolved};
  }
  if (told.empty() && ended.lines.empty()) return std::nullopt;

  core::Message summary = core::message("notify_summary_problems", "Problems: {}", told.size());
  if (told.size() == 1 && told.front()->kind() != ProblemKind::kOther) summary = told.front()->title();
  if (!has_news) summary = core::message("notify_summary_reminder", "{} (reminder)", summary);
  if (told.empty()) {
    const auto is_next = [now](const Problem& one) {
      return one.current && !one.alert && one.due && *one.due <= now;
    };
    const auto open =
        std::ranges::count_if(sent, [](const auto& entry) { return !entry.second.is_resolved; }) +
        std::ranges::count_if(problems, is_next);
    summary = summary_of_endings(ended, open);
  }
  if (told.empty() && missed_a_node && is_alone) {
    const auto advice = core::message("notify_node_gone",
                                      "The other node has left the cluster, so every song has one copy. "
                                      "Add a node with “kadenza cluster invite --friend NAME”.");
    return fitted_notification(core::message("notify_summary_alone", "Your music has no backup"), "warning",
                               voice, bytes_max,
                               [&](std::size_t bytes) { return one_line(voice.translate(advice), bytes); });
  }
  const char* type = std::ranges::any_of(told, is_error) ? "failure" : "warning";
  if (told.empty()) type = ended.lapsed > 0 ? "info" : "success";
  return fitted_notification(summary, type, voice, bytes_max, [&](std::size_t bytes) {
    return notification_body(told, ended.lines, voice, bytes);
  });
}

Notification test_notification(const OperatorVoice& voice, std::size_t bytes_max) {
  return fitted_notification(core::message("notify_test_title", "Test message"), "info", voice, bytes_max,
                             [&](std::size_t bytes) { return test_notification_body(voice, bytes); });
}

}  // namespace kadenza::operations
