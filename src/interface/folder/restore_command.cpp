// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_command.hpp"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "core/message_json.hpp"
#include "core/parse_time.hpp"
#include "interface/folder/fitting_names.hpp"
#include "interface/folder/restore_target.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kRestoreWorkers = 4;
/// Below the size from which the node maps fresh pages for each buffer.
constexpr std::uint64_t kRestorePieceBytes = 2U << 20U;
constexpr int kRestoreAttempts = 3;
/// Otherwise every remaining file would wait for its timeout.
constexpr std::size_t kFailedReadsMax = 4 * kRestoreWorkers;

std::optional<std::vector<std::uint8_t>> base32_member(const boost::json::value& answer,
                                                       std::string_view name) {
  const auto* member = answer.as_object().if_contains(name);
  if (member == nullptr || !member->is_string()) return std::nullopt;
  std::vector<std::uint8_t> bytes(member->get_string().size() * 5 / 8);
  if (!core::base32_decode(member->get_string(), bytes)) return std::nullopt;
  return bytes;
}

/// The song's current file, under the original name with its own extension.
RestoreItem other_rip_item(RestoreItem item, const boost::json::value& rip) {
  item.file = {std::filesystem::path(item.file.path).replace_extension(text_of(rip, "extension")).string(),
               core::json_number(rip, "size"),
               core::Digest::parse(text_of(rip, "hash")).value_or(core::Digest()), 0};
  return item;
}

std::string inode_key(const boost::json::value& entry) {
  return fmt::format("{} {} {}", core::json_number(entry, "inode"), text_of(entry, "hash"),
                     core::json_number(entry, "modified_ns"));
}

/// Takes the entries that depend on others out of `backup.files`.
void defer_dependent_files(BackupEntries& backup, const RestoreOptions& options) {
  std::set<std::string> paths, inodes;
  for (const auto& entry : backup.files) paths.insert(text_of(entry, "path_base32"));
  for (auto& entry : std::exchange(backup.files, {})) {
    const bool is_replaced = !options.replaced && paths.contains(text_of(entry, "replaced_by_base32"));
    const bool is_link =
        !is_replaced && core::json_number(entry, "inode") != 0 && !inodes.insert(inode_key(entry)).second;
    if (is_replaced || is_link) backup.bytes -= core::json_number(entry, "size");
    (is_replaced ? backup.replaced : is_link ? backup.links : backup.files).push_back(std::move(entry));
  }
}

/// The present files first, so that a deleted one never takes their name.
std::vector<std::string> paths_by_priority(const BackupEntries& backup) {
  std::vector<std::string> paths;
  for (const bool deleted : {false, true}) {
    for (const auto* entries : {&backup.files, &backup.links}) {
      for (const auto& entry : *entries) {
        if (core::json_flag(entry, "deleted") == deleted) paths.push_back(restored_file(entry).path);
      }
    }
  }
  return paths;
}

class FileRestore {
 public:
  FileRestore(const RestoreOptions& options, const RestoreTarget& target, Console& console)
      : options_(options), target_(target), console_(console) {}

  /// Returns the report.
  core::Result<boost::json::object> restore_folder(const BackupEntries& backup, const EntryDone& on_done) {
    if (!options_.dry_run) names_ = FittingNames(target_.path(), paths_by_priority(backup));
    KADENZA_TRY_VOID(
        for_each_file(backup, [&](const boost::json::value& entry) { restore(entry, on_done); }));
    auto summary = report();
    summary["left_out"] = options_.originals || !options_.within.empty() ? 0 : backup.left_out;
    summary["originals_left"] = options_.originals ? 0 : backup.originals;
    summary["skipped"] = backup.skipped;
    summary["replaced"] = replaced_;
    summary["newer"] = newer_.load();
    summary["unlisted"] = unlisted_.load();
    summary["conflicts"] = conflicts_.load();
    summary["other_rips_left"] = other_rips_left_.load();
    summary["complete"] = backup.complete;
    summary["retry"] = may_pass_ || !backup.complete || (!problems_.empty() && !backup.all_online);
    return summary;
  }

  core::Result<boost::json::value> repair_below(const std::string& path) {
    boost::json::array files;
    std::uint64_t undone = 0;
    const auto repair = [&](const boost::json::value& entry) {
      const RestoreItem item{restored_file(entry), text_of(entry, "song")};
      if (!path.empty() && !(item.file.path + '/').starts_with(path + '/')) return;
      const bool is_original = core::json_flag(entry, "deleted");
      // A file with nothing to undo has no size, and fails only if it is named.
      if (is_original && item.file.size == 0 && item.file.path != path) return;
      if (is_original && !options_.originals && item.file.path != path) {
        ++skipped_;
        return;
      }
      const auto kept = repair_file(item, entry.as_object().if_contains("unavailable"));
      if (!kept) return note_problem(item, kept.error());
      const std::scoped_lock lock(mutex_);
      files.push_back({{"path", valid_utf8(item.file.path)}, {"kept_as", valid_utf8(*kept)}});
      undone += is_original ? 1 : 0;
    };
    KADENZA_TRY(const auto backup, list_backup(options_, true));
    KADENZA_TRY_VOID(for_each_file(backup, repair));
    return boost::json::value{{"repaired", files.size()}, {"failed", problems_.size()},
                              {"files", files},           {"changed", skipped_.load()},
                              {"problems", problems_},    {"dry_run", options_.dry_run},
                              {"undone", undone}};
  }

  /// Returns the files that the target has afterwards.
  core::Result<boost::json::array> restore_each(const std::vector<RestoreItem>& items) {
    std::uint64_t bytes = 0;
    std::vector<std::string> paths;
    for (const auto& item : items) {
      bytes += item.file.size;
      paths.push_back(item.file.path);
    }
    names_ = FittingNames(target_.path(), paths);
    progress_.emplace(console_, bytes, 0);
    boost::json::array files;
    in_parallel(items.size(), [&](std::size_t index) {
      auto item = items[index];
      item.file.path = names_(item.file.path);
      if (const auto done = restore_file(item, nullptr); !done) return note_problem(item, done.error());
      const std::scoped_lock lock(mutex_);
      files.push_back(
          {{"id", item.song}, {"hash", item.file.hash.text()}, {"path", valid_utf8(item.file.path)}});
    });
    progress_.reset();
    if (fatal_) return std::unexpected(*fatal_);
    return files;
  }

  boost::json::object report() const {
    return {{"restored", restored_},      {"bytes", bytes_},
            {"present", present_},        {"other_rips", other_rips_},
            {"failed", problems_.size()}, {"problems", problems_},
            {"renamed", names_.json()},   {"undated", target_.undated()}};
  }

 private:
  core::Result<void> for_each_file(const BackupEntries& backup,
                                   const std::function<void(const boost::json::value&)>& work) {
    progress_.emplace(console_, backup.bytes, 0);
    in_parallel(backup.files.size(), [&](std::size_t index) { work(backup.files[index]); });
    in_parallel(backup.links.size(), [&](std::size_t index) { work(backup.links[index]); });
    std::vector<const boost::json::value*> needed;
    for (const auto& entry : backup.replaced) {
      if (failed_.contains(text_of(entry, "replaced_by_base32"))) needed.push_back(&entry);
    }
    replaced_ = backup.replaced.size() - needed.size();
    in_parallel(needed.size(), [&](std::size_t index) { work(*needed[index]); });
    if (fatal_) return std::unexpected(*fatal_);
    for (const auto& [item, rip] : renamed_rips_) {
      restore_other_rip(item, rip);
      if (fatal_) return std::unexpected(*fatal_);
    }
    progress_.reset();
    return {};
  }

  /// Returns where the damaged file is kept; empty if none was moved.
  core::Result<std::string> repair_file(const RestoreItem& item, const boost::json::value* unavailable) {
    if (unavailable != nullptr) return core::fail(core::Errc::kNotFound, core::message_in(*unavailable));
    KADENZA_TRY(const auto state, target_.state_of(item.file));
    if (options_.dry_run || state == RestoreTarget::State::kSame) return std::string();
    return target_.repair(item.file, [&](core::ByteRange range) { return read(item, range); });
  }

  void in_parallel(std::size_t count, const std::function<void(std::size_t)>& work) {
    std::atomic<std::size_t> next = 0;
    std::vector<std::jthread> workers;
    workers.reserve(kRestoreWorkers);
    for (std::size_t worker = 0; worker < kRestoreWorkers; ++worker) {
      workers.emplace_back([&] {
        for (auto index = next++; index < count && !stopped_; index = next++) work(index);
      });
    }
  }

  void restore(const boost::json::value& entry, const EntryDone& on_done) {
    RestoreItem item{restored_file(entry), text_of(entry, "song")};
    item.file.path = names_(item.file.path);
    const bool may_be_link = core::json_number(entry, "inode") != 0;
    if (may_be_link) {
      const std::scoped_lock lock(mutex_);
      item.link_to = by_inode_[inode_key(entry)];
    }
    if (item.file.path.ends_with('/')) {
      if (options_.dry_run || core::json_flag(entry, "deleted")) return;
      if (const auto made = target_.make_directory(item.file.path); !made) note_problem(item, made.error());
      return;
    }
    auto done = restore_file(item, entry.as_object().if_contains("unavailable"));
    if (!done && done.error().code == core::Errc::kConflict && options_.keeps_newer && leave_to_scan(item))
      return;
    if (!done || may_be_link) {
      const std::scoped_lock lock(mutex_);
      if (done) by_inode_[inode_key(entry)] = item.file.path;
      if (!done) failed_.insert(text_of(entry, "path_base32"));
    }
    const auto* rip = entry.as_object().if_contains("other_rip");
    if (!done && done.error().code == core::Errc::kNotFound && rip != nullptr) {
      if (options_.other_rips) {
        auto substitute = other_rip_item(item, *rip);
        if (substitute.file.path == item.file.path) return restore_other_rip(item, substitute);
        const std::scoped_lock lock(mutex_);
        renamed_rips_.emplace_back(item, std::move(substitute));
        return;
      }
      ++other_rips_left_;
      done = core::fail(core::Errc::kNotFound, tr("Only another rip of this song is stored, or this file "
                                                  "with other tags. --other-rips writes that one."));
    }
    if (!done && done.error().code == core::Errc::kCorrupted)
      done =
          core::fail(core::Errc::kCorrupted,
                     tr("Its backup is corrupt. An earlier version may be intact: see “kadenza trash list”, "
                        "or restore an earlier date with --at."));
    if (!done && done.error().code == core::Errc::kConflict && !core::json_flag(entry, "deleted"))
      ++conflicts_;
    if (!done) return note_problem(item, done.error());
    on_done(entry, *done);
    if (core::json_flag(entry, "unlisted")) ++unlisted_;
    if (const auto* outdated = entry.as_object().if_contains("outdated"))
      note_problem(item, {core::Errc::kNotFound, core::message_in(*outdated)});
  }

  /// For a file that differs from its backup. False if it is an older copy.
  bool leave_to_scan(const RestoreItem& item) {
    const auto found = target_.look_at(item.file.path);
    if (!found || found->modified_ns < item.file.modified_ns) return false;
    const bool is_unmarked = found->size == item.file.size && found->modified_ns == item.file.modified_ns;
    if (is_unmarked || found->size * 10 < item.file.size * 9) {
      note_problem(item, {core::Errc::kConflict,
                          tr("It differs from its backup and may be damaged. After the scan, “kadenza folder "
                             "status” tells, and “kadenza folder repair” writes the good version back.")});
    } else {
      ++newer_;
    }
    return true;
  }

  void restore_other_rip(const RestoreItem& item, const RestoreItem& rip) {
    if (const auto done = restore_file(rip, nullptr); !done) return note_problem(item, done.error());
    const std::scoped_lock lock(mutex_);
    ++other_rips_;
  }

  void note_problem(const RestoreItem& item, const core::Error& error) {
    const std::scoped_lock lock(mutex_);
    auto problem = error_json(error);
    problem["path"] = valid_utf8(item.file.path);
    problems_.emplace_back(std::move(problem));
    if (!options_.json) progress_->say(printable(item.file.path + ": " + describe(error)));
    may_pass_ = may_pass_ || (error.code != core::Errc::kNotFound && error.code != core::Errc::kConflict);
    if (error.code == core::Errc::kNoSpace) stop(error);
  }

  /// `unavailable`: the node's reason why no stored file has these bytes, or null. False if the file was
  /// there.
  core::Result<bool> restore_file(const RestoreItem& item, const boost::json::value* unavailable) {
    KADENZA_TRY(const auto state, target_.state_of(item.file));
    if (state == RestoreTarget::State::kDifferent)
      return core::fail(core::Errc::kConflict,
                        tr("A different file has this name. It was left as it is. To get the backup's "
                           "version, move it away and run this again."));
    if (state == RestoreTarget::State::kAbsent) {
      if (unavailable != nullptr) return core::fail(core::Errc::kNotFound, core::message_in(*unavailable));
      const auto source = [&](core::ByteRange range) { return read(item, range); };
      if (!options_.dry_run && (item.link_to.empty() || !target_.link(item.link_to, item.file.path)))
        KADENZA_TRY_VOID(target_.write(item.file, source));
    }
    const std::scoped_lock lock(mutex_);
    if (state == RestoreTarget::State::kSame) {
      ++present_;
      progress_->skipped(item.file.size);
    } else {
      ++restored_;
      bytes_ += item.file.size;
    }
    return state == RestoreTarget::State::kAbsent;
  }

  core::Result<std::vector<std::uint8_t>> read(const RestoreItem& item, core::ByteRange range) {
    const boost::json::object params{{"song", item.song},
                                     {"hash", item.file.hash.text()},
                                     {"raw", true},
                                     {"offset", range.offset},
                                     {"length", std::min(range.length, kRestorePieceBytes)}};
    for (int attempt = 1;; ++attempt) {
      std::vector<std::uint8_t> bytes;
      const auto answer = ask_node(options_.data, "folder.read", params, bytes);
      if (answer) {
        const std::scoped_lock lock(mutex_);
        progress_->moved(static_cast<std::int64_t>(bytes.size()));
        failed_reads_ = 0;
        return bytes;
      }
      if (answer.error().code == core::Errc::kNotFound) return std::unexpected(answer.error());
      if (attempt < kRestoreAttempts) {
        std::this_thread::sleep_for(std::chrono::milliseconds(300) * attempt);
        continue;
      }
      const auto alive = ask_node(options_.data, "folder.progress", {});
      const std::scoped_lock lock(mutex_);
      if (!alive) stop(alive.error());
      const bool is_outage = answer.error().code == core::Errc::kUnavailable ||
                             answer.error().code == core::Errc::kDeadlineExceeded;
      if (alive && is_outage && ++failed_reads_ >= kFailedReadsMax)
        stop({core::Errc::kUnavailable, tr("The nodes with the backup have stopped answering. Run this again "
                                           "when they are back; it continues where it stopped.")});
      return std::unexpected(answer.error());
    }
  }

  /// With the mutex held.
  void stop(const core::Error& error) {
    fatal_ = error;
    stopped_ = true;
  }

  const RestoreOptions& options_;
  const RestoreTarget& target_;
  Console& console_;
  FittingNames names_;
  std::atomic<bool> stopped_ = false;
  std::atomic<std::uint64_t> skipped_ = 0, unlisted_ = 0, conflicts_ = 0, newer_ = 0, other_rips_left_ = 0;
  std::mutex mutex_;  // guards all below
  std::optional<Progress> progress_;
  std::optional<core::Error> fatal_;
  std::uint64_t restored_ = 0, bytes_ = 0, present_ = 0, other_rips_ = 0, replaced_ = 0;
  std::map<std::string, std::string> by_inode_;  ///< the paths of files that are in place, by inode_key()
  std::set<std::string> failed_;                 ///< paths in base32
  boost::json::array problems_;
  bool may_pass_ = false;         ///< another run may not have one of them
  std::size_t failed_reads_ = 0;  ///< of different files, since the last read that worked
  /// Files and their substitutes of another extension. These come last, since their names may be other
  /// files'.
  std::vector<std::pair<RestoreItem, RestoreItem>> renamed_rips_;
};

}  // namespace

core::Result<core::WallTime> parse_restore_date(const std::string& text) {
  if (const auto exact = core::parse_rfc3339(text)) return *exact;
  if (text.starts_with('@')) {
    constexpr double kSecondsMax = 1e11;
    double seconds = 0;
    const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), seconds);
    if (error == std::errc() && *end == '\0' && seconds >= 0 && seconds < kSecondsMax)
      return core::WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000)));
  }
  for (const char* format : {"%F", "%F %R", "%F %T", "%FT%R", "%FT%T"}) {
    const auto local = core::parse_time(text, format);
    if (!local) continue;
    // Through mktime(), because std::chrono::current_zone() ignores TZ.
    const std::time_t as_utc = std::chrono::floor<std::chrono::seconds>(*local).time_since_epoch().count();
    std::tm parts{};
    ::gmtime_r(&as_utc, &parts);
    parts.tm_isdst = -1;
    if (const auto seconds = std::mktime(&parts); seconds >= 0)
      return core::WallTime(std::chrono::seconds(seconds));
  }
  return core::fail(
      core::Errc::kInvalidArgument,
      trf("“{}” is not a date. Write it as 2026-03-14 or “2026-03-14 18:30”.", printable(text)));
}

core::Result<boost::json::value> repair_files(const RestoreOptions& options, const std::string& path,
                                              Console& console) {
  KADENZA_TRY(const auto target, RestoreTarget::open(options.to, !options.dry_run));
  return FileRestore(options, target, console).repair_below(path);
}

RestoredFile restored_file(const boost::json::value& entry) {
  const auto path = base32_member(entry, "path_base32").value_or(std::vector<std::uint8_t>());
  return {std::string(path.begin(), path.end()), core::json_number(entry, "size"),
          core::Digest::parse(text_of(entry, "hash")).value_or(core::Digest()),
          static_cast<std::int64_t>(core::json_number(entry, "modified_ns"))};
}

core::Result<boost::json::value> restore_items(const RestoreOptions& options, const RestoreTarget& target,
                                               const std::vector<RestoreItem>& items, Console& console) {
  FileRestore restore(options, target, console);
  KADENZA_TRY(auto files, restore.restore_each(items));
  auto report = restore.report();
  report["to"] = valid_utf8(options.to);
  report["files"] = std::move(files);
  return boost::json::value(std::move(report));
}

void print_restore_report(const boost::json::value& report, Console& console) {
  const char* text = core::json_flag(report, "dry_run")
                         ? tr("{}: {} to restore ({}), {} already there, {} not restorable")
                         : tr("{}: {} restored ({}), {} already there, {} not restored");
  console.out << fmt::format(fmt::runtime(text), text_of(report, "to"), core::json_number(report, "restored"),
                             format_bytes(static_cast<double>(core::json_number(report, "bytes"))),
                             core::json_number(report, "present"), core::json_number(report, "failed"))
              << '\n';
  if (!list_of(report, "renamed").empty())
    console.out << tr("These names do not fit this disk, and were changed:") << '\n';
  for (const auto& one : list_of(report, "renamed"))
    console.out << "  " << text_of(one, "path") << " → " << text_of(one, "written_as") << '\n';
  if (const auto count = core::json_number(report, "undated"); count > 0)
    console.out << trf("Files that have today's date, because only this disk's owner may set dates: {}.",
                       count)
                << '\n';
}

std::string path_base32(std::string_view path) {
  return core::base32_encode(std::vector<std::uint8_t>(path.begin(), path.end()));
}

core::Result<BackupEntries> list_backup(const RestoreOptions& options, bool suspect) {
  boost::json::object params{{"folder", options.folder},
                             {"path_base32", path_base32(options.within)},
                             {"suspect", suspect},
                             {"dry_run", options.dry_run},
                             {"originals", suspect || options.originals}};
  if (options.at) params["at"] = options.at->time_since_epoch().count();
  BackupEntries backup;
  for (bool more = true; more;) {
    KADENZA_TRY(const auto page, ask_node(options.data, "folder.backup", params));
    backup.complete = backup.complete && core::json_flag(page, "complete", true);
    backup.all_online = core::json_flag(page, "all_online");
    backup.restorable_since_ms = core::json_number(page, "restorable_since_ms");
    backup.left_out = core::json_number(page, "left_out");
    backup.originals = core::json_number(page, "originals");
    for (const auto& entry : list_of(page, "files")) {
      if (options.skip_deleted && core::json_flag(entry, "deleted")) {
        ++backup.skipped;
      } else {
        backup.files.push_back(entry);
        backup.bytes += core::json_number(entry, "size");
      }
    }
    params["cursor"] = text_of(page, "next");
    more = page.as_object().contains("next");
  }
  if (!suspect) defer_dependent_files(backup, options);
  return backup;
}

core::Result<boost::json::object> restore_entries(const RestoreOptions& options, const RestoreTarget& target,
                                                  const BackupEntries& backup, const EntryDone& on_done,
                                                  Console& console) {
  return FileRestore(options, target, console).restore_folder(backup, on_done);
}

}  // namespace kadenza::interface
