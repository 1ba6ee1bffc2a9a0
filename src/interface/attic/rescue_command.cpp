// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/attic/rescue_command.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include "core/json_getters.hpp"
#include "interface/attic/rescue_plan.hpp"
#include "interface/command_line.hpp"
#include "interface/folder/fitting_names.hpp"
#include "interface/folder/restore_command.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"

namespace kadenza::interface {
namespace {

/// Enough to hash on both cores of a small computer while other files wait for their fsync.
constexpr std::size_t kRescueWorkers = 4;
constexpr std::uint64_t kRescuePieceBytes = 1U << 20U;

core::Result<void> copy_stored_file(const std::string& from, const RestoredFile& file,
                                    const RestoreTarget& target) {
  const core::UniqueFd input(::open(from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  const auto unreadable = [&from] {
    return core::fail(core::Errc::kCorrupted,
                      trf("Cannot read {}: {}.", from, std::generic_category().message(errno)));
  };
  if (!input) return unreadable();
  return target.write(file, [&](core::ByteRange range) -> core::Result<std::vector<std::uint8_t>> {
    std::vector<std::uint8_t> piece(std::min(range.length, kRescuePieceBytes));
    const auto count = ::pread(input.get(), piece.data(), piece.size(), static_cast<off_t>(range.offset));
    if (count < 0) return unreadable();
    piece.resize(static_cast<std::size_t>(count));
    return piece;
  });
}

/// False if it was there.
core::Result<bool> rescue_file(const RescuePlan& plan, const RestoredFile& planned, const FittingNames& names,
                               const RestoreTarget& target) {
  auto file = planned;
  file.path = names(planned.path);
  KADENZA_TRY(const auto state, target.state_of(file));
  if (state == RestoreTarget::State::kSame) return false;
  if (state == RestoreTarget::State::kDifferent)
    return core::fail(core::Errc::kConflict,
                      tr("A different file has this name. Give an empty folder with --to."));
  core::Result<void> written =
      core::fail(core::Errc::kNotFound, tr("These disks lack it. Another node's disk may have it."));
  if (file.size == 0) written = target.write(file, {});
  for (auto [copy, end] = plan.copies.equal_range(file.hash); copy != end && !written; ++copy)
    written = copy_stored_file(copy->second, file, target);
  if (written) return true;
  const auto code = written.error().code;
  const auto earlier = plan.earlier.find(planned.path);
  if (earlier == plan.earlier.end() || (code != core::Errc::kNotFound && code != core::Errc::kCorrupted))
    return std::unexpected(written.error());
  if (earlier->second.empty())
    return core::fail(code, tr("These disks have no intact copy of this version. To write the earlier ones, "
                               "add --all-versions."));
  const auto place = valid_utf8(names(earlier->second));
  return core::fail(code, code == core::Errc::kNotFound
                              ? trf("These disks lack this version, but another one goes to {}.", place)
                              : trf("This version is corrupt, but another one goes to {}.", place));
}

class Rescue {
 public:
  Rescue(const RescuePlan& plan, const FittingNames& names, const RestoreTarget& target, Console& console,
         bool json)
      : plan_(plan), names_(names), target_(target), json_(json), progress_(console, total_bytes(), 0) {}

  core::Result<boost::json::object> run() {
    for (const core::Error& error : plan_.errors) note_problem("", error);
    for (const auto& [folder, since] : plan_.complete_since) {
      const auto time = fmt::format("{:%F %T}", fmt::localtime(std::chrono::system_clock::to_time_t(since)));
      note_problem(
          folder,
          {core::Errc::kNotFound,
           trf("These disks have all of this folder only since {}, so files of that date may be missing.",
               time)});
    }
    std::array<std::thread, kRescueWorkers> workers;
    for (auto& worker : workers) {
      worker = std::thread([this] {
        for (auto index = next_++; index < plan_.files.size(); index = next_++) write(plan_.files[index]);
      });
    }
    for (auto& worker : workers) worker.join();
    if (fatal_) return std::unexpected(*fatal_);
    boost::json::array folders;
    for (const auto& [name, files] : folders_) folders.push_back({{"name", name}, {"files", files}});
    return boost::json::object{{"restored", restored_},
                               {"bytes", bytes_},
                               {"present", present_},
                               {"failed", problems_.size()},
                               {"problems", problems_},
                               {"folders", folders},
                               {"renamed", names_.json()},
                               {"undated", target_.undated()},
                               {"versions_left", plan_.versions_left},
                               {"damaged_lines", plan_.damaged_lines}};
  }

 private:
  std::uint64_t total_bytes() const {
    std::uint64_t bytes = 0;
    for (const RestoredFile& file : plan_.files) bytes += file.size;
    return bytes;
  }

  void write(const RestoredFile& file) {
    if (file.path.ends_with('/')) {
      if (const auto made = target_.make_directory(names_(file.path)); !made)
        note_problem(file.path, made.error());
      return;
    }
    const auto written = rescue_file(plan_, file, names_, target_);
    if (!written) return note_problem(file.path, written.error());
    const std::scoped_lock lock(mutex_);
    ++(*written ? restored_ : present_);
    ++folders_[file.path.substr(0, file.path.find('/'))];
    bytes_ += *written ? file.size : 0;
    progress_.moved(static_cast<std::int64_t>(file.size));
  }

  void note_problem(const std::string& path, const core::Error& error) {
    const std::scoped_lock lock(mutex_);
    if (error.code == core::Errc::kNoSpace) {
      fatal_ = error;
      next_ = plan_.files.size();
      return;
    }
    problems_.emplace_back(error_json(error)).as_object()["path"] = valid_utf8(path);
    if (!json_) progress_.say(printable(path + (path.empty() ? "" : ": ") + describe(error)));
  }

  const RescuePlan& plan_;
  const FittingNames& names_;
  const RestoreTarget& target_;
  const bool json_;
  std::atomic<std::size_t> next_ = 0;
  std::mutex mutex_;  // guards all below
  Progress progress_;
  std::uint64_t restored_ = 0, bytes_ = 0, present_ = 0;
  std::map<std::string, std::uint64_t> folders_;
  boost::json::array problems_;
  std::optional<core::Error> fatal_;
};

/// A rescue that stops on a full disk would leave a running node there no choice but to evict the rest.
core::Result<void> check_rescue_fits(const RescuePlan& plan, const FittingNames& names,
                                     const RestoreTarget& target) {
  std::uint64_t needed = 0;
  for (const RestoredFile& file : plan.files) {
    if (plan.copies.contains(file.hash) && !target.look_at(names(file.path))) needed += file.size;
  }
  std::error_code error;
  const auto space = std::filesystem::space(target.path(), error);
  if (error || space.capacity == 0 || needed <= space.available) return {};
  return core::fail(
      core::Errc::kNoSpace,
      trf("Nothing was restored: the files need {}, and {} are free in {}. Choose another disk with "
          "--to, or one folder with --folder.",
          format_bytes(static_cast<double>(needed)), format_bytes(static_cast<double>(space.available)),
          printable(target.path().string())));
}

core::Result<boost::json::value> rescue_disks(const CommandLine& line, const RescueRequest& request,
                                              Console& console, const StoredSongs& stored_songs) {
  KADENZA_TRY(const auto plan, plan_rescue(request, stored_songs));
  if (plan.files.empty() && plan.errors.empty() && plan.complete_since.empty())
    return core::fail(core::Errc::kNotFound, request.at
                                                 ? tr("These disks have no files of that date.")
                                                 : tr("These disks store no files. A node's own folders are "
                                                      "backed up on the other nodes' disks."));
  const auto to = line.rescue->get_option("--to")->as<std::string>();
  KADENZA_TRY(const auto target, RestoreTarget::open(to, true));
  KADENZA_TRY_VOID(target.check_writable({to}));
  std::vector<std::string> paths(plan.files.size());
  std::ranges::transform(plan.files, paths.begin(), &RestoredFile::path);
  const FittingNames names(to, paths);
  KADENZA_TRY_VOID(check_rescue_fits(plan, names, target));
  KADENZA_TRY(auto report, Rescue(plan, names, target, console, line.client.json).run());
  report["to"] = valid_utf8(to);
  return report;
}

}  // namespace

void add_rescue_command(CommandLine& line) {
  auto* rescue = line.rescue =
      line.app.add_subcommand("rescue", tr("Get the music off a node's disk, without a running node"));
  rescue->add_option("DISK")
      ->description(tr("A node's audio folder, data folder or system disk, which may be read-only"))
      ->expected(1, -1)
      ->allow_extra_args()
      ->required();
  rescue->add_option("--to")
      ->description(tr("Write each backed-up folder into this directory"))
      ->type_name(tr("FOLDER"))
      ->required();
  rescue->add_option("--at")
      ->description(tr("The folders as they were at this date or time, in this machine's time zone"))
      ->type_name(tr("DATE"));
  rescue->add_option("--folder")
      ->description(tr("Write only this folder: its NODE-FOLDER, its id or its original path"))
      ->type_name(tr("NAME"));
  rescue->add_flag("--all-versions")
      ->description(tr("Also write every earlier version, to NODE-FOLDER.versions"));
  rescue->footer(
      tr("Each folder goes to NODE-FOLDER, and its deleted files to NODE-FOLDER.deleted.\nExample:\n  "
         "kadenza rescue /mnt/disk --to ~/Rescued"));
}

ExitCode run_rescue(const CommandLine& line, Console& console, const StoredSongs& stored_songs) {
  RescueRequest request{line.rescue->get_option("DISK")->results(), std::nullopt,
                        line.rescue->count("--all-versions") > 0};
  if (line.rescue->count("--folder") > 0)
    request.folder = line.rescue->get_option("--folder")->as<std::string>();
  if (line.rescue->count("--at") > 0) {
    const auto at = parse_restore_date(line.rescue->get_option("--at")->as<std::string>());
    if (!at) return misused(console, at.error(), line.client.json);
    request.at = *at;
  }
  const auto report = rescue_disks(line, request, console, stored_songs);
  if (!report) return failed(console, report.error(), line.client.json);
  const auto damaged = core::json_number(*report, "damaged_lines");
  if (line.client.json) {
    console.out << boost::json::serialize(*report) << '\n';
  } else {
    print_restore_report(*report, console);
    for (const auto& folder : list_of(*report, "folders"))
      console.out << fmt::format("  {:>7}  {}\n", core::json_number(folder, "files"),
                                 text_of(folder, "name"));
    if (const auto left = core::json_number(*report, "versions_left"); left > 0)
      console.out << trf("Overwritten files that were left out: {}. To write them too, add --all-versions.",
                         left)
                  << '\n';
    if (damaged > 0)
      console.err << trf("Damaged journal lines: {}. Look for their files in “uploads” and “unnamed”.",
                         damaged)
                  << '\n';
  }
  return core::json_number(*report, "failed") + damaged > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

}  // namespace kadenza::interface
