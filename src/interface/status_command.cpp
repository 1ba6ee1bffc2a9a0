// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/status_command.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/ranges.h>

#include "core/backup_cause.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/command_line.hpp"
#include "interface/doctor_command.hpp"
#include "interface/health_command.hpp"
#include "interface/i18n.hpp"
#include "interface/link_scope.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

using core::BackupCause;

constexpr std::size_t kStatusProblemsMax = 5;
constexpr std::string_view kNoBackupRemedy = "risk_no_earlier_versions";

std::string status_sentence(const boost::json::value& message) {
  return printable(translated(core::message_in(message)));
}

std::string size_or_dash(const boost::json::value& card, std::string_view field) {
  if (core::json_member(card, field).is_null()) return "-";
  return format_bytes(static_cast<double>(core::json_number(card, field)));
}

bool has_backup_cause(const boost::json::value& folder, BackupCause cause) {
  return std::ranges::count(core::json_texts(folder, "causes"), name_of(cause)) > 0;
}

std::string backup_condition(const boost::json::value& folder) {
  const auto verdict = text_of(folder, "verdict");
  const auto has = [&folder](BackupCause cause) { return has_backup_cause(folder, cause); };
  if (core::json_flag(folder, "removed")) return tr("No longer read");
  if (verdict.empty()) return tr("No status yet");
  if (has(BackupCause::kRestoreTest)) return tr("Restore test failed");
  if (has(BackupCause::kOffline)) return tr("Folder offline");
  if (const auto files = core::json_number(folder, "files_in_one_zone"); verdict == "backed_up")
    return files > 0 ? trf("Copied; in one place only: {}", files) : tr("Backed up");
  if (verdict == "in_progress") return trf("Copying, {} left", size_or_dash(folder, "bytes_left"));
  if (has(BackupCause::kNoOtherNode)) return tr("No backup");
  if (has(BackupCause::kPaused)) return tr("Backup paused");
  return has(BackupCause::kNodesOffline) ? tr("Waiting for a node") : tr("Backup stuck");
}

std::string folder_condition(const boost::json::value& folder) {
  std::vector parts{backup_condition(folder)};
  if (!core::json_flag(folder, "online")) parts.front() = trf("{} (last known)", parts.front());
  if (const auto files = core::json_number(folder, "damaged")) parts.push_back(trf("damaged: {}", files));
  if (const auto files = core::json_number(folder, "changed")) parts.push_back(trf("changed: {}", files));
  if (const auto files = core::json_number(folder, "deleted")) parts.push_back(trf("deleted: {}", files));
  return fmt::format("{}", fmt::join(parts, "; "));
}

/// Null for the notices that the table or a problem shows.
const char* folder_notice_text(std::string_view name) {
  const auto kind = core::backup_cause_named(name);
  if (kind == BackupCause::kSameDisk) return tr("The backup is on the same disk as the folder.");
  if (kind == BackupCause::kPaused) return tr("Copying is paused.");
  if (kind == BackupCause::kIgnored) return tr("An ignore file keeps some audio out of the backup.");
  if (kind == BackupCause::kCorrupt) return tr("Some files were damaged before their first scan.");
  return nullptr;
}

void print_status_folders(Console& console, const boost::json::array& folders) {
  if (folders.empty()) return;
  Table table({true, false, false, false});
  table.add({{tr("Folder")}, {tr("Node")}, {tr("Size")}, {tr("Status")}});
  for (const auto& folder : folders)
    table.add({{text_of(folder, "path")},
               {text_of(folder, "node")},
               {size_or_dash(folder, "bytes")},
               {folder_condition(folder)}});
  console.out << '\n';
  table.print(console, 0);
  for (const auto& folder : folders) {
    for (const auto& kind : core::json_texts(folder, "notices")) {
      if (const char* text = folder_notice_text(kind))
        console.out << fmt::format("{} ({}): {}\n", text_of(folder, "path"), text_of(folder, "node"), text);
    }
  }
}

void print_status_nodes(Console& console, const boost::json::array& nodes) {
  std::set<std::string> zones;
  for (const auto& node : nodes) zones.insert(text_of(node, "zone"));
  zones.erase("");
  Table table({true, false, false, false});
  table.add({{tr("Node")}, {tr("Used")}, {tr("Free")}, {tr("Status")}});
  for (const auto& node : nodes) {
    const auto name = text_of(node, "name");
    std::string condition =
        core::json_flag(node, "online") ? online_node_condition(text_of(node, "disk")) : tr("Offline");
    if (!core::json_flag(node, "stores")) condition = trf("{}; stores no backups", condition);
    if (core::json_flag(node, "often_off")) condition = trf("{}; often off", condition);
    if (const auto zone = text_of(node, "zone"); zones.size() > 1 && !zone.empty())
      condition = trf("{}; zone {}", condition, zone);
    table.add({{core::json_flag(node, "self") ? trf("{} (this node)", name) : name},
               {size_or_dash(node, "used_bytes")},
               {size_or_dash(node, "free_bytes")},
               {condition}});
  }
  console.out << '\n';
  table.print(console, 0);
}

/// The detail has the cause or the commands that a remedy without a command lacks.
bool needs_detail(const boost::json::value& problem) {
  const auto& remedy = core::json_member(problem, "remedy");
  if (!remedy.is_object()) return true;
  // These details go on to steps that would do harm now: giving a node up, or writing to the disk.
  const auto id = text_of(remedy, "message_id");
  if (id == "remedy_node_offline" || id == "remedy_start_nodes" || id == kNoBackupRemedy) return false;
  return text_of(problem, "command").empty();
}

void print_status_problem(Console& console, const boost::json::value& problem) {
  const char* severity = text_of(problem, "severity") == "error" ? tr("Error") : tr("Warning");
  console.out << '\n' << styled(console, Style::kBold, severity) << ": ";
  if (const auto& title = core::json_member(problem, "title"); title.is_object())
    console.out << status_sentence(title) << "\n  ";
  const auto& remedy = core::json_member(problem, "remedy");
  const bool is_brief = !needs_detail(problem);
  if (auto albums = core::json_texts(problem, "albums"); is_brief && !albums.empty()) {
    if (core::json_flag(problem, "albums_partial")) albums.emplace_back("…");
    console.out << printable(fmt::format("{}", fmt::join(albums, "; "))) << "\n  ";
  }
  const auto text = status_sentence(is_brief ? remedy : problem);
  console.out << text << '\n';
  if (remedy.is_object() && !text.contains(status_sentence(remedy)))
    console.out << "  " << status_sentence(remedy) << '\n';
  const bool must_wait = text_of(remedy, "message_id") == kNoBackupRemedy;
  // A command that printable() has altered could do something else.
  if (const auto command = text_of(problem, "command");
      !command.empty() && command == core::json_text(problem, "command"))
    console.out << "  " << (must_wait ? trf("Only after that, run: {}", command) : trf("Run: {}", command))
                << '\n';
}

/// Whether the verdict has given the finding's cause, so that its own advice would mislead.
bool follows_from_verdict(const boost::json::value& finding, const boost::json::value& verdict) {
  const auto state = text_of(verdict, "state");
  if (state == "waiting") return !text_of(finding, "id").starts_with("node_offline");
  return (state == "copying" || text_of(verdict, "message_id") == "safety_other_folder") &&
         text_of(finding, "message_id") == "songs_too_few_copies";
}

void print_status_problems(Console& console, const boost::json::array& findings,
                           const boost::json::value& verdict) {
  std::vector<const boost::json::value*> problems;
  for (const auto& finding : findings) {
    if (text_of(finding, "severity") != "ok") problems.push_back(&finding);
  }
  const std::size_t total = problems.size();
  std::erase_if(problems, [&verdict](const auto* one) { return follows_from_verdict(*one, verdict); });
  // Beside a problem with a title, the others are mostly its consequences.
  const auto is_minor = [](const auto* one) { return core::json_member(*one, "title").is_null(); };
  if (!std::ranges::all_of(problems, is_minor)) std::erase_if(problems, is_minor);
  std::ranges::stable_partition(problems, [](const auto* one) { return core::json_flag(*one, "alert"); });
  problems.resize(std::min(problems.size(), kStatusProblemsMax));
  for (const auto* problem : problems) print_status_problem(console, *problem);
  if (total > problems.size())
    console.out << '\n'
                << trf("More findings: {}. “kadenza doctor” lists them all.", total - problems.size())
                << '\n';
}

void print_next_steps(Console& console, const boost::json::value& report) {
  const auto has_deleted = [](const auto& folder) {
    return core::json_flag(folder, "local") && core::json_number(folder, "deleted") > 0 &&
           !has_backup_cause(folder, BackupCause::kNoOtherNode);
  };
  const auto is_advised = [&report](std::string_view command) {
    return std::ranges::any_of(list_of(report, "findings"), [command](const auto& one) {
      return text_of(one, "severity") != "ok" && text_of(one, "detail").contains(command);
    });
  };
  std::string steps;
  if (std::ranges::none_of(list_of(report, "folders"),
                           [](const auto& one) { return core::json_flag(one, "local"); }))
    steps += trf("This node has no library folder. Add one with “kadenza folder add PATH”.") + '\n';
  if (std::ranges::any_of(list_of(report, "folders"), has_deleted) && !is_advised("folder restore"))
    steps +=
        trf("To get a deleted album back, run “kadenza folder restore PATH” with its former path.") + '\n';
  // A standalone node has no id, and cannot invite.
  if (const auto& nodes = list_of(report, "nodes");
      nodes.size() == 1 && !text_of(nodes[0], "id").empty() && !is_advised("cluster invite"))
    steps += trf("To back up to a friend, run “kadenza cluster invite --friend NAME”.") + '\n';
  for (const auto& finding : list_of(report, "findings")) {
    const auto id = text_of(finding, "message_id");
    if (id == "notify_not_configured" || id == "cluster_in_one_zone" || id == "songs_copying_to_zone" ||
        id == "songs_maybe_in_one_zone" || id == "files_copying_to_zone")
      steps += status_sentence(finding) + '\n';
    // Its detail goes on to a step that would do harm now.
    if (id == "no_member_responds")
      steps += trf("If the other nodes are on, their addresses may have changed. Restart this node with "
                   "“--bootstrap HOST:PORT”, giving the RPC address of any of them; that deletes nothing.") +
               '\n';
  }
  if (!steps.empty()) console.out << '\n' << steps;
}

ExitCode run_status(const CommandLine& line, Console& console) {
  const auto report = ask_node(line.data_folder(), "safety", {});
  if (!report) return explain_failed_check(line, console, report.error());
  const auto& verdict = core::json_member(*report, "verdict");
  if (line.client.json) {
    console.out << boost::json::serialize(*report) << '\n';
  } else {
    console.out << styled(console, Style::kBold, status_sentence(verdict)) << '\n';
    print_status_folders(console, list_of(*report, "folders"));
    print_status_nodes(console, list_of(*report, "nodes"));
    print_status_problems(console, list_of(*report, "findings"), verdict);
    print_next_steps(console, *report);
    print_address_advice(console, line.data_folder());
  }
  const auto state = text_of(verdict, "state");
  return state == "safe" || state == "copying" || state == "waiting" ? ExitCode::kOk : ExitCode::kFailed;
}

}  // namespace

void add_status_command(CommandLine& line) {
  CLI::App* status =
      line.app.add_subcommand("status", tr("Show whether your music is safe: folders, nodes and problems"));
  status->footer(tr(
      "Run this on the node's host, as the user that runs the node.\n"
      "Exits with 0 if there is nothing to do, with 1 if music has no backup or needs attention, and with 3\n"
      "if the node is not running.\n"
      "Examples:\n"
      "  kadenza status\n"
      "  kadenza status --json | jq -r .verdict.state"));
  line.add_node_options(*status);
  line.on_run(*status, [&line](Console& console) { return run_status(line, console); });
}

}  // namespace kadenza::interface
