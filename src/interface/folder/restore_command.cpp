// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_command.hpp"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "core/message_json.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/folder/restore_target.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"
#include "interface/stopped_node.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kRestoreWorkers = 4;
/// Below the size from which the node maps fresh pages for each buffer.
constexpr std::uint64_t kRestorePieceBytes = 2U << 20U;
constexpr int kRestoreAttempts = 3;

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

class FileRestore {
 public:
  FileRestore(const RestoreOptions& options, const RestoreTarget& target, Console& console)
      : options_(options), target_(target), console_(console) {}

  /// Returns the report.
  core::Result<boost::json::object> restore_folder(const std::string& id) {
    boost::json::object params{{"folder", id}};
    if (options_.originals) params["originals"] = true;
    if (options_.at) params["at"] = options_.at->time_since_epoch().count();
    KADENZA_TRY_VOID(
        for_each_file(std::move(params), [this](const boost::json::value& entry) { restore(entry); }));
    auto summary = report();
    summary["left_out"] = options_.originals ? 0 : left_out_;
    summary["originals_left"] = options_.originals ? 0 : originals_;
    summary["skipped"] = skipped_.load();
    summary["unlisted"] = unlisted_.load();
    summary["complete"] = complete_;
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
    const boost::json::object params{{"folder", options_.folder}, {"suspect", true}, {"originals", true}};
    KADENZA_TRY_VOID(for_each_file(params, repair));
    return boost::json::value{{"repaired", files.size()}, {"failed", problems_.size()},
                              {"files", files},           {"changed", skipped_.load()},
                              {"problems", problems_},    {"dry_run", options_.dry_run},
                              {"undone", undone}};
  }

  /// Returns the files that the target has afterwards.
  core::Result<boost::json::array> restore_each(const std::vector<RestoreItem>& items) {
    std::uint64_t bytes = 0;
    for (const auto& item : items) bytes += item.file.size;
    progress_.emplace(console_, bytes, 0);
    boost::json::array files;
    in_parallel(items.size(), [&](std::size_t index) {
      const auto& item = items[index];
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
            {"failed", problems_.size()}, {"problems", problems_}};
  }

 private:
  /// Of the pages of `folder.backup`.
  core::Result<void> for_each_file(boost::json::object params,
                                   const std::function<void(const boost::json::value&)>& work) {
    progress_.emplace(console_, 0, 0);
    for (bool more = true; more;) {
      KADENZA_TRY(const auto page, ask_node(options_.data, "folder.backup", params));
      // An older node would ignore these parameters, and list the current files.
      const bool is_older = !page.as_object().contains("complete");
      if ((is_older && (params.contains("at") || params.contains("suspect"))) ||
          (options_.originals && !page.as_object().contains("originals")))
        return core::fail(core::Errc::kUnavailable,
                          tr("The running node is too old for this. Restart it with this version."));
      complete_ = complete_ && (is_older || core::json_flag(page, "complete"));
      left_out_ = core::json_number(page, "left_out");
      originals_ = core::json_number(page, "originals");
      progress_->set_total(core::json_number(page, "bytes"));
      const auto& files = list_of(page, "files");
      if (files.empty() && options_.at && complete_ && !params.contains("cursor"))
        return core::fail(
            core::Errc::kNotFound,
            tr("The backup has no files of that date. Give one after the folder's first scan."));
      in_parallel(files.size(), [&](std::size_t index) { work(files[index]); });
      if (fatal_) return std::unexpected(*fatal_);
      params["cursor"] = text_of(page, "next");
      more = page.as_object().contains("next");
    }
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

  void restore(const boost::json::value& entry) {
    if (options_.skip_deleted && core::json_flag(entry, "deleted")) {
      ++skipped_;
      return;
    }
    const RestoreItem item{restored_file(entry), text_of(entry, "song")};
    if (item.file.path.ends_with('/')) {
      if (options_.dry_run || core::json_flag(entry, "deleted")) return;
      if (const auto made = target_.make_directory(item.file.path); !made) note_problem(item, made.error());
      return;
    }
    auto done = restore_file(item, entry.as_object().if_contains("unavailable"));
    const auto* rip = entry.as_object().if_contains("other_rip");
    if (!done && done.error().code == core::Errc::kNotFound && rip != nullptr) {
      if (options_.other_rips) {
        auto substitute = other_rip_item(item, *rip);
        if (substitute.file.path == item.file.path) return restore_other_rip(item, substitute);
        const std::scoped_lock lock(mutex_);
        renamed_rips_.emplace_back(item, std::move(substitute));
        return;
      }
      done = core::fail(core::Errc::kNotFound, tr("Only another rip of this song is stored, or this file "
                                                  "with its earlier tags. --other-rips writes that one."));
    }
    if (!done) return note_problem(item, done.error());
    if (core::json_flag(entry, "unlisted")) ++unlisted_;
    if (const auto* outdated = entry.as_object().if_contains("outdated"))
      note_problem(item, {core::Errc::kNotFound, core::message_in(*outdated)});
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
    if (error.code == core::Errc::kNoSpace) stop(error);
  }

  /// `unavailable`: the node's reason why no stored file has these bytes, or null.
  core::Result<void> restore_file(const RestoreItem& item, const boost::json::value* unavailable) {
    KADENZA_TRY(const auto state, target_.state_of(item.file));
    if (state == RestoreTarget::State::kDifferent)
      return core::fail(core::Errc::kConflict, tr("A different file has this name. It was left as it is."));
    if (state == RestoreTarget::State::kAbsent) {
      if (unavailable != nullptr) return core::fail(core::Errc::kNotFound, core::message_in(*unavailable));
      const auto source = [&](core::ByteRange range) { return read(item, range); };
      if (!options_.dry_run) KADENZA_TRY_VOID(target_.write(item.file, source));
    }
    const std::scoped_lock lock(mutex_);
    if (state == RestoreTarget::State::kSame) {
      ++present_;
      progress_->skipped(item.file.size);
    } else {
      ++restored_;
      bytes_ += item.file.size;
    }
    return {};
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
        if (auto decoded = base32_member(*answer, "bytes"))
          bytes = std::move(*decoded);  // from an older node
        const std::scoped_lock lock(mutex_);
        progress_->moved(static_cast<std::int64_t>(bytes.size()));
        return bytes;
      }
      if (answer.error().code == core::Errc::kNotFound) return std::unexpected(answer.error());
      if (attempt < kRestoreAttempts) {
        std::this_thread::sleep_for(std::chrono::milliseconds(300) * attempt);
        continue;
      }
      if (const auto alive = ask_node(options_.data, "folder.progress", {}); !alive) {
        const std::scoped_lock lock(mutex_);
        stop(alive.error());
      }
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
  std::atomic<bool> stopped_ = false;
  std::atomic<std::uint64_t> skipped_ = 0, unlisted_ = 0;
  std::uint64_t left_out_ = 0, originals_ = 0;
  bool complete_ = true;
  std::mutex mutex_;  // guards all below
  std::optional<Progress> progress_;
  std::optional<core::Error> fatal_;
  std::uint64_t restored_ = 0, bytes_ = 0, present_ = 0, other_rips_ = 0;
  boost::json::array problems_;
  /// Files and their substitutes of another extension. These come last, since their names may be other
  /// files'.
  std::vector<std::pair<RestoreItem, RestoreItem>> renamed_rips_;
};

std::string quoted_for_shell(const std::string& word) {
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string folder_command_for(const RestoreOptions& options, const std::string& arguments) {
  if (is_service_folder(options.data)) return fmt::format("{} folder {}", "sudo kadenza", arguments);
  return fmt::format("{} folder {} --data {}",
                     std::getenv("SUDO_UID") != nullptr ? "sudo kadenza" : "kadenza", arguments,
                     quoted_for_shell(printable(options.data.string())));
}

/// The packaged service cannot see home directories, and needs kadenza-add-folder to mount one.
std::string add_command_for(const RestoreOptions& options, const boost::json::value& report) {
  const auto arguments = quoted_for_shell(text_of(report, "to")) + " --id " + text_of(report, "id");
  if (is_service_folder(options.data)) return "sudo kadenza-add-folder " + arguments;
  return folder_command_for(options, "add " + arguments);
}

void print_omissions(const boost::json::value& report, Console& console) {
  if (const auto count = core::json_number(report, "skipped"); count > 0)
    console.out << trf("Deleted files that were skipped: {}.", count) << '\n';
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
    std::tm parts{};
    const char* end = ::strptime(text.c_str(), format, &parts);
    if (end == nullptr || *end != '\0') continue;
    parts.tm_isdst = -1;
    const int day = parts.tm_mday;  // mktime() turns 30 February into a day of March
    if (const auto seconds = std::mktime(&parts); seconds >= 0 && parts.tm_mday == day)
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
}

ExitCode run_folder_restore(const RestoreOptions& options, Console& console) {
  const auto folder = ask_node(options.data, "folder.find", {{"folder", options.folder}});
  if (!folder) return failed(console, folder.error(), options.json);
  // A new machine may read the lost folder's path already, as a new and empty folder.
  if (!options.at && core::json_flag(*folder, "local") && core::json_number(*folder, "bytes") == 0) {
    const auto advice =
        trf("This node's folder {} has no known files. To restore a lost folder, give its id from “kadenza "
            "folder list”.",
            text_of(*folder, "path"));
    return failed(console, {core::Errc::kNotFound, advice}, options.json);
  }
  const std::filesystem::path to =
      options.to.empty() ? std::string(folder->at("path").as_string()) : options.to;
  const auto target = RestoreTarget::open(to, !options.dry_run);
  if (!target) return failed(console, target.error(), options.json);
  FileRestore restore(options, *target, console);
  auto ran = restore.restore_folder(text_of(*folder, "id"));
  if (!ran) return failed(console, ran.error(), options.json);
  auto& summary = *ran;
  summary["id"] = text_of(*folder, "id");
  summary["to"] = valid_utf8(to.string());
  summary["dry_run"] = options.dry_run;
  if (!core::json_flag(*folder, "complete")) summary["complete"] = false;
  const boost::json::value report = std::move(summary);
  if (options.json) {
    console.out << boost::json::serialize(report) << '\n';
  } else {
    print_restore_report(report, console);
    print_omissions(report, console);
    if (options.at && options.to.empty() && core::json_number(report, "failed") > 0)
      console.out
          << tr("Restore overwrites nothing. To get every file of that date, give an empty folder with --to.")
          << '\n';
    const bool wrote_folder = !options.dry_run && !options.originals;
    if (wrote_folder && !core::json_flag(*folder, "local")) {
      console.out << trf("To read it in place on this node, run: {}", add_command_for(options, report))
                  << '\n';
    } else if (wrote_folder && !options.at &&
               (to / "").lexically_normal() != std::filesystem::path(text_of(*folder, "path")) / "") {
      console.out << trf("To read it instead of {}, run: {}", text_of(*folder, "path"),
                         folder_command_for(options, "remove " + text_of(report, "id")) + " && " +
                             add_command_for(options, report))
                  << '\n';
    }
  }
  if (!core::json_flag(report, "complete")) {
    console.err << tr("Too few nodes are online to be sure that these are all files. Run this again later.")
                << '\n';
    return ExitCode::kFailed;
  }
  return core::json_number(report, "failed") + core::json_number(report, "unlisted") > 0 ? ExitCode::kFailed
                                                                                         : ExitCode::kOk;
}

}  // namespace kadenza::interface
