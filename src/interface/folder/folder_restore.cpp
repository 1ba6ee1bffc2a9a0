// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/folder_restore.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/chrono.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/container.hpp"
#include "core/disk_id.hpp"
#include "core/file_system.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "core/shell_word.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/folder/restore_reporter.hpp"
#include "interface/folder/restore_selection.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/secret_input.hpp"
#include "interface/stopped_node.hpp"

namespace kadenza::interface {
namespace {

std::string folder_command_for(const RestoreOptions& options, const std::string& arguments) {
  if (is_service_folder(options.data)) return fmt::format("{} folder {}", "sudo kadenza", arguments);
  return fmt::format("{} folder {} --data {}",
                     std::getenv("SUDO_UID") != nullptr ? "sudo kadenza" : "kadenza", arguments,
                     core::shell_word(printable(options.data.string())));
}

/// The packaged service cannot see home directories, and needs kadenza-add-folder to mount one.
std::string add_command_for(const RestoreOptions& options, const boost::json::value& report) {
  const auto arguments = core::shell_word(text_of(report, "to")) + " --id " + text_of(report, "id");
  if (is_service_folder(options.data)) return "sudo kadenza-add-folder " + arguments;
  return folder_command_for(options, "add " + arguments);
}

std::string forgotten_advice(const RestoreOptions& options, const boost::json::value& folder) {
  const auto id = text_of(folder, "id"), path = text_of(folder, "path");
  return trf(
      "The folder {} was forgotten. To get it as it was on a date before that, run “{}”. Then “kadenza "
      "folder "
      "add FOLDER” starts a new backup. For 30 days, “kadenza trash restore --folder {} --to FOLDER” also "
      "writes its deleted files and earlier versions, but identical files only once.",
      path.empty() ? id : path, folder_command_for(options, "restore " + id + " --at DATE --to FOLDER"), id);
}

void print_omissions(const boost::json::value& report, Console& console) {
  if (const auto count = core::json_number(report, "skipped"); count > 0)
    console.out << trf("Deleted files that were skipped: {}.", count) << '\n';
  if (const auto count = core::json_number(report, "replaced"); count > 0)
    console.out << trf("Deleted files that were left out, because another encoding has replaced them: {}. To "
                       "write them too, add --replaced.",
                       count)
                << '\n';
  if (const auto count = core::json_number(report, "other_rips_left"); count > 0)
    console.out << trf("Songs that the backup has only with other tags or as another rip: {}. To write "
                       "those, run this again with --other-rips.",
                       count)
                << '\n';
  if (const auto count = core::json_number(report, "newer"); count > 0)
    console.out << trf("Files that have changed on this disk since their backup, and stay as they are: {}.",
                       count)
                << '\n';
  if (core::json_number(report, "skipped") >
      core::json_number(report, "restored") + core::json_number(report, "present"))
    console.out << tr("That is most of the folder. If they were lost with a disk, run this without "
                      "--skip-deleted, or with --at and a date before the loss.")
                << '\n';
  if (const auto count = core::json_number(report, "left_out"); count > 0)
    console.out
        << trf("Other files that were never backed up, because the folder was added without --all-files: {}.",
               count)
        << '\n';
  if (const auto count = core::json_number(report, "originals_left"); count > 0)
    console.out << trf("Other versions of files whose audio has changed: {}. To write them, run this with "
                       "--originals --to FOLDER.",
                       count)
                << '\n';
  if (const auto count = core::json_number(report, "unlisted"); count > 0) {
    console.out << trf("Files whose names were not backed up: {}. They go to “Kadenza recovered”, and may be "
                       "newer versions of restored files.",
                       count)
                << '\n';
  }
}

/// The packaged service cannot see home directories. If this fails, the node says that it cannot see the
/// path.
void expose_to_service(std::string path) {
  std::string program = "/usr/sbin/kadenza-add-folder", option = "--expose";
  const std::array<char*, 4> arguments{program.data(), option.data(), path.data(), nullptr};
  pid_t child = 0;
  if (::posix_spawn(&child, program.c_str(), nullptr, nullptr, arguments.data(), environ) == 0)
    ::waitpid(child, nullptr, 0);
}

bool is_missing_or_empty(const std::filesystem::path& directory) {
  std::error_code missing;
  return std::filesystem::is_empty(directory, missing) || missing;
}

std::filesystem::path nearest_directory(std::filesystem::path place) {
  std::error_code ignored;
  while (place.has_relative_path() && !std::filesystem::is_directory(place, ignored))
    place = place.parent_path();
  return place;
}

bool is_same_mount(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::array<struct stat, 2> status{};
  return ::stat(one.c_str(), &status.front()) == 0 && ::stat(other.c_str(), &status.back()) == 0 &&
         status.front().st_dev == status.back().st_dev;
}

/// The entry of this folder among the `restores` of an answer, or null.
const boost::json::value& restore_in(const boost::json::value& answer, const std::string& id) {
  for (const auto& restore : list_of(answer, "restores")) {
    if (text_of(restore, "id") == id) return restore;
  }
  return core::json_or_null(nullptr);
}

void print_folder_options(const boost::json::value& plan, Console& console) {
  std::string options;
  if (core::json_flag(plan, "all_files")) options += " --all-files";
  if (core::json_flag(plan, "browsable")) options += " --browsable";
  if (!core::json_flag(plan, "guess")) options += " --no-guess";
  if (const auto encoding = text_of(plan, "encoding"); !encoding.empty())
    options += " --encoding " + encoding;
  for (const auto& pattern : core::json_texts(plan, "exclude"))
    options += " --exclude " + core::shell_word(printable(pattern));
  console.out << (options.empty() ? std::string(tr("It had the default options."))
                                  : trf("Its options:{}", options))
              << '\n';
  if (!plan.as_object().contains("exclude"))
    console.out << tr("Its exclusions are not known. If you put excluded files back, first exclude them "
                      "again with “kadenza folder add PATH --exclude PATTERN”.")
                << '\n';
  print_backup_scope(console, plan);
}

/// The restore of one folder. `folder` is the answer of `folder.find`.
class FolderRestore {
 public:
  FolderRestore(RestoreOptions options, const boost::json::value& folder,
                const boost::json::value& restorable, Console& console)
      : options_(std::move(options)),
        folder_(folder),
        restorable_(restorable),
        console_(console),
        root_(core::json_text(folder, "path")),
        to_(options_.to.empty() ? root_ : options_.to),
        reads_it_(core::json_flag(folder, "local") && to_ == root_) {
    options_.folder = text_of(folder, "id");
  }

  /// `is_named`: the user has chosen the folder. Returns the report.
  core::Result<boost::json::value> run(bool is_named) {
    if (!is_named) KADENZA_TRY_VOID(check_not_a_friends());
    KADENZA_TRY_VOID(offer_takeover(is_named));
    KADENZA_TRY_VOID(confirm_mixing());
    KADENZA_TRY(auto backup, list_backup(options_));
    if (has_disk_survived(backup)) {
      options_.skip_deleted = options_.keeps_newer = true;
      KADENZA_TRY(backup, list_backup(options_));
      if (!options_.json && backup.skipped > 0)
        console_.out << tr("This disk still has the folder, so files that were deleted from it stay in the "
                           "backup. To get an album back, restore its directory.")
                     << '\n';
    }
    if (backup.restorable_since_ms != 0)
      console_.err
          << trf("Warning: the backup is complete only since {}, so files of that date may be missing.",
                 fmt::format("{:%F}",
                             fmt::localtime(static_cast<std::time_t>(backup.restorable_since_ms / 1000))))
          << '\n';
    KADENZA_TRY_VOID(check_not_empty(backup));
    const auto absent = absent_of(backup);
    if (absent.files == 0) KADENZA_TRY_VOID(check_namesakes());
    if (!options_.dry_run) KADENZA_TRY_VOID(check_mounted());
    const auto is_deleted = [](const boost::json::value& entry) { return core::json_flag(entry, "deleted"); };
    if (const auto deleted = std::ranges::count_if(backup.files, is_deleted);
        deleted > 0 && is_whole_folder() && !options_.json)
      console_.out
          << trf("Files that had been deleted, and are included: {}. --skip-deleted leaves them out.",
                 deleted)
          << '\n';
    if (!options_.dry_run) KADENZA_TRY_VOID(check_space(absent));
    begin_["partial"] = !is_whole_folder();
    begin_["empty"] = is_missing_or_empty(to_);
    KADENZA_TRY(const auto target, RestoreTarget::open(to_, !options_.dry_run));
    if (!options_.dry_run) KADENZA_TRY_VOID(target.check_writable(absent.directories));
    if (is_in_memory())
      console_.err << trf("Warning: {} is in memory, and is lost when the container stops. Mount a folder of "
                          "the host, and give that with --to.",
                          printable(to_))
                   << '\n';
    RestoreReporter reporter(options_, absent.bytes);
    const bool is_tracked = is_known_to_node();
    if (is_tracked) {
      if (reads_it_ && is_service_folder(options_.data)) expose_to_service(to_);
      begin_["folder"] = options_.folder;
      begin_["to"] = valid_utf8(to_);
      KADENZA_TRY_VOID(ask_node(options_.data, "restore.begin", begin_));
      reporter.flush();
    }
    const EntryDone report_entry = [&](const boost::json::value& entry, bool written) {
      if (is_tracked) reporter.add(entry, written);
    };
    auto ran = restore_entries(options_, target, backup, report_entry, console_);
    // So that status no longer shows a running restore.
    if (!ran && is_tracked && is_whole_folder())
      (void)ask_node(options_.data, "restore.finish", {{"folder", options_.folder}, {"partial", true}});
    KADENZA_TRY(auto report, std::move(ran));
    report["id"] = options_.folder;
    report["to"] = valid_utf8(to_);
    report["dry_run"] = options_.dry_run;
    if (!core::json_flag(folder_, "complete")) report["complete"] = false;
    if (backup.restorable_since_ms != 0) report["restorable_since_ms"] = backup.restorable_since_ms;
    if (is_tracked) {
      reporter.flush();
      KADENZA_TRY(const auto state,
                  ask_node(options_.data, "restore.finish",
                           {{"folder", options_.folder},
                            {"conflicts", options_.at ? 0 : core::json_number(report, "conflicts")},
                            {"partial", !is_whole_folder()},
                            {"settled", !core::json_flag(report, "retry")}}));
      if (const auto& left = restore_in(state, options_.folder); reads_it_ && !left.is_null())
        report["unfinished"] = left;
    }
    return boost::json::value(std::move(report));
  }

  bool reads_it() const { return reads_it_; }

  void print_next_step(const boost::json::value& report) const {
    auto& out = console_.out;
    if (options_.at && options_.to.empty() && core::json_number(report, "failed") > 0)
      out << tr("Restore overwrites nothing. To get every file of that date, give an empty folder with --to.")
          << '\n';
    const bool is_empty = core::json_number(report, "restored") + core::json_number(report, "present") == 0;
    if (const auto* unfinished = report.as_object().if_contains("unfinished")) {
      out << printable(translated(core::message_in(*unfinished))) << '\n';
      if (!list_of(report, "renamed").empty())
        out << trf("The node still expects the old names. If nothing else is missing, run “{} --cancel”, and "
                   "it "
                   "takes those files as renamed.",
                   restore_command(options_.folder))
            << '\n';
    } else if (options_.dry_run || options_.originals || !options_.within.empty() || is_in_memory() ||
               folder_.as_object().contains("taken_over")) {
      return;
    } else if (reads_it_) {
      out << trf("The node reads {} in place. “kadenza folder status” shows its scan and backup.",
                 printable(to_))
          << '\n';
    } else if (!core::json_flag(folder_, "local")) {
      // Adding it would take the folder from its node, and make this copy its current state.
      const auto plan = ask_node(options_.data, "restore.plan", {{"folder", options_.folder}});
      if (options_.at || is_empty || (plan && !core::json_flag(*plan, "lost"))) return;
      if (plan && is_friends_namesake(folder_, *plan)) return;
      const bool is_taken = is_lost_ && own_folder_at_target() != nullptr;
      const auto command =
          is_taken ? restore_command(options_.folder) + " --yes" : add_command_for(options_, report);
      out << (plan && core::json_flag(*plan, "offline")
                  ? trf("The node {} is offline, and keeps its folder. This is only a copy of it.",
                        text_of(folder_, "node"))
                  : trf("To read it in place on this node, run: {}", command))
          << '\n';
    } else if (!options_.at && !is_empty && !is_configured()) {
      out << trf("To read it instead of {}, run: {}", printable(root_),
                 folder_command_for(options_, "remove " + options_.folder) + " && " +
                     add_command_for(options_, report))
          << '\n';
    }
  }

 private:
  struct Absent {
    std::uint64_t files = 0, bytes = 0;
    std::uint64_t spare_bytes = 0;                ///< which the node frees as the files come back
    std::set<std::filesystem::path> directories;  ///< the nearest that exist, above the files to write
  };

  std::string restore_command(const std::string& id) const {
    return folder_command_for(options_, "restore " + id);
  }
  bool is_whole_folder() const { return !options_.at && !options_.originals && options_.within.empty(); }

  bool is_in_memory() const {
    return core::is_in_container() && core::file_system_of(nearest_directory(to_)).type == "tmpfs";
  }
  bool is_configured() const {
    return std::ranges::any_of(list_of(restorable_, "folders"), [this](const auto& own) {
      return text_of(own, "id") == options_.folder && text_of(own, "source") == "config";
    });
  }

  const boost::json::value* own_folder_at_target() const {
    for (const auto& own : list_of(restorable_, "folders")) {
      if (core::json_text(own, "path") == to_) return &own;
    }
    return nullptr;
  }

  /// Whether `other` only shares its path with this node's folder, as all do that use the compose file: its
  /// node is still a member, or it was somebody else's. Taking it over would displace this node's folder.
  bool is_friends_namesake(const boost::json::value& other, const boost::json::value& plan) const {
    const auto* own = own_folder_at_target();
    if (own == nullptr) return false;
    return core::json_flag(plan, "offline") ||
           (core::json_flag(plan, "removed") && text_of(other, "owner") != text_of(*own, "owner"));
  }

  /// Whether the restore concerns the node's scans or repair.
  bool is_known_to_node() const {
    return !options_.dry_run && (reads_it_ || (is_whole_folder() && !core::json_flag(folder_, "local")));
  }

  /// A node without folders would otherwise get the cluster's only one, at its owner's path.
  core::Result<void> check_not_a_friends() const {
    if (!options_.to.empty() || core::json_flag(folder_, "local")) return {};
    for (const auto& other : list_of(restorable_, "others")) {
      if (text_of(other, "id") == options_.folder && core::json_flag(other, "forgotten"))
        return core::fail(core::Errc::kNotFound, forgotten_advice(options_, other));
    }
    KADENZA_TRY(const auto plan, ask_node(options_.data, "restore.plan", {{"folder", options_.folder}}));
    if (core::json_flag(plan, "lost")) return {};
    return core::fail(
        core::Errc::kNotFound,
        trf("This node has no folder to restore. The node {} reads {}; to copy that, run: {}",
            text_of(folder_, "node"), printable(root_), restore_command(options_.folder) + " --to FOLDER"));
  }

  /// Any member can write a folder's path and options, so the operator sees them before the node reads it.
  core::Result<void> offer_takeover(bool is_named) {
    if (reads_it_ || to_ != root_ || !is_known_to_node()) return {};
    KADENZA_TRY(const auto plan, ask_node(options_.data, "restore.plan", {{"folder", options_.folder}}));
    is_lost_ = core::json_flag(plan, "lost");
    const bool is_inherited = !restore_in(restorable_, options_.folder).is_null();
    const bool may_ask = !options_.json && ::isatty(STDIN_FILENO) != 0;
    // A script that names the folder gets only its files.
    if (!is_lost_ || (!options_.confirmed && !may_ask && (is_named || !is_inherited))) return {};
    if (!options_.json) {
      console_.out << trf("The node {} read {} ({}) for the account {}.", text_of(folder_, "node"),
                          printable(root_),
                          format_bytes(static_cast<double>(core::json_number(folder_, "bytes"))),
                          text_of(folder_, "owner"))
                   << '\n';
      print_folder_options(plan, console_);
    }
    const bool displaces = is_friends_namesake(folder_, plan);
    if (displaces) {
      console_.err
          << trf("Warning: this node has its own folder at {}. The folder of {} would replace it and "
                 "take in its files, and its own backup and history could be deleted. Go on only if "
                 "that was your machine, and it is gone for good.",
                 printable(to_), text_of(folder_, "node"))
          << '\n';
    } else if (core::json_flag(plan, "offline")) {
      console_.err << trf("Warning: the node {} is only offline, and would stop backing this folder up. Go "
                          "on only if that was your machine, and it is gone for good.",
                          text_of(folder_, "node"))
                   << '\n';
    }
    reads_it_ =
        (options_.confirmed && !(displaces && may_ask)) ||
        (may_ask && confirms(console_, tr("Restore it there, and read it on this node from now on? [y/N] ")));
    if (!reads_it_)
      return core::fail(
          core::Errc::kConflict,
          tr("Nothing was restored. Confirm at a terminal, add --yes, or choose another place with --to."));
    begin_ = {{"take_over", true}, {"all_files", core::json_flag(plan, "all_files")}};
    return {};
  }

  /// Friends often use the same path, such as /music in containers. A script is only warned.
  core::Result<void> confirm_mixing() const {
    if (reads_it_ || !options_.to.empty() || core::json_flag(folder_, "local")) return {};
    const auto holds_it = [this](const auto& own) {
      return path_within(std::string(core::json_text(own, "path")), to_).has_value();
    };
    if (std::ranges::none_of(list_of(restorable_, "folders"), holds_it)) return {};
    console_.err
        << trf("Warning: this is a folder of the node {}, and {} is in a library folder of this "
               "node. The files will be mixed with yours, unless you choose another place with --to.",
               text_of(folder_, "node"), printable(to_))
        << '\n';
    if (options_.confirmed || options_.dry_run || options_.json || ::isatty(STDIN_FILENO) == 0 ||
        confirms(console_, tr("Restore it there? [y/N] ")))
      return {};
    return core::fail(
        core::Errc::kConflict,
        tr("Nothing was restored. Confirm at a terminal, add --yes, or choose another place with --to."));
  }

  core::Result<void> check_not_empty(const BackupEntries& backup) const {
    if (!backup.files.empty() || backup.skipped > 0 || !backup.complete || options_.originals) return {};
    if (!options_.within.empty()) {
      return core::fail(core::Errc::kNotFound,
                        trf("The backup has nothing at {}. “kadenza folder status --files” lists its paths. "
                            "For one that was renamed or pruned, give an earlier date with --at.",
                            printable(root_ + '/' + options_.within)));
    }
    if (options_.at)
      return core::fail(core::Errc::kNotFound,
                        tr("The backup has no files of that date. Give one after the folder's first scan."));
    if (const auto* taken = folder_.as_object().if_contains("taken_over")) {
      return core::fail(core::Errc::kNotFound,
                        translated(core::message_in(*taken)) + ' ' +
                            tr("The backup lists no files. See “kadenza trash list”."));
    }
    if (!core::json_flag(folder_, "local")) return {};
    return core::fail(core::Errc::kNotFound, trf("This node's folder {} has no known files. To restore a "
                                                 "lost folder, give its id from “kadenza folder list”.",
                                                 printable(root_)));
  }

  /// A new machine with another name may read the lost folder's path already. But friends use the same paths
  /// too, so the user decides.
  core::Result<void> check_namesakes() const {
    if (!core::json_flag(folder_, "local") || !is_whole_folder() ||
        !restore_in(restorable_, options_.folder).is_null())
      return {};
    for (const auto& other : list_of(restorable_, "others")) {
      if (core::json_text(other, "path") != root_) continue;
      const auto plan = ask_node(options_.data, "restore.plan", {{"folder", text_of(other, "id")}});
      if (!plan || !core::json_flag(*plan, "lost")) continue;
      const auto found = ask_node(options_.data, "folder.find", {{"folder", text_of(other, "id")}});
      if (is_friends_namesake(found ? *found : other, *plan)) continue;
      return core::fail(core::Errc::kConflict,
                        trf("This node's folder {} lacks no file, but the node {} had another folder at that "
                            "path. If that was your machine, run: {}",
                            printable(root_), text_of(other, "node"), restore_command(text_of(other, "id"))));
    }
    return {};
  }

  /// Whether a lost machine's folder is still at its path: most files are there with their dates, and no
  /// restore has written them.
  bool has_disk_survived(const BackupEntries& backup) const {
    const auto& earlier = restore_in(restorable_, options_.folder);
    if (!is_lost_ || !reads_it_ || options_.replaced ||
        (!earlier.is_null() && text_of(earlier, "phase") != "inherited"))
      return false;
    const auto target = RestoreTarget::open(to_, false);
    if (!target) return false;
    std::int64_t lead = 0;
    for (const auto& entry : backup.files) {
      const auto file = restored_file(entry);
      if (core::json_flag(entry, "deleted") || file.path.ends_with('/')) continue;
      const auto found = target->look_at(file.path);
      lead += found && found->modified_ns == file.modified_ns ? 1 : -1;
    }
    return lead > 0;
  }

  Absent absent_of(const BackupEntries& backup) const {
    Absent absent;
    for (const auto& entry : backup.files) {
      const auto file = restored_file(entry);
      if (core::json_flag(entry, "spare_copy")) absent.spare_bytes += file.size;
      std::error_code ignored;
      if (std::filesystem::exists(to_ + '/' + file.path, ignored)) continue;
      ++absent.files;
      if (entry.as_object().contains("unavailable")) continue;
      absent.bytes += file.size;
      if (!file.path.ends_with('/')) absent.directories.insert(nearest_directory(to_ + '/' + file.path));
    }
    return absent;
  }

  /// Files written into an empty mount point would fill the system disk, and be hidden by the next mount.
  core::Result<void> check_mounted() const {
    if (!options_.to.empty() || !is_missing_or_empty(root_)) return {};
    for (const std::string mounts : {"/media/", "/mnt/", "/run/media/"}) {
      const std::filesystem::path above = std::filesystem::path(mounts).parent_path().parent_path();
      if (!root_.starts_with(mounts) || !is_same_mount(nearest_directory(root_), above)) continue;
      return core::fail(
          core::Errc::kConflict,
          trf("Nothing was restored, because no disk is mounted at {}. Mount it. To write to the "
              "system disk, give this path with --to.",
              printable(root_)));
    }
    return {};
  }

  core::Result<void> check_space(const Absent& absent) const {
    std::error_code error;
    const auto place = nearest_directory(std::filesystem::path(to_) / options_.within);
    const auto space = std::filesystem::space(place, error);
    if (error || space.capacity == 0) return {};  // some network file systems do not tell
    const auto spare = core::share_a_file_system(place, options_.data / "blobs")
                           ? std::min(absent.spare_bytes, absent.bytes)
                           : 0;
    const auto in_place =
        std::min(absent.bytes, absent.bytes - spare + RestoreReporter::batch_bytes(absent.bytes));
    const auto needed = reads_it_ ? in_place : absent.bytes;
    if (needed <= space.available) return {};
    if (core::share_a_file_system(place, options_.data / "blobs") &&
        !options_.at) {  // --at may need the attic's files
      const auto freed = ask_node(options_.data, "attic.make_room", {{"bytes", needed}});
      if (freed && core::json_flag(*freed, "fits")) return {};
    }
    auto text = trf(
        "Nothing was restored: the files need {}, and {} are free in {}. Mount the music disk, free some "
        "space, or choose another disk with --to. If this node stores copies of them, name one directory at "
        "a time, and run “kadenza folder scan --release-copies” after each.",
        format_bytes(static_cast<double>(needed)), format_bytes(static_cast<double>(space.available)),
        printable(place.string()));
    if (is_lost_ && in_place <= space.available)
      text.append(" ").append(
          tr("With --yes they fit, because the node then reads them in place of its own copies."));
    return core::fail(core::Errc::kNoSpace, std::move(text));
  }

  RestoreOptions options_;
  const boost::json::value& folder_;
  const boost::json::value& restorable_;
  Console& console_;
  const std::string root_, to_;
  bool reads_it_;              ///< the node reads the folder at `to_`, or will
  bool is_lost_ = false;       ///< the node could take it over
  boost::json::object begin_;  ///< the parameters of `restore.begin`
};

/// A date without a zone is read in this machine's, which in a container is often not the user's.
void print_restore_date(core::WallTime at, Console& console) {
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(at.time_since_epoch()).count();
  std::tm parts{};
  std::array<char, 64> text{};
  ::tzset();
  if (::localtime_r(&seconds, &parts) == nullptr ||
      std::strftime(text.data(), text.size(), "%F %T %Z", &parts) == 0)
    return;
  console.err << trf("Restoring the files as they were at {}.", text.data()) << '\n';
  if (seconds > std::time(nullptr) + 1)
    console.err << tr("Warning: that time is in the future, so you get the current files. If the time zone "
                      "is not yours, set TZ.")
                << '\n';
}

ExitCode cancel_folder_restore(const RestoreOptions& options, const boost::json::value& restorable,
                               Console& console) {
  auto id = options.folder;
  // An inherited folder may have been forgotten since.
  if (restore_in(restorable, id).is_null()) {
    const auto folder = ask_node(options.data, "folder.find", {{"folder", id}});
    if (!folder) return failed(console, folder.error(), options.json);
    id = text_of(*folder, "id");
  }
  const auto answer = ask_node(options.data, "restore.cancel", {{"folder", id}});
  if (!answer) return failed(console, answer.error(), options.json);
  console.out
      << (options.json
              ? boost::json::serialize(*answer)
              : tr("The restore is cancelled. Absent files stay in the backup. Those that differ from it "
                   "become "
                   "the current versions, and the backed-up ones are kept for at least 30 days. Keep the old "
                   "disk if “kadenza folder status” shows files without a copy."))
      << '\n';
  return ExitCode::kOk;
}

ExitCode restore_one_folder(const RestoreOptions& options, const boost::json::value& restorable,
                            bool is_named, Console& console) {
  boost::json::object wanted{{"folder", options.folder}};
  if (options.at) wanted["at"] = options.at->time_since_epoch().count();
  const auto folder = ask_node(options.data, "folder.find", wanted);
  if (!folder && folder.error().code == core::Errc::kNotFound &&
      !restore_in(restorable, options.folder).is_null()) {
    const core::Error forgotten{
        core::Errc::kNotFound,
        forgotten_advice(options, boost::json::object{{"id", options.folder}}) + ' ' +
            trf("Afterwards, run “kadenza folder restore {} --cancel”.", options.folder)};
    return failed(console, forgotten, options.json);
  }
  if (!folder) {
    const auto code = failed(console, folder.error(), options.json);
    if (folder.error().code == core::Errc::kNotFound && !options.at && !options.json)
      console.err << tr("If the folder was forgotten, add --at with a date on which it had its files.")
                  << '\n';
    for (const auto& other : list_of(restorable, "others")) {
      if (core::json_flag(other, "forgotten") && !options.json)
        console.err << forgotten_advice(options, other) << '\n';
    }
    return code;
  }
  FolderRestore restore(options, *folder, restorable, console);
  const auto report = restore.run(is_named);
  if (!report) return failed(console, report.error(), options.json);
  if (options.json) {
    console.out << boost::json::serialize(*report) << '\n';
  } else {
    print_restore_report(*report, console);
    print_omissions(*report, console);
    restore.print_next_step(*report);
  }
  const auto warn = [&](const char* field) {
    const auto* warning = folder->as_object().if_contains(field);
    if (warning != nullptr) console.err << printable(translated(core::message_in(*warning))) << '\n';
    return warning != nullptr;
  };
  if (restore.reads_it()) warn("no_notifications");
  if (warn("taken_over")) return ExitCode::kFailed;  // that node may have given files up
  if (!core::json_flag(*report, "complete")) {
    console.err << tr("Too few nodes are online to be sure that these are all files. Run this again later.")
                << '\n';
    return ExitCode::kFailed;
  }
  const bool lacks_files = options.at ? report->as_object().contains("restorable_since_ms")
                                      : report->as_object().contains("unfinished") && options.within.empty();
  return lacks_files || core::json_number(*report, "failed") + core::json_number(*report, "unlisted") > 0
             ? ExitCode::kFailed
             : ExitCode::kOk;
}

}  // namespace

ExitCode run_folder_restore(const RestoreOptions& options, Console& console) {
  const auto restorable = restorable_folders(options);
  if (!restorable) return failed(console, restorable.error(), options.json);
  if (options.at && !options.json) print_restore_date(*options.at, console);
  auto result = ExitCode::kOk;
  for (const RestoreOptions& one : select_restores(options, *restorable)) {
    const auto code = options.cancel ? cancel_folder_restore(one, *restorable, console)
                                     : restore_one_folder(one, *restorable, !options.folder.empty(), console);
    if (code != ExitCode::kOk) result = code;
  }
  return result;
}

}  // namespace kadenza::interface
