// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/status/folder_status.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "core/blocking.hpp"
#include "core/message_ids.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/changes/damage.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/disc_images.hpp"
#include "services/folders/scanning/hung_paths.hpp"
#include "services/folders/takeover/owners.hpp"
#include "services/folders/vanished/moves.hpp"
#include "services/folders/vanished/upgrades.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// A copy of the list, which a scan may change while the nodes are asked.
struct CoverageCounter::Listing {
  struct Entry {
    std::size_t path_hash = 0;
    rules::ingest::FileStamp stamp;
    std::optional<library::FileSong> held;
    std::uint32_t shard = 0;
    bool saved = true, has_songs = false, untagged = false;
    std::uint64_t content = 0;   ///< content_key()
    std::size_t album_hash = 0;  ///< of its directory, if it is audio
    core::WallTime arrival{};
    /// The path and full entry. Null in the common case of a present file that its hold fully describes.
    std::unique_ptr<std::pair<std::string, KnownFile>> whole;
  };

  std::deque<Entry> entries;
  std::map<std::string, std::vector<library::FileSong>> originals;  ///< by path
  std::set<std::uint64_t> original_contents;
  PathSet inherited;  ///< the paths whose originals another member had, or that are no audio
  bool complete = true;
  core::Instant read_at{};
  core::WallTime last_change{};
};

namespace {

using StatusEntry = CoverageCounter::Listing::Entry;

constexpr auto kListingLifetime = std::chrono::minutes(10);
/// While a scan has more files than this to go, it rewrites shards faster than a slow link confirms them. A
/// count then spends only kBusyShardTime on that, and takes the files of the other shards as pending.
constexpr std::uint64_t kBusyScanFiles = 1000;
constexpr auto kBusyShardTime = std::chrono::milliseconds(300);

bool is_corrupt(const KnownFile& file) {
  return !file.deleted && !file.suspect && file.audio.state == rules::ingest::AudioCheck::State::kCorrupt;
}

/// Equal for files with the same audio or, without songs, the same bytes.
std::uint64_t content_key(const KnownFile& file) {
  const bool has_stream = file.songs.size() == 1 && file.songs.front().stream != core::Digest{};
  return DeferredFiles::key_of(has_stream ? file.songs.front().stream
                                          : held_file(file).value_or(library::FileSong()).audio);
}

bool is_deleted_entry(const StatusEntry& entry) {
  return entry.whole && entry.whole->second.deleted;
}

void name_ignored(const FolderState& folder, FolderCoverage& coverage) {
  for (const auto& [path, files] : folder.ignored) {
    coverage.ignored.count += files;
    if (files > 0 && coverage.ignored.files.size() < FolderCoverage::kNamedMax)
      coverage.ignored.files.push_back({.path = path.empty() ? "." : path});
  }
}

void judge_originals(const CoverageCounter::Listing& listing, FolderCoverage& coverage) {
  std::map<std::size_t, const StatusEntry*> changed;
  for (const auto& original : listing.originals)
    changed.try_emplace(std::hash<std::string>()(original.first));
  for (const StatusEntry& entry : listing.entries) {
    if (const auto found = changed.find(entry.path_hash); found != changed.end()) found->second = &entry;
  }
  for (const auto& original : listing.originals) {
    const StatusEntry* now = changed.at(std::hash<std::string>()(original.first));
    if (now != nullptr && is_deleted_entry(*now)) continue;
    const bool same_audio =
        now != nullptr && (!now->has_songs || listing.original_contents.contains(now->content));
    if (same_audio && listing.inherited.contains(original.first)) continue;
    auto& named = same_audio && now->untagged ? coverage.stripped : coverage.altered;
    if (named.count++ < FolderCoverage::kNamedMax) named.files.push_back({.path = original.first});
  }
}

/// The deleted entries whose files are still on the disk, but ignored or excluded. If the disk does not
/// answer, all that may be.
Task<PathSet> merely_ignored(const FolderState& folder, const CoverageCounter::Listing& listing) {
  PathSet ignored, paths;
  for (const auto& entry : folder.ignored) ignored.insert(entry.first);
  for (const StatusEntry& entry : listing.entries) {
    if (is_deleted_entry(entry) && is_within(entry.whole->first, ignored)) paths.insert(entry.whole->first);
  }
  if (paths.empty()) co_return paths;
  // Under a name of its own, so that a long list does not make scans take the folder for hung.
  const auto found = co_await core::run_on(folder.context.blocking, [&] {
    return unless_hung(folder.settings.path + "/.", kMountTimeout,
                       [root = std::filesystem::path(folder.settings.path), paths] {
                         PathSet existing;
                         std::error_code error;
                         if (std::filesystem::is_empty(root, error) || error) return paths;
                         for (const std::string& path : paths) {
                           if (std::filesystem::exists(root / path, error) || error) existing.insert(path);
                         }
                         return existing;
                       });
  });
  co_return found.value_or(paths);
}

/// The deleted entries whose content has moved to another folder of this node.
Task<PathSet> moved_to_other_folders(const FolderState& folder, const CoverageCounter::Listing& listing) {
  const Context& context = folder.context;
  std::multimap<std::uint64_t, const StatusEntry*> deleted;
  for (const StatusEntry& entry : listing.entries) {
    if (is_deleted_entry(entry)) deleted.emplace(entry.content, &entry);
  }
  PathSet moved;
  const file_lists::FileVisitor note = [&](const std::string&, const KnownFile& file) {
    if (file.deleted || is_corrupt(file)) return;
    for (auto [at, end] = deleted.equal_range(content_key(file)); at != end; ++at) {
      if (arrived_in_place_of(file, at->second->whole->second)) moved.insert(at->second->whole->first);
    }
  };
  const auto ids = context.deferred_files->own_folders();
  for (const std::string& id : ids) {
    if (id != folder.settings.id)
      (void)co_await file_lists::visit_files(context.documents, id, note, context.deadline());
  }
  co_return moved;
}

/// The deleted entries that find_reworked() explains.
Task<PathSet> reworked_files(const FolderState& folder, const CoverageCounter::Listing& listing) {
  FilesByPath deleted, present;
  std::set<core::WallTime> times;
  for (const StatusEntry& entry : listing.entries) {
    if (!is_deleted_entry(entry) || entry.whole->second.songs.empty()) continue;
    deleted.insert(*entry.whole);
    times.insert(entry.whole->second.until);
  }
  const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    const auto near = times.lower_bound(file.arrival() - std::chrono::days(1));
    if (!file.deleted && near != times.end() && *near <= file.arrival() + std::chrono::days(1))
      present.emplace(path, file);
  };
  const Context& context = folder.context;
  (void)co_await file_lists::visit_files(context.documents, folder.settings.id, note, context.deadline());
  auto reworked = co_await find_reworked(context, std::move(deleted), std::move(present));
  co_return std::move(reworked).value_or(PathSet());
}

/// What a count has learnt about the copies of single entries.
struct EntryCopies {
  std::vector<const StatusEntry*> backed_up;  ///< present files
  PathSet without_backup;                     ///< deleted ones
};

std::vector<DeletedFile> deleted_files_of(const CoverageCounter::Listing& listing,
                                          const EntryCopies& copies) {
  std::vector<std::uint64_t> contents, backed_up;
  std::map<std::size_t, core::WallTime> albums;  // with the first arrival of a present file
  for (const StatusEntry& entry : listing.entries) {
    if (is_deleted_entry(entry)) continue;
    if (!entry.whole || !is_corrupt(entry.whole->second)) contents.push_back(entry.content);
    auto& first = albums.try_emplace(entry.album_hash, entry.arrival).first->second;
    first = std::min(first, entry.arrival);
  }
  for (const StatusEntry* entry : copies.backed_up) {
    if (entry->whole && is_corrupt(entry->whole->second)) continue;
    backed_up.push_back(entry->content);
    if (entry->held) backed_up.push_back(DeferredFiles::key_of({entry->held->id.bytes}));
  }
  for (auto* keys : {&contents, &backed_up}) std::ranges::sort(*keys);
  std::vector<DeletedFile> deleted;
  for (const StatusEntry& entry : listing.entries) {
    if (!is_deleted_entry(entry)) continue;
    const auto& [path, file] = *entry.whole;
    const auto stand_in =
        file.is_replaced() ? DeferredFiles::key_of({file.replaced_by.bytes}) : entry.content;
    // Files that came in its place are no remains of its album.
    const auto album = albums.find(entry.album_hash);
    const bool remains = album != albums.end() &&
                         (album->second < file.until || album->second > file.until + std::chrono::days(1));
    deleted.push_back(
        {.path = path,
         .size = file.stamp.size,
         .time = file.until,
         .is_audio = is_recording(path, file),
         .is_explained = file.is_replaced() || std::ranges::binary_search(contents, entry.content),
         .album_remains = remains,
         .has_backup = !copies.without_backup.contains(path),
         .is_spare = std::ranges::binary_search(backed_up, stand_in),
         .songs = std::max<std::uint64_t>(file.songs.size(), 1)});
  }
  return deleted;
}

Task<void> judge_deletions(const FolderState& folder, const CoverageCounter::Listing& listing,
                           const EntryCopies& copies, FolderCoverage& coverage) {
  auto deleted = deleted_files_of(listing, copies);
  if (!coverage.fits()) coverage.prunable = find_prunable(deleted);
  const auto now = folder.context.clock.wall_now();
  if (find_vanished(deleted, listing.entries.size(), now, folder.told_through).files == 0) co_return;
  // These cost more, so they wait until there would be an alarm.
  const auto ignored = co_await merely_ignored(folder, listing);
  const auto moved = co_await moved_to_other_folders(folder, listing);
  const auto reworked = co_await reworked_files(folder, listing);
  for (DeletedFile& file : deleted)
    file.is_explained |=
        ignored.contains(file.path) || moved.contains(file.path) || reworked.contains(file.path);
  coverage.vanished = find_vanished(deleted, listing.entries.size(), now, folder.told_through);
}

std::uint64_t distinct_bytes(const std::vector<const StatusEntry*>& entries) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> files;
  files.reserve(entries.size());
  for (const StatusEntry* entry : entries)
    files.emplace_back(entry->held ? DeferredFiles::key_of(entry->held->audio) : entry->content,
                       entry->stamp.size);
  std::ranges::sort(files);
  files.erase(std::ranges::unique(files).begin(), files.end());
  std::uint64_t bytes = 0;
  for (const auto& file : files) bytes += file.second;
  return bytes;
}

std::string node_on_same_disk(const FolderState& folder, const library::Backup& backup) {
  std::string name;
  std::uint64_t here = 0, elsewhere = 0;
  for (const core::NodeHealth& node : backup.nodes) {
    const bool shares =
        !folder.disk.empty() && backup.disks.contains(node.id) && backup.disks.at(node.id) == folder.disk;
    if (shares) name = node.name;
    auto& most = shares ? here : elsewhere;
    most = std::max(most, node.songs);
  }
  return here > elsewhere ? name : "";
}

/// The files that scans have left out, refused or put off, by the hash of their path. Blocking.
Result<std::map<std::size_t, SeenFile>> files_without_song(ScanCache& cache) {
  using enum SeenFile::Result;
  std::map<std::size_t, SeenFile> all;
  for (const auto kind : {kOther, kRefused, kRetry, kUnfiled, kOpenPlaylist}) {
    KADENZA_TRY(const auto some, cache.files_with(kind));
    for (const SeenFile& file : some) all.emplace(std::hash<std::string>()(file.path), file);
  }
  return all;
}

/// Those of `shards` that a restore would find without this node. Begins no check after `until`.
Task<std::set<std::uint32_t>> back_up_shards(const Context& context, std::string id,
                                             std::vector<std::uint32_t> shards, core::Instant until) {
  std::set<std::uint32_t> confirmed;
  const std::array leading{file_lists::folders_name(), file_lists::index_name(id)};
  for (const std::string& name : leading) {
    const bool elsewhere = co_await context.documents.back_up(name, context.deadline());
    if (!elsewhere) co_return confirmed;
  }
  listeners::IndexedJob confirm = [&](std::size_t i) -> Task<Result<void>> {
    if (context.clock.now() > until) co_return Result<void>();
    const auto name = file_lists::shard_name(id, shards[i]);
    const bool elsewhere = co_await context.documents.back_up(name, context.deadline());
    if (elsewhere) confirmed.insert(shards[i]);
    co_return Result<void>();
  };
  (void)co_await listeners::in_parallel(shards.size(), std::move(confirm));
  co_return confirmed;
}

/// The first files of `backup` are the originals. One that exists with earlier tags counts as readable.
Task<Result<void>> count_earlier_tags(const FolderState& folder,
                                      const std::vector<library::FileSong>& originals,
                                      library::Backup& backup) {
  std::vector<library::FileSong> lost;
  for (std::size_t i = 0; i < originals.size() && backup.complete && !backup.nodes.empty(); ++i) {
    if (!backup.files[i].readable_as) lost.push_back(originals[i]);
  }
  KADENZA_CO_TRY(const auto earlier,
                 co_await find_earlier_tags(folder.context, folder.settings.id, std::move(lost)));
  for (std::size_t i = 0; i < originals.size(); ++i) {
    if (const auto found = earlier.find(originals[i].audio); found != earlier.end())
      backup.files[i].readable_as = found->second.id;
  }
  co_return Result<void>();
}

/// Adds up the entries, in the order in which `backup` was asked about them.
class CoverageTally {
 public:
  CoverageTally(const library::Backup& backup, std::map<std::size_t, SeenFile> seen, bool with_files)
      : backup_(backup), seen_(std::move(seen)), with_files_(with_files) {}

  /// Before any add().
  void add_originals(const std::string& path, const std::vector<library::FileSong>& originals) {
    FolderCoverage::File file{.path = path, .changed = true};
    for (const library::FileSong& original : originals) {
      if (backup_.files[next_file_++].readable_as || !backup_.complete) file.size += original.size;
    }
    file.state =
        file.size > 0
            ? FileCoverage{Coverage::kDeleted,
                           core::message("folder_changed_kept", "its earlier audio is kept")}
            : FileCoverage{Coverage::kMissing,
                           core::message("folder_changed_no_copy", "the version before was never backed up")};
    result_.original_bytes += file.size;
    name(result_.changed, file);
    if (with_files_) changed_.emplace(path, std::move(file));
  }

  void add(const StatusEntry& entry, bool listed_elsewhere) {
    static const std::pair<std::string, KnownFile> usual;
    const auto& [path, known] = entry.whole ? *entry.whole : usual;
    const auto songs = std::span(backup_.songs).subspan(next_song_, known.songs.size());
    next_song_ += songs.size();
    const auto* held = entry.held ? &backup_.files[next_file_++] : nullptr;
    FolderCoverage::File file{path, entry.held ? entry.held->size : entry.stamp.size, {}, std::nullopt};
    if (!known.songs.empty()) file.song = known.songs.front().song;
    if (!known.deleted && known.gap != KnownFile::Gap::kNone) {
      seen_.erase(entry.path_hash);
      file.state.reason = gap_reason(known.gap);
      name(result_.gaps, file);
      return count(std::move(file));
    }
    const bool is_empty = entry.whole && known.is_empty();
    file.suspect = !known.deleted && known.suspect;
    core::Message reason = file.suspect ? damage_reason(*known.suspect) : core::Message();
    if (const auto seen = seen_.find(entry.path_hash); seen != seen_.end() && !known.deleted) {
      const auto& on_disk = seen->second.stamp;
      const bool is_later =
          on_disk.size != entry.stamp.size || on_disk.modified_ns != entry.stamp.modified_ns;
      // No retry helps such a file, and its backup still counts.
      const bool is_denied = seen->second.reason == access_denied_reason();
      if (is_denied)
        name(result_.gaps,
             {seen->second.path, file.size, {Coverage::kNotCovered, seen->second.reason}, file.song});
      if (!file.suspect && (is_later || (!is_denied && seen->second.result == SeenFile::Result::kRetry)))
        return;  // finish() counts it
      if (!file.suspect) reason = seen->second.reason;
      seen_.erase(seen);
    }

    file.state = state_of(known, songs, held, is_empty);
    if (!known.deleted) note_copies(entry, file, songs, held);
    if (file.state.coverage == Coverage::kExact) copies_.backed_up.push_back(&entry);
    if (file.state.coverage == Coverage::kExact && !listed_elsewhere) {
      file.state = {
          backup_.complete ? Coverage::kPending : Coverage::kUnknown,
          core::message("folder_entry_pending", "no other node has its entry in the file list yet")};
    }
    file.corrupt = is_corrupt(known);
    if (file.corrupt && reason.empty())
      reason = core::message("folder_file_corrupt", "it was already damaged when it was first read");
    if (!reason.empty()) file.state.reason = std::move(reason);
    if (file.corrupt) name(result_.corrupt, file);
    if (file.suspect) name(result_.suspect, file);
    file.deleted = known.deleted;
    if (file.deleted) deletions_.emplace_back(known.until, &path);
    if (file.state.coverage == Coverage::kMissing) copies_.without_backup.insert(path);
    file.replaced = known.is_replaced();
    if (file.replaced) {
      ++result_.replaced;
      file.state.reason = core::message("folder_file_replaced", "another encoding has replaced it");
    }
    if (file.state.coverage != Coverage::kMissing) result_.bytes_needed += file.size;
    count(std::move(file));
  }

  const EntryCopies& copies() const { return copies_; }

  FolderCoverage finish() {
    for (const auto& [hash, file] : seen_) {
      const bool postponed = file.reason.is(core::message_ids::kFolderFilePostponed);
      if (file.result == SeenFile::Result::kOther && has_disc_image_name(file.path))
        ++result_.images_left_out;
      if (file.needs_retry()) ++(postponed ? result_.postponed : result_.retried);
      const auto reason = file.reason.empty() ? core::message("folder_not_audio", "not audio") : file.reason;
      count({file.path,
             file.stamp.size,
             {postponed ? Coverage::kPending : Coverage::kNotCovered, reason},
             std::nullopt});
    }
    for (auto& without_entry : changed_) result_.files.push_back(std::move(without_entry.second));
    for (auto* files : {&result_.files, &result_.corrupt.files, &result_.suspect.files, &result_.gaps.files})
      std::ranges::sort(*files, {}, &FolderCoverage::File::path);
    count_deletions();
    return std::move(result_);
  }

 private:
  using Songs = std::span<const library::Backup::Song>;
  using Deletion = std::pair<core::WallTime, const std::string*>;  ///< the path is in the listing

  FileCoverage state_of(const KnownFile& known, Songs songs, const library::Backup::File* held,
                        bool is_empty) const {
    if (is_empty) return {known.deleted ? Coverage::kDeleted : Coverage::kExact};
    FileCoverage by_songs{known.deleted ? Coverage::kMissing : Coverage::kNotCovered};
    if (!songs.empty()) by_songs = coverage_of(known, songs, backup_.complete);
    return held != nullptr ? coverage_of(*held, known.deleted, backup_.complete, by_songs) : by_songs;
  }

  void note_copies(const StatusEntry& entry, const FolderCoverage::File& file, Songs songs,
                   const library::Backup::File* held) {
    bool is_left = false, is_duplicate = false;
    if (held != nullptr) {
      is_left = held->copies == 0;
      is_duplicate = held->stored_here && entry.has_songs;
      result_.lacks_holds = result_.lacks_holds || !held->held;
    } else if (songs.size() == 1 && songs.front().exact) {
      is_left = !songs.front().removed && songs.front().copies == 0;
      is_duplicate = songs.front().stored_here;
    }
    if (is_duplicate && !file.suspect) result_.duplicate_bytes += file.size;
    if (!is_left) return;
    ++result_.files_left;
    result_.bytes_left += file.size;
    result_.largest_left = std::max(result_.largest_left, file.size);
  }

  void count_deletions() {
    std::ranges::stable_sort(deletions_, std::greater(), &Deletion::first);
    for (const Deletion& deletion : deletions_)
      name(result_.deleted, {.path = *deletion.second, .deleted = true});
  }

  static void name(FolderCoverage::Named& named, const FolderCoverage::File& file) {
    if (named.count++ < FolderCoverage::kNamedMax) named.files.push_back(file);
  }

  void count(FolderCoverage::File file) {
    auto& counted = result_.counts[static_cast<std::size_t>(file.state.coverage)];
    ++counted.files;
    counted.bytes += file.size;
    if (const auto change = changed_.extract(file.path)) {
      file.changed = true;
      if (file.state.reason.empty()) file.state.reason = change.mapped().state.reason;
    }
    if (with_files_) result_.files.push_back(std::move(file));
  }

  const library::Backup& backup_;
  std::map<std::size_t, SeenFile> seen_;                 ///< those that no entry has accounted for
  std::map<std::string, FolderCoverage::File> changed_;  ///< likewise
  std::vector<Deletion> deletions_;
  EntryCopies copies_;
  const bool with_files_;
  std::size_t next_song_ = 0, next_file_ = 0;
  FolderCoverage result_;
};

std::uint64_t space_on(const core::NodeHealth& node) {
  return node.counted && node.disk && core::is_writable(node.disk->state) ? node.disk->free_bytes : 0;
}

}  // namespace

std::uint64_t FolderCoverage::free_bytes() const {
  std::uint64_t free = 0;
  for (const core::NodeHealth& node : nodes) free += space_on(node);
  return free;
}

bool FolderCoverage::fits(std::uint64_t freed_now, std::uint64_t freed_in_all) const {
  std::uint64_t most_free = 0;
  for (const core::NodeHealth& node : nodes) most_free = std::max(most_free, space_on(node));
  return bytes_left <= free_bytes() + freed_in_all && largest_left <= most_free + freed_now;
}

Task<Result<std::shared_ptr<const CoverageCounter::Listing>>> CoverageCounter::read_list(bool with_files) {
  const Context& context = folder_.context;
  SharedFileList& list = folder_.list;
  const auto listing = std::make_shared<Listing>();
  listing->read_at = context.clock.now();
  const FileOwners owners(context, list);
  const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    if (const auto held = held_file(file); held && is_original(path)) {
      listing->originals[std::string(path_of_key(path))].push_back(*held);
      listing->original_contents.insert(content_key(file));
      if (owners.other_owner(file) || !is_recording(path_of_key(path), file))
        listing->inherited.emplace(path_of_key(path));
    }
    if (is_displaced(path) || path.ends_with('/')) return;
    listing->last_change = std::max(listing->last_change, listed_at(file));
    StatusEntry& entry = listing->entries.emplace_back();
    entry.path_hash = std::hash<std::string>()(path);
    entry.stamp = file.stamp;
    entry.held = held_file(file);
    if (entry.held) entry.held->only_copies = !file.deleted;
    entry.shard = file.shard;
    entry.saved = list->is_saved(path, file.shard);
    entry.has_songs = !is_cue_image(file);
    entry.untagged = file.tagging == KnownFile::Tagging::kUntagged;
    entry.content = content_key(file);
    entry.arrival = file.arrival();
    if (is_recording(path, file))
      entry.album_hash = std::hash<std::string_view>()(rules::ingest::folder_of(path));
    if (with_files || !entry.held || file.deleted || file.suspect || is_corrupt(file) ||
        file.gap != KnownFile::Gap::kNone)
      entry.whole = std::make_unique<std::pair<std::string, KnownFile>>(path, file);
  };
  if (with_files || list.is_complete() || !list->known().files().empty()) {
    unloaded_.reset();
    KADENZA_CO_TRY_VOID(co_await list.load());
    for (const auto& entry : list->known().files()) note(entry.first, entry.second);
    listing->complete = list.is_complete();
    co_return listing;
  }
  if (unloaded_ && unloaded_->complete && listing->read_at < unloaded_->read_at + kListingLifetime)
    co_return unloaded_;
  unloaded_.reset();
  KADENZA_CO_TRY(listing->complete, co_await file_lists::visit_files(context.documents, folder_.settings.id,
                                                                     note, context.deadline()));
  // Of a path in two shards, the later entry counts.
  auto& entries = listing->entries;
  std::ranges::sort(entries, std::greater(),
                    [](const StatusEntry& entry) { return std::pair(entry.path_hash, entry.shard); });
  entries.erase(std::ranges::unique(entries, {}, &StatusEntry::path_hash).begin(), entries.end());
  unloaded_ = listing;
  co_return unloaded_;
}

Task<Result<FolderCoverage>> CoverageCounter::count(bool with_files, bool scanning) {
  const Context& context = folder_.context;
  const std::string& id = folder_.settings.id;
  KADENZA_CO_TRY(auto seen, co_await core::run_on(context.blocking,
                                                  [this] { return files_without_song(folder_.cache); }));
  // A file that was found gone is queued without a stamp, and no scan reads it before its restore has ended.
  if (folder_.restoring)
    std::erase_if(seen, [](const auto& file) { return file.second.stamp == rules::ingest::FileStamp(); });
  KADENZA_CO_TRY(const auto listing, co_await read_list(with_files));
  const auto added = folder_.new_bytes;
  const bool all_saved = folder_.list->unsaved() == 0;
  std::vector<library::FileSong> songs, files;
  std::set<std::uint32_t> shards;
  files.reserve(listing->entries.size());
  for (const auto& changed : listing->originals)
    files.insert(files.end(), changed.second.begin(), changed.second.end());
  const auto originals = files;
  for (const StatusEntry& entry : listing->entries) {
    shards.insert(entry.shard);
    if (entry.held) files.push_back(*entry.held);
    if (!entry.whole) continue;
    for (const core::FileIdentity& song : entry.whole->second.songs) songs.push_back({song.song, song.file});
  }
  KADENZA_CO_TRY(auto backup,
                 co_await context.referenced_songs.backup(std::move(songs), id, std::move(files)));
  KADENZA_CO_TRY_VOID(co_await count_earlier_tags(folder_, originals, backup));

  std::set<std::uint32_t> confirmed;
  bool forgotten = false;
  if (std::ranges::any_of(backup.nodes, &core::NodeHealth::counted)) {
    const auto listed = co_await file_lists::listed_folders(context.documents, context.deadline());
    forgotten = listed && std::ranges::find(*listed, id, &file_lists::ListedFolder::id) == listed->end();
    const std::vector<std::uint32_t> all(shards.begin(), shards.end());
    const bool is_busy = scanning && folder_.counts.files > folder_.counts.files_done + kBusyScanFiles;
    const auto until = is_busy ? context.clock.now() + kBusyShardTime : core::Instant::max();
    if (!forgotten) confirmed = co_await back_up_shards(context, id, all, until);
  }
  CoverageTally tally(backup, std::move(seen), with_files);
  for (const auto& changed : listing->originals) tally.add_originals(changed.first, changed.second);
  for (const StatusEntry& entry : listing->entries)
    tally.add(entry, entry.saved && confirmed.contains(entry.shard));
  auto coverage = tally.finish();
  coverage.last_change = listing->last_change;
  coverage.lacks_holds = coverage.lacks_holds || forgotten;
  coverage.list_backed_up = listing->complete && all_saved && confirmed == shards &&
                            std::ranges::all_of(listing->entries, &StatusEntry::saved);
  coverage.backup_possible = backup.copies_wanted > 0;
  coverage.same_disk = node_on_same_disk(folder_, backup);
  coverage.nodes = std::move(backup.nodes);
  coverage.copied_bytes = distinct_bytes(tally.copies().backed_up);
  name_ignored(folder_, coverage);
  judge_originals(*listing, coverage);
  if (coverage.deleted.count > 0) co_await judge_deletions(folder_, *listing, tally.copies(), coverage);
  coverage.events = co_await read_events(context, folder_.settings);
  note_progress(coverage, added);
  co_return coverage;
}

void CoverageCounter::note_progress(FolderCoverage& coverage, std::uint64_t added) {
  const auto now = folder_.context.clock.now();
  rate_.note(now, coverage.bytes_left, added);
  coverage.bytes_per_second = rate_.bytes_per_second();
  // Restart the stall timer when a node comes back online.
  const auto online =
      static_cast<std::uint64_t>(std::ranges::count(coverage.nodes, true, &core::NodeHealth::counted));
  const std::array<std::uint64_t, 5> left{coverage.bytes_left, coverage.retried, added, online,
                                          coverage.list_backed_up ? 0U : 1U};
  if (std::exchange(work_left_, left) != left) work_changed_ = now;
  coverage.unchanged_for = now - work_changed_;
}

}  // namespace kadenza::services::folders
