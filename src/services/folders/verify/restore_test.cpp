// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/verify/restore_test.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include "core/holds.hpp"
#include "core/random.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/status/folder_events.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

constexpr std::size_t kSampleFilesMax = 10, kFailedPathsMax = 1000;
/// No relative path, for RestoreTestResult::unchecked_from while only the failed paths are left.
constexpr std::string_view kAllChecked = "/";
constexpr std::uint64_t kSampleBytesMax = 100'000'000;

/// A present file, as this node lists it.
struct TestedFile {
  std::string path;
  library::FileSong held;
  bool expected = false;  ///< the backup has been complete with it
  bool listed = false;    ///< by the other nodes
  bool copied = false;    ///< they say that they store it
};

std::unexpected<core::Error> test_needs_nodes() {
  return core::fail(
      core::Errc::kUnavailable,
      core::message(
          "restore_test_nodes_offline",
          "The restore test needs the other nodes, and one of them or its disk is offline. “kadenza doctor” "
          "says which."));
}

/// Leaves out the files whose hash is unknown, which the status reports.
std::vector<TestedFile> files_to_test(const rules::ingest::KnownFiles& known,
                                      std::optional<core::WallTime> complete_through) {
  std::vector<TestedFile> files;
  for (const auto& [path, file] : known.files()) {
    const auto held = held_file(file);
    if (file.deleted || is_displaced(path) || file.gap != KnownFile::Gap::kNone || file.is_empty() || !held)
      continue;
    files.push_back({path, *held, complete_through && listed_at(file) <= *complete_through});
  }
  return files;
}

/// Sets TestedFile::listed. False if a node did not answer. `files` are sorted by path.
Task<Result<bool>> compare_lists(const Context& context, RemoteBackup& remote, std::string id,
                                 std::vector<TestedFile>& files) {
  KADENZA_CO_TRY(const auto folders, co_await file_lists::listed_folders(remote, context.deadline(), true));
  const bool is_listed = std::ranges::count(folders, id, &file_lists::ListedFolder::id) > 0;
  const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& theirs) {
    const auto own = std::ranges::lower_bound(files, path, {}, &TestedFile::path);
    if (own == files.end() || own->path != path) return;
    const auto held = held_file(theirs);
    own->listed = is_listed && held && held->audio == own->held.audio;
  };
  const auto deadline = context.clock.now() + std::chrono::hours(1);
  co_return co_await file_lists::visit_files(remote, std::move(id), note, deadline);
}

/// Sets TestedFile::copied, and never clears it. False if a node did not answer.
Task<Result<bool>> find_copies(const Context& context, std::string id, std::vector<TestedFile>& files) {
  std::vector<library::FileSong> held;
  held.reserve(files.size());
  for (const TestedFile& file : files) held.emplace_back(file.held).only_copies = true;
  std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup, co_await context.referenced_songs.backup(std::move(no_songs),
                                                                             std::move(id), std::move(held)));
  if (backup.copies_wanted == 0) co_return core::fail(core::Errc::kConflict, no_other_node());
  if (std::ranges::none_of(backup.nodes, &core::NodeHealth::counted)) co_return test_needs_nodes();
  for (std::size_t i = 0; i < files.size(); ++i)
    files[i].copied = files[i].copied || backup.files[i].copies > 0;
  co_return backup.complete;
}

/// Random files within the limits; or, if all that were drawn are too large, the smallest of them.
std::vector<const TestedFile*> draw_sample(std::vector<const TestedFile*> candidates, std::uint64_t seed) {
  core::SeededRandom random(seed);
  std::vector<const TestedFile*> drawn;
  while (drawn.size() < kSampleFilesMax && !candidates.empty()) {
    std::swap(candidates[random.below(candidates.size())], candidates.back());
    drawn.push_back(candidates.back());
    candidates.pop_back();
  }
  std::vector<const TestedFile*> sample;
  std::uint64_t bytes = 0;
  for (const TestedFile* file : drawn) {
    if (bytes + file->held.size > kSampleBytesMax) continue;
    bytes += file->held.size;
    sample.push_back(file);
  }
  if (sample.empty() && !drawn.empty())
    sample.push_back(std::ranges::min(drawn, {}, [](const TestedFile* file) { return file->held.size; }));
  return sample;
}

Task<Result<void>> fetch_files(RemoteBackup& remote, std::string id, std::vector<const TestedFile*> files,
                               bool in_background, RestoreTestResult& result) {
  for (const TestedFile* file : files) {
    const core::Hold hold{file->held.id, id};
    const RemoteBackup::File wanted{hold.id(file->held.audio), file->held.audio, file->held.size};
    const auto fetched = co_await remote.fetch(wanted, in_background);
    // A node may still read a deleted file that it has open.
    if (fetched && file->copied) {
      ++result.restored;
      result.restored_bytes += wanted.size;
    } else if (!file->copied || fetched.error().code == core::Errc::kNotFound) {
      result.failed_paths.push_back(file->path);
    } else {
      co_return test_needs_nodes();
    }
  }
  co_return Result<void>();
}

/// Somebody waits for a test in the foreground, so that one leaves the rest of a large folder to the next.
core::Instant end_of_checks(const Context& context, const RestoreTestRequest& request) {
  return request.in_background ? core::Instant::max() : context.clock.now() + std::chrono::seconds(30);
}

/// A node repairs a file that has vanished from its disk once something reads it. Its scrub may take a month.
Task<void> probe_absent_copies(FolderState& folder, const std::vector<TestedFile>& files,
                               core::Instant until) {
  const Context& context = folder.context;
  for (const TestedFile& file : files) {
    if (folder.stopping || context.clock.now() > until) break;
    if (file.expected && !file.copied)
      (void)co_await context.referenced_songs.verify_backup(folder.settings.id, file.held,
                                                            context.deadline());
  }
}

/// Has the other nodes read the copies that have failed before, and those that they have not read since.
Task<void> check_all_copies(FolderState& folder, const std::vector<TestedFile>& files,
                            const RestoreTestRequest& request, RestoreTestResult& result) {
  const Context& context = folder.context;
  const auto until = end_of_checks(context, request);
  const PathSet failed(request.failed_paths.begin(), request.failed_paths.end());
  result.unchecked_from = kAllChecked;
  for (const TestedFile& file : files) {
    const bool has_failed = failed.contains(file.path);
    if (!has_failed &&
        (!file.copied || request.unchecked_from == kAllChecked || file.path < request.unchecked_from))
      continue;
    const bool is_over =
        folder.stopping || context.clock.now() > until || result.failed_paths.size() >= kFailedPathsMax;
    if (is_over && !has_failed) {
      result.unchecked_from = file.path;
      co_return;
    }
    bool is_good = !is_over && file.copied;
    if (is_good)
      is_good = co_await context.referenced_songs.verify_backup(
          folder.settings.id, file.held, context.clock.now() + std::chrono::minutes(10));
    if (!is_good) result.failed_paths.push_back(file.path);
  }
}

}  // namespace

Task<Result<RestoreTestResult>> test_restore(FolderState& folder, RemoteBackup& remote,
                                             RestoreTestRequest request) {
  const Context& context = folder.context;
  const std::string id = folder.settings.id;
  // Its list then describes the other node's disk.
  if (folder.taken_over) co_return std::unexpected(*folder.taken_over);
  const auto events = co_await read_events(context, folder.settings);
  if (events.taken_over) co_return core::fail(core::Errc::kConflict, *events.taken_over);
  KADENZA_CO_TRY_VOID(co_await folder.list.load());
  if (!folder.list.is_complete()) co_return incomplete_list();
  auto files = files_to_test(folder.list->known(), request.complete_through);
  KADENZA_CO_TRY(const bool all_counted, co_await find_copies(context, id, files));
  if (files.empty()) {
    co_return core::fail(
        core::Errc::kConflict,
        core::message("restore_test_no_files",
                      "The folder's file list has no files to test. See “kadenza folder status”."));
  }
  KADENZA_CO_TRY(const bool all_listed, co_await compare_lists(context, remote, id, files));
  // The nodes are counted one after another, so a copy that was moving may have been missed.
  if (std::ranges::any_of(files, [](const TestedFile& file) { return file.expected && !file.copied; }))
    KADENZA_CO_TRY_VOID(co_await find_copies(context, id, files));

  RestoreTestResult result;
  result.unchecked_from = request.unchecked_from;
  std::vector<const TestedFile*> unlisted, doubtful, restorable;
  std::uint64_t without_copy = 0;
  const auto& known = folder.list->known();
  result.pending = static_cast<std::uint64_t>(std::ranges::count_if(known.files(), [](const auto& entry) {
    return !entry.second.deleted && entry.second.gap != KnownFile::Gap::kNone;
  }));
  for (const TestedFile& file : files) {
    const KnownFile* now = known.find(file.path);
    if (now == nullptr || now->deleted ||
        held_file(*now).value_or(library::FileSong()).audio != file.held.audio)
      continue;  // a scan has changed it meanwhile
    result.listed += file.listed ? 1 : 0;
    if (!file.expected && !(file.listed && file.copied)) {
      ++result.pending;
    } else if (!file.listed) {
      unlisted.push_back(&file);
    } else if (!file.copied || std::ranges::count(request.failed_paths, file.path) > 0) {
      without_copy += file.copied ? 0 : 1;
      if (doubtful.size() < kSampleFilesMax) doubtful.push_back(&file);
    } else {
      restorable.push_back(&file);
    }
  }
  if (!unlisted.empty()) {
    if (!all_counted || !all_listed) co_return test_needs_nodes();
    result.failure = core::message("restore_test_list_differs",
                                   "Files that the other nodes' file list lacks: {}, such as {}.",
                                   unlisted.size(), display_path(unlisted.front()->path));
    co_return result;
  }
  if (request.unchecked_from && !all_counted) co_return test_needs_nodes();
  if (request.unchecked_from) co_await check_all_copies(folder, files, request, result);
  KADENZA_CO_TRY_VOID(co_await fetch_files(remote, id, std::move(doubtful), request.in_background, result));
  if (result.failed_paths.empty()) {
    auto sample = draw_sample(std::move(restorable), request.seed);
    KADENZA_CO_TRY_VOID(co_await fetch_files(remote, id, std::move(sample), request.in_background, result));
  }
  if (!result.failed_paths.empty() && !request.unchecked_from && all_counted) {
    request.unchecked_from.emplace();
    co_await check_all_copies(folder, files, request, result);
  }
  std::ranges::sort(result.failed_paths);
  result.failed_paths.erase(std::ranges::unique(result.failed_paths).begin(), result.failed_paths.end());
  if (result.failed_paths.empty()) {
    if (result.unchecked_from == kAllChecked) result.unchecked_from.reset();
    if (result.unchecked_from) {
      result.failure = core::message("restore_test_checking",
                                     "A copy was bad, and the other nodes have not checked all the others "
                                     "yet. They go on by themselves.");
    }
    co_return result;
  }
  if (!all_counted) co_return test_needs_nodes();
  co_await probe_absent_copies(folder, files, end_of_checks(context, request));
  result.failure = core::message("restore_test_files_missing",
                                 "Files of which the other nodes have no good copy: at least {}, such as {}.",
                                 std::max<std::uint64_t>(without_copy, result.failed_paths.size()),
                                 display_path(result.failed_paths.front()));
  co_return result;
}

}  // namespace kadenza::services::folders
