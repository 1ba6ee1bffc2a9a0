// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/folder_view.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include "core/backup_cause.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

const char* folder_state_label(const boost::json::value& folder) {
  const std::string state = text_of(folder, "state");
  if (state == "scanning") return tr("Scanning");
  if (state == "offline") return tr("Offline");
  if (state == "waiting") return tr("Waiting");
  return tr("Scanned");
}

std::optional<core::BackupCause> cause_of(const boost::json::value& entry) {
  return core::backup_cause_named(text_of(entry, "kind"));
}

const char* verdict_label(const boost::json::value& folder) {
  const std::string verdict = text_of(folder, "verdict");
  const auto is_restore = [](const boost::json::value& one) {
    return cause_of(one) == core::BackupCause::kRestoring;
  };
  if (std::ranges::any_of(list_of(folder, "causes"), is_restore)) return tr("Restore stuck");
  if (std::ranges::any_of(list_of(folder, "notices"), is_restore)) return tr("Restore in progress");
  const auto is_test = [](const boost::json::value& one) {
    return cause_of(one) == core::BackupCause::kRestoreTest;
  };
  if (std::ranges::any_of(list_of(folder, "causes"), is_test)) return tr("Restore test failed");
  if (verdict == "backed_up")
    return list_of(folder, "causes").empty() ? tr("Backed up") : tr("Backed up, with damaged files");
  if (verdict == "in_progress") return tr("Backup in progress");
  if (const auto& causes = list_of(folder, "causes");
      causes.size() == 1 && cause_of(causes[0]) == core::BackupCause::kPaused)
    return tr("Backup paused");
  return tr("Backup stuck");
}

const char* coverage_label(std::string_view coverage) {
  if (coverage == "exact") return tr("Restorable exactly");
  if (coverage == "pending") return tr("Not backed up yet");
  if (coverage == "other_rip") return tr("Covered by another rip");
  if (coverage == "deleted") return tr("Deleted, restorable");
  if (coverage == "missing") return tr("Deleted, no copy");
  if (coverage == "unknown") return tr("Unknown while nodes are offline");
  return tr("Not covered");
}

std::string translated_member(const boost::json::value& answer, std::string_view name) {
  const auto* member = answer.as_object().if_contains(name);
  return member != nullptr ? printable(translated(core::message_in(*member))) : std::string();
}

std::string time_left(std::uint64_t seconds) {
  const auto minutes = (seconds + 59) / 60;
  if (minutes < 120) return trf("{} min", minutes);
  return minutes < 48 * 60 ? trf("{} hours", (minutes + 30) / 60) : trf("{} days", (minutes + 720) / 1440);
}

std::string size_at(const boost::json::value& answer, std::string_view pointer) {
  return format_bytes(static_cast<double>(core::json_number(core::json_at(answer, pointer))));
}

void print_backup_estimate(Console& console, const boost::json::value& folder) {
  if (core::json_number(core::json_at(folder, "/backup/bytes_needed")) > 0)
    console.out << "  "
                << trf("A whole backup takes {} on other nodes.", size_at(folder, "/backup/bytes_needed"))
                << '\n';
  if (core::json_number(core::json_at(folder, "/backup/bytes_per_second")) > 0) {
    console.out << "  "
                << trf("Backup: {} left at {}/s, about {}.", size_at(folder, "/backup/bytes_left"),
                       size_at(folder, "/backup/bytes_per_second"),
                       time_left(core::json_number(core::json_at(folder, "/backup/seconds_left"))))
                << '\n';
  } else if (core::json_number(core::json_at(folder, "/backup/bytes_left")) > 0 &&
             text_of(folder, "verdict") != "stuck") {
    console.out << "  "
                << trf("Backup: {} left. An estimate follows once files are being copied.",
                       size_at(folder, "/backup/bytes_left"))
                << '\n';
  }
}

}  // namespace

void print_inherited_folders(Console& console, const boost::json::value& answer) {
  for (const auto& restore : list_of(answer, "restores")) {
    if (text_of(restore, "phase") != "inherited") continue;
    console.out << styled(console, Style::kBold, text_of(restore, "path")) << "  " << tr("Not restored yet")
                << "\n  " << printable(translated(core::message_in(restore))) << '\n';
  }
}

void print_folder_list(Console& console, const boost::json::value& answer) {
  print_inherited_folders(console, answer);
  if (const auto& folders = list_of(answer, "folders"); folders.empty()) {
    if (list_of(answer, "restores").empty())
      console.out << tr("This node has no library folder. Add one with “kadenza folder add PATH”.") << '\n';
  } else {
    Table table({false, true, false, false});
    table.add({{"ID"}, {tr("Folder")}, {tr("Owner")}, {tr("Status")}});
    for (const auto& folder : folders) {
      table.add({{text_of(folder, "id")},
                 {text_of(folder, "path")},
                 {text_of(folder, "owner")},
                 {folder_state_label(folder)}});
    }
    table.print(console, 0);
  }
  const auto& others = list_of(answer, "others");
  if (others.empty()) return;
  console.out << '\n' << tr("Other folders that can be restored here:") << '\n';
  Table table({false, true, false, false});
  table.add({{"ID"}, {tr("Folder")}, {tr("Owner")}, {tr("Node")}});
  for (const auto& folder : others) {
    table.add({{text_of(folder, "id")},
               {text_of(folder, "path")},
               {text_of(folder, "owner")},
               {text_of(folder, "node")}});
  }
  table.print(console, 0);
}

void print_scan_result(Console& console, const boost::json::value& folder) {
  const auto count = [&folder](const char* name) {
    return core::json_number(core::json_at(folder, std::string("/scan/") + name));
  };
  console.out << text_of(folder, "path") << ": ";
  if (const auto problem = translated_member(folder, "problem"); !problem.empty()) {
    console.out << problem << '\n';
    return;
  }
  console.out << trf("{} added, {} already there, {} updated, {} moved, {} deleted, {} refused",
                     count("added"), count("existing"), count("updated"), count("moved"), count("deleted"),
                     count("refused"))
              << '\n';
  if (count("refused") > 0)
    console.out << tr("“kadenza folder status --files” says why files were refused.") << '\n';
  print_warnings(folder, console.err);
  if (count("suspect") > 0)
    console.out << trf("Files that seem damaged: {}. See “kadenza folder status”.", count("suspect")) << '\n';
  if (count("changed") > 0)
    console.out << trf("Files whose audio has changed: {}. See “kadenza folder status”.", count("changed"))
                << '\n';
  if (count("unsettled") > 0)
    console.out << trf("Still being written, and read when finished: {}", count("unsettled")) << '\n';
  if (count("released_bytes") > 0)
    console.out << trf("Released {} of duplicate copies.", size_at(folder, "/scan/released_bytes")) << '\n';
  if (count("copies_kept") > 0)
    console.out
        << trf("Stored copies that were kept: {}. They are still needed here, or no other online node "
               "has an intact copy.",
               count("copies_kept"))
        << '\n';
}

void print_folder_status(Console& console, const boost::json::value& folder) {
  console.out << styled(console, Style::kBold, text_of(folder, "path")) << "  " << verdict_label(folder);
  if (text_of(folder, "state") != "idle") console.out << "  " << folder_state_label(folder);
  if (text_of(folder, "state") == "scanning")
    console.out << ' ' << core::json_number(core::json_at(folder, "/scan/files_done")) << '/'
                << core::json_number(core::json_at(folder, "/scan/files"));
  console.out << '\n';
  if (const auto problem = translated_member(folder, "problem");
      !problem.empty() && list_of(folder, "causes").empty())
    console.out << "  " << problem << '\n';
  for (const auto& cause : list_of(folder, "causes"))
    console.out << "  " << printable(translated(core::message_in(cause))) << '\n';
  if (const auto* suspect = folder.as_object().if_contains("suspect");
      suspect != nullptr && list_of(folder, "files").empty()) {
    for (const auto& file : list_of(*suspect, "files")) print_folder_file(console, file);
  }
  for (const auto& notice : list_of(folder, "notices"))
    console.out << "  " << printable(translated(core::message_in(notice))) << '\n';
  for (const auto& warning : list_of(folder, "warnings"))
    console.out << "  " << printable(translated(core::message_in(warning))) << '\n';
  Table table({false, false, false});
  for (const std::string name :
       {"exact", "pending", "other_rip", "not_covered", "unknown", "deleted", "missing"}) {
    const auto files = core::json_number(core::json_at(folder, "/coverage/" + name + "/files"));
    if (files == 0 && name != "exact") continue;
    table.add({{coverage_label(name)},
               {fmt::format(fmt::runtime(trn("{} file", "{} files", files)), files)},
               {size_at(folder, "/coverage/" + name + "/bytes")}});
  }
  table.print(console, 2);
  if (const auto replaced = core::json_number(folder, "replaced"); replaced > 0)
    console.out << "  " << trf("Deleted files that another encoding has replaced: {}.", replaced) << '\n';
  print_backup_estimate(console, folder);
  if (const auto& test = core::json_member(folder, "restore_test");
      test.is_object() && core::json_flag(core::json_at(folder, "/backup/possible"))) {
    const auto passed = text_of(test, "passed").substr(0, 10);
    console.out << "  "
                << (passed.empty()
                        ? tr("No restore test has passed yet. “kadenza folder verify” runs one now.")
                        : trf("The restore test last passed on {}.", passed))
                << '\n';
  }
  if (core::json_flag(folder, "browsable")) console.out << "  " << tr("Every user can browse it.") << '\n';
  if (folder.as_object().contains("companions") && !core::json_flag(folder, "companions"))
    console.out << "  "
                << tr("Only songs are backed up. Run “kadenza folder add” on it again to include covers, "
                      "logs and other audio.")
                << '\n';
  // With any other cause, the stored copies may be the ones that rescue the folder.
  const auto is_harmless = [](const boost::json::value& cause) {
    return cause_of(cause) == core::BackupCause::kNoOtherNode;
  };
  if (core::json_number(folder, "duplicate_bytes") > 0 &&
      std::ranges::all_of(list_of(folder, "causes"), is_harmless)) {
    console.out << "  "
                << trf("This node also stores {} of these files. “kadenza folder scan --release-copies” "
                       "frees those that neither a friend's backup nor the trash needs.",
                       size_at(folder, "/duplicate_bytes"))
                << '\n';
    if (!list_of(folder, "causes").empty())
      console.out << "  "
                  << tr("Do not run it until another node has a backup: these are the only other copies.")
                  << '\n';
  }
}

void print_backup_scope(Console& console, const boost::json::value& folder) {
  console.out << (core::json_flag(folder, "all_files")
                      ? tr("Every file in this folder will be copied to the other nodes, unencrypted.")
                      : tr("Its audio files, music disc images and playlists, and the pictures, texts, logs "
                           "and PDFs beside "
                           "them, will be "
                           "copied to the other nodes, unencrypted."))
              << '\n'
              << tr("Leave files out with --exclude, or take one back with “kadenza folder erase”.") << '\n';
  if (core::json_flag(folder, "browsable"))
    console.out
        << tr("Every user can see the names of its directories and song files. Undo that with “kadenza "
              "folder add PATH --no-browsable”.")
        << '\n';
  console.out << std::flush;
}

void print_folder_file(Console& console, const boost::json::value& file) {
  console.out << "  "
              << (core::json_flag(file, "suspect") ? tr("Damaged")
                                                   : coverage_label(text_of(file, "coverage")))
              << (core::json_flag(file, "changed") ? tr(", changed") : "") << ": " << text_of(file, "path");
  if (const auto reason = translated_member(file, "reason"); !reason.empty())
    console.out << " (" << reason << ')';
  console.out << '\n';
}

}  // namespace kadenza::interface
