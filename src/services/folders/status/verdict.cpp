// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/status/verdict.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "rules/ingest/text.hpp"
#include "services/folders/scanning/file_reader.hpp"

namespace kadenza::services::folders {
namespace {

using core::BackupCause;

/// Without progress for this long, plus the time of the largest file on a slow link, a backup is stalled.
constexpr auto kStallTime = std::chrono::minutes(30);
/// One of four transfers at 0.5 Mbit/s.
constexpr std::uint64_t kSlowTransferBytesPerSecond = 15'000;
/// For a moment, an expired version is neither in the trash nor free space.
constexpr auto kFreeingTime = std::chrono::minutes(2);
constexpr std::uint64_t kMegabyte = 1'000'000;

void append_name(std::string& names, const std::string& name) {
  names += (names.empty() ? "" : ", ") + name;
}

std::string first_paths(const std::vector<std::string>& all) {
  constexpr std::size_t kShown = 3;
  std::string paths;
  for (std::size_t i = 0; i < std::min(kShown, all.size()); ++i) append_name(paths, display_path(all[i]));
  if (all.size() > kShown) append_name(paths, "…");
  return paths;
}

std::string first_paths(const FolderCoverage::Named& named) {
  std::vector<std::string> paths(named.files.size());
  std::ranges::transform(named.files, paths.begin(), &FolderCoverage::File::path);
  return first_paths(paths);
}

/// Why the work that is left will not be done.
std::optional<Verdict::Cause> obstacle_to_copying(const FolderSettings& settings,
                                                  const FolderCoverage& coverage) {
  std::string online, offline;
  for (const core::NodeHealth& node : coverage.nodes) {
    const bool works = node.counted && node.disk && node.disk->state != core::DiskState::kReadOnly;
    append_name(works ? online : offline, node.name);
  }
  const auto& old_tags = coverage.old_tags;
  const bool fits_without_old_tags = coverage.fits(old_tags.expendable_bytes, old_tags.bytes);
  const bool drops_all = old_tags.dropping && old_tags.later_bytes == 0;
  const bool fits =
      coverage.fits() || (drops_all && (fits_without_old_tags || coverage.unchanged_for < kFreeingTime));
  const bool stalled = std::chrono::floor<std::chrono::seconds>(coverage.unchanged_for) >
                       kStallTime + std::chrono::seconds(coverage.largest_left / kSlowTransferBytesPerSecond);
  // An offline node may have the files already, or the space for them.
  if (!offline.empty() && (online.empty() || !fits || stalled)) {
    return Verdict::Cause{
        BackupCause::kNodesOffline,
        core::message("folder_backup_nodes_offline",
                      "The backup cannot be checked or continued without {}. Start the offline "
                      "nodes and check their disks.",
                      offline)};
  }
  const auto needed_mb = (coverage.bytes_left + kMegabyte - 1) / kMegabyte;
  const auto free_mb = coverage.free_bytes() / kMegabyte;
  if (!fits && fits_without_old_tags) {
    return Verdict::Cause{
        BackupCause::kNoSpace,
        core::message("folder_backup_old_tags",
                      "The rest of the backup needs {} MB, and {} MB are free on {}. It fits if you give up "
                      "the earlier tags of retagged files: run “kadenza folder drop-old-tags {}”. To keep "
                      "them, free some space or raise --capacity there.",
                      needed_mb, free_mb, online, settings.id)};
  }
  if (!fits) {
    auto advice =
        core::message("folder_backup_no_space",
                      "The rest of the backup needs {} MB, and {} MB are free on {}. Free some space or "
                      "raise --capacity there, or add a node. “kadenza trash empty” frees the old versions "
                      "that are no longer needed.",
                      needed_mb, free_mb, online);
    if (const Prunable& place = coverage.prunable; place.is_safe) {
      advice = core::message(
          "folder_backup_no_space_deleted",
          "{} The backup also keeps deleted files: {}. To give up some that have been replaced, first run "
          "“kadenza folder prune {} --all”.",
          advice, coverage.deleted.count, place_argument(settings, place.path));
    } else if (place.bytes > 0) {
      advice = core::message("folder_backup_no_space_last_copies",
                             "{} The backup also keeps deleted files, which may exist nowhere else: {}. "
                             "“kadenza folder prune {} --all --dry-run” "
                             "shows one album among them. Without --dry-run, it gives that album up.",
                             advice, coverage.deleted.count, place_argument(settings, place.path));
    }
    return Verdict::Cause{BackupCause::kNoSpace, std::move(advice)};
  }
  if (!stalled) return std::nullopt;
  return Verdict::Cause{
      BackupCause::kStalled,
      core::message("folder_backup_stalled",
                    "The backup has not advanced for {} minutes. See “kadenza folder status --files”, "
                    "and run “kadenza doctor” on {}.",
                    coverage.unchanged_for / std::chrono::minutes(1), online)};
}

core::Message changed_notice(const FolderCoverage& coverage) {
  if (coverage.original_bytes == 0) {
    return core::message("folder_notice_changed_no_backup",
                         "Files whose audio has changed: {} ({}). Their earlier versions were never backed "
                         "up. If you meant the change, run “kadenza folder accept PATH”.",
                         coverage.altered.count, first_paths(coverage.altered));
  }
  return core::message("folder_notice_changed",
                       "Files whose audio has changed: {} ({}). The backup keeps {} MB of their "
                       "earlier versions. Listen to each: “kadenza folder repair FILE” undoes the "
                       "change, and “kadenza folder accept PATH” gives up the earlier audio.",
                       coverage.altered.count, first_paths(coverage.altered),
                       (coverage.original_bytes + kMegabyte - 1) / kMegabyte);
}

core::Message tags_removed_notice(const FolderSettings& settings, const FolderCoverage& coverage) {
  if (coverage.original_bytes == 0) {
    return core::message("folder_notice_tags_removed_no_backup",
                         "Files that have lost all their tags: {} ({}). Their tagged versions were never "
                         "backed up. Tag the files again, or run “kadenza folder accept PATH”.",
                         coverage.stripped.count, first_paths(coverage.stripped));
  }
  const auto& first = coverage.stripped.files.front().path;
  const std::string directory(rules::ingest::folder_of(first));
  return core::message("folder_notice_tags_removed",
                       "Files that have lost all their tags: {} ({}). The backup keeps the "
                       "tagged versions until you tag the files again or accept them. "
                       "“kadenza folder repair --changed {}” writes those of one album back.",
                       coverage.stripped.count, first_paths(coverage.stripped),
                       place_argument(settings, directory.empty() ? first : directory));
}

std::vector<Verdict::Cause> notices_of(const FolderSettings& settings, const FolderCoverage& coverage) {
  std::vector<Verdict::Cause> notices;
  if (coverage.altered.count > 0) notices.push_back({BackupCause::kChanged, changed_notice(coverage)});
  if (coverage.stripped.count > 0)
    notices.push_back({BackupCause::kTagsRemoved, tags_removed_notice(settings, coverage)});
  if (const Vanished& vanished = coverage.vanished; vanished.by_album) {
    std::string commands;
    for (const std::string& album : vanished.albums)
      append_name(commands, "“kadenza folder restore " + place_argument(settings, album) + "”");
    notices.push_back(
        {BackupCause::kVanished,
         core::message("folder_notice_vanished_albums",
                       "Files that have vanished from the folder: {}. These commands write back those that "
                       "have a backup: {}. If you meant to delete them, you need not do anything.",
                       vanished.files, commands)});
  } else if (vanished.files > 0) {
    notices.push_back(
        {BackupCause::kVanished,
         core::message("folder_notice_vanished",
                       "Files that have vanished from the folder: {} (the latest: {}). “kadenza folder "
                       "restore {}” writes back those that have a backup, and “kadenza folder status --files "
                       "{}” lists them. "
                       "If you meant to delete them, you need not do anything.",
                       vanished.files, first_paths(vanished.albums),
                       place_argument(settings, vanished.directory), settings.id)});
  }
  if (coverage.ignored.count > 0) {
    notices.push_back(
        {BackupCause::kIgnored,
         core::message("folder_notice_ignored",
                       "Audio files that are not backed up, because a .ndignore, .kadenzaignore "
                       "or CACHEDIR.TAG file leaves them out: {} ({}). To include "
                       "them, delete that file or their line in it. In a directory whose name "
                       "begins with a dot, they are then backed up but not listed.",
                       coverage.ignored.count, first_paths(coverage.ignored))});
  }
  if (!coverage.same_disk.empty()) {
    notices.push_back({BackupCause::kSameDisk,
                       core::message("folder_notice_same_disk",
                                     "The node {} keeps the backup on the same disk as the folder, so one "
                                     "failure would destroy both. "
                                     "Give it another disk with --audio, or add a node on another machine.",
                                     coverage.same_disk)});
  }
  if (const auto& forgotten = coverage.events.forgotten)
    notices.push_back({BackupCause::kForgotten, *forgotten});
  if (const auto& silent = coverage.events.lost_notifications)
    notices.push_back({BackupCause::kNoNotifications, *silent});
  if (coverage.old_tags.dropping) {
    notices.push_back(
        {BackupCause::kDroppingOldTags,
         core::message("folder_notice_old_tags",
                       "The earlier tags that you gave up are deleted as soon as their new versions are "
                       "verified. This waits while a node that stores them is offline.")});
  }
  if (coverage.corrupt.count > 0) {
    notices.push_back({BackupCause::kCorrupt,
                       core::message("folder_notice_corrupt",
                                     "Files that were already damaged when Kadenza first read them: {} ({}). "
                                     "They are backed up as they are. Replace them with good copies.",
                                     coverage.corrupt.count, first_paths(coverage.corrupt))});
  }
  if (coverage.images_left_out > 0 && !settings.disc_images) {
    notices.push_back({BackupCause::kDiscImages,
                       core::message("folder_notice_disc_images",
                                     "SACD images and the .bin files of CUE sheets are left out. Run "
                                     "“kadenza folder add” on this folder again to back them up.")});
  }
  return notices;
}

}  // namespace

Verdict judge(const FolderProgress& progress, const core::Result<FolderCoverage>& coverage) {
  Verdict verdict;
  auto& causes = verdict.causes;
  if (progress.problem)
    causes.push_back(
        {progress.state == FolderProgress::State::kWaiting ? BackupCause::kWaiting : BackupCause::kOffline,
         *progress.problem});
  if (!coverage) {
    causes.push_back({BackupCause::kUnknown, coverage.error().detail});
    verdict.state = Verdict::State::kStuck;
    return verdict;
  }
  verdict.notices = notices_of(progress.settings, *coverage);
  if (const auto& taken = coverage->events.taken_over) {
    // The list describes the other node's disk.
    verdict.notices.clear();
    if (progress.state == FolderProgress::State::kWaiting) causes.clear();
    causes.push_back({BackupCause::kWaiting, *taken});
  }
  const bool has_work = coverage->files_left > 0 || coverage->retried > 0 || !coverage->list_backed_up;
  if (!coverage->backup_possible) {
    causes.push_back({BackupCause::kNoOtherNode, no_other_node()});
  } else if (auto obstacle = has_work ? obstacle_to_copying(progress.settings, *coverage) : std::nullopt) {
    causes.push_back(std::move(*obstacle));
  }
  verdict.copying = causes.empty();
  if (coverage->gaps.count > 0) {
    causes.push_back({BackupCause::kUnreadable,
                      core::message("folder_backup_gaps",
                                    "Files that are unreadable or too large to back up: {} ({}). Give the "
                                    "node read access, or exclude them.",
                                    coverage->gaps.count, first_paths(coverage->gaps))});
  }
  if (progress.unreadable > 0 && !progress.problem) {
    causes.push_back({BackupCause::kUnreadable,
                      core::message("folder_backup_unreadable",
                                    "Directories that the node cannot read: {}. Mount them, give it read "
                                    "access, or exclude them.",
                                    progress.unreadable)});
  }
  // A periodic scan that has found nothing changes no verdict.
  const bool is_reading = !progress.last_scan || progress.completed < progress.requested ||
                          progress.counts.unsettled > 0 ||
                          (progress.state == FolderProgress::State::kScanning && progress.counts.files > 0);
  if (has_work || is_reading || coverage->postponed > 0) verdict.state = Verdict::State::kInProgress;
  if (!causes.empty()) verdict.state = Verdict::State::kStuck;
  if (coverage->suspect.count > 0) {
    causes.push_back(
        {BackupCause::kDamaged,
         core::message("folder_backup_damaged",
                       "Files that seem damaged: {} ({}). “kadenza folder repair” writes back the good "
                       "versions that were backed up; replace the others. “kadenza folder accept FILE” keeps "
                       "a change that you meant.",
                       coverage->suspect.count, first_paths(coverage->suspect))});
  }
  return verdict;
}

std::string place_argument(const FolderSettings& folder, const std::string& path) {
  return path.empty() ? folder.id : path_argument(folder.path + '/' + path);
}

}  // namespace kadenza::services::folders
