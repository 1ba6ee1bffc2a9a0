// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "interface/console.hpp"
#include "interface/folder/restore_target.hpp"

/// Restores and repairs the files of a library folder from its backup. The command reads the bytes from the
/// node's control socket and writes them through a RestoreTarget, with the permissions of whoever runs it.
/// Blocking.
namespace kadenza::interface {

struct RestoreOptions {
  std::filesystem::path data;
  std::string folder;  ///< an id or an absolute path; empty: the only folder
  std::string to;      ///< empty: the folder's own path
  std::optional<core::WallTime> at;
  bool skip_deleted = false, other_rips = false, dry_run = false, json = false;
  bool originals = false;  ///< restore: only the earlier audio of changed files; repair: also undo the
                           ///< changes in a directory
  std::string within;      ///< restore: only this relative path
  bool confirmed = false, cancel = false;
  bool replaced = false;     ///< also the files that another encoding has replaced
  bool keeps_newer = false;  ///< a different file is no conflict unless it is older than the backup's
};

struct RestoreItem {
  RestoredFile file;
  std::string song;          ///< the id under which `folder.read` finds the bytes
  std::string link_to = {};  ///< a restored file of which this one was a hard link
};

/// Parses an entry of `folder.backup` or `trash.list`.
RestoredFile restored_file(const boost::json::value& entry);

/// Writes the items and returns a report, which lists those that failed. Fails as a whole if the disk is
/// full or the node stops. Blocking.
core::Result<boost::json::value> restore_items(const RestoreOptions& options, const RestoreTarget& target,
                                               const std::vector<RestoreItem>& items, Console& console);
void print_restore_report(const boost::json::value& report, Console& console);

/// How the control socket takes a path, which may be any bytes.
std::string path_base32(std::string_view path);

/// One version of a folder's list, however long its restore takes.
struct BackupEntries {
  boost::json::array files;  ///< of `folder.backup`
  boost::json::array links;  ///< further names of those
  boost::json::array
      replaced;  ///< deleted files, needed only if their successors among those cannot be restored
  std::uint64_t bytes = 0, skipped = 0, left_out = 0, originals = 0;
  std::uint64_t restorable_since_ms = 0;  ///< if that is after the date of `--at`
  bool complete = true, all_online = true;
};
/// `suspect`: the files for a repair.
core::Result<BackupEntries> list_backup(const RestoreOptions& options, bool suspect = false);

/// Called on any thread for each entry whose file is in place. `written`: it was not there before.
using EntryDone = std::function<void(const boost::json::value& entry, bool written)>;
/// As restore_items(), with substitutes and empty directories.
core::Result<boost::json::object> restore_entries(const RestoreOptions& options, const RestoreTarget& target,
                                                  const BackupEntries& backup, const EntryDone& on_done,
                                                  Console& console);

/// Writes the good versions of the suspect files at or below the relative `path` into `options.to`, undoes
/// the last change of a file that `path` names, and returns a report. Fails as restore_items() does.
core::Result<boost::json::value> repair_files(const RestoreOptions& options, const std::string& path,
                                              Console& console);

/// A date or a date and time in the local zone, RFC 3339, or @SECONDS. A date alone means the start of that
/// day.
core::Result<core::WallTime> parse_restore_date(const std::string& text);

}  // namespace kadenza::interface
