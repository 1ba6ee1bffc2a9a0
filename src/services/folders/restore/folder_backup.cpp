// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/restore/folder_backup.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include "core/holds.hpp"
#include "core/relative_path.hpp"
#include "core/sha256.hpp"
#include "rules/ingest/ignore_rules.hpp"
#include "services/file_lists/versions.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/history/journals.hpp"
#include "services/folders/history/past.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/walk.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/vanished/upgrades.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// Without a byte. A node that shuts down waits for such a read.
constexpr auto kBackupReadTimeout = std::chrono::minutes(1);
constexpr std::string_view kRecoveredDirectory = "Kadenza recovered/";

/// A file whose bytes have to be found.
struct WantedFile {
  std::size_t index = 0;  ///< in the listing
  bool has_song = false, is_image = false;
};

core::Message no_online_copy() {
  return core::message(
      "folder_restore_no_copy",
      "No online node has a copy. If a node or disk is offline, restore again when it is back. "
      "If an earlier version was backed up, “kadenza trash list” or a restore with --originals has it.");
}

core::Message only_tracks_stored() {
  return core::message("folder_restore_image",
                       "A CUE image is stored as separate tracks. “kadenza export” writes those. “kadenza "
                       "trash list” may have an earlier version of the whole image.");
}

bool is_asked_for(std::string_view key, const BackupQuery& query) {
  return query.within.empty() || is_below(path_of_key(key), query.within);
}

/// Whether a deleted file would do harm under its name: by keeping a directory of that name from being
/// restored, or as an ignore file that could take present files out of the backup.
bool is_in_the_way(const rules::ingest::KnownFiles& known, const std::string& path,
                   const BackupQuery& query) {
  const auto& files = known.files();
  const auto below = files.lower_bound(path + '/');
  if (below != files.end() && below->first.starts_with(path + '/')) return true;
  const std::string directory = path.substr(0, path.rfind('/') + 1);
  const auto name = std::string_view(path).substr(directory.size());
  if (path == query.within || std::ranges::count(rules::ingest::kIgnoreFileNames, name) == 0) return false;
  for (auto at = files.lower_bound(directory); at != files.end() && at->first.starts_with(directory); ++at)
    if (!at->second.deleted && !is_displaced(at->first)) return true;
  return false;
}

void add_backup_entry(const std::string& path, const KnownFile& known, const BackupQuery& query,
                      BackupListing& listing, std::vector<WantedFile>& wanted) {
  const auto held = held_file(known);
  const bool has_gap = known.gap != KnownFile::Gap::kNone;
  if (!is_asked_for(path, query)) return;
  if (is_displaced(path) || (query.suspect && (known.deleted || !known.suspect)) ||
      (has_gap && known.deleted && !held))
    return;
  // The client reads a time of zero as unknown.
  BackupFile file{path, std::max<std::uint64_t>(known.stamp.modified_ns, 1),
                  held.value_or(library::FileSong{{}, {}, known.stamp.size}), known.deleted};
  file.inode = known.inode;
  if (query.suspect && !known.suspect->has_good_copy) {
    file.unavailable =
        core::message("folder_repair_no_copy",
                      "The backup has no good version of it. Replace it, or keep it with “kadenza "
                      "folder accept”.");
  } else if (known.is_empty()) {
    file.stored.audio = core::sha256(std::string_view());
  } else if (held) {
    wanted.push_back({listing.files.size(), !known.songs.empty(), is_cue_image(known)});
    if (has_gap && !known.deleted)
      file.outdated = core::message("folder_restore_outdated", "Only an earlier version was backed up: {}.",
                                    gap_reason(known.gap));
  } else if (has_gap) {
    file.unavailable =
        core::message("folder_restore_gap", "It was not backed up: {}.", gap_reason(known.gap));
  } else {
    file.unavailable = known.songs.empty() ? no_online_copy() : only_tracks_stored();
  }
  listing.files.push_back(std::move(file));
}

/// The newest original gets its path, and the older ones have their hashes in their names. `undoable` is set
/// for a repair.
void add_original(const rules::ingest::KnownFiles& known, const std::string& key,
                  const std::optional<PathSet>& undoable, BackupListing& listing,
                  std::vector<WantedFile>& wanted) {
  const KnownFile& original = *known.find(key);
  BackupFile file{std::string(path_of_key(key)), original.stamp.modified_ns, *held_file(original)};
  const bool is_newest = originals_of(known, file.path).front() == key;
  if (undoable) {
    const KnownFile* now = known.find(file.path);
    if (!is_newest || (now != nullptr && !now->deleted && now->suspect)) return;
    file.deleted = true;
    if (!undoable->contains(file.path)) {
      file.stored = {};
      file.unavailable =
          core::message("folder_repair_nothing_to_undo",
                        "It was deleted, has its earlier audio again, or has replaced a damaged file. "
                        "“kadenza folder restore --originals --to FOLDER” writes its other versions, and "
                        "“kadenza folder accept FILE” gives them up.");
      listing.files.push_back(std::move(file));
      return;
    }
  } else if (!is_newest) {
    file.path = core::path_with_hash(file.path, file.stored.audio);
  }
  wanted.push_back({listing.files.size()});
  listing.files.push_back(std::move(file));
}

/// The suspect version of an entry, if it may be a recording of its own.
std::optional<library::FileSong> suspect_recording(const std::string& path, const KnownFile& file) {
  if (!file.suspect || !file.suspect->has_good_copy ||
      file.suspect->kind == rules::ingest::Damage::Kind::kUnparsable || is_displaced(path) ||
      !is_recording(path, file))
    return std::nullopt;
  return file_on_disk(file);
}

Task<Result<std::optional<core::Song>>> catalogued_song(const Context& context, core::SongId id) {
  core::LookupRequest lookup;
  lookup.songs.push_back(id);
  KADENZA_CO_TRY(auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
  co_return std::move(found.songs.front());
}

std::string recovered_path(const library::FileSong& file, const std::optional<core::Song>& song) {
  constexpr std::size_t kTitleBytesMax = 200, kHashLength = 12;
  std::string name = file.audio.text().substr(0, kHashLength);
  if (song && song->tags.title.size() <= kTitleBytesMax) name += ' ' + song->tags.title;
  if (song) name += '.' + std::string(core::file_extension(song->properties.format));
  std::ranges::replace_if(
      name,
      [](unsigned char c) {
        return c < ' ' || std::string_view("/\\:*?\"<>|").contains(static_cast<char>(c));
      },
      '_');
  return std::string(kRecoveredDirectory) + name;
}

/// Holds and the list travel separately, so a folder's node may die when only a file's hold has arrived.
Task<Result<void>> add_unlisted_holds(const Context& context, SharedFileList& list, BackupListing& listing,
                                      std::vector<WantedFile>& wanted) {
  std::map<core::Digest, library::FileSong> unlisted;
  library::HoldVisitor note = [&unlisted](const library::FileSong& file, const core::Song& row) {
    if (core::is_active_hold(row) && !row.missing) unlisted.emplace(file.audio, file);
  };
  KADENZA_CO_TRY_VOID(co_await context.referenced_songs.visit_holds(list->id(), std::move(note)));
  const file_lists::FileVisitor is_named = [&unlisted](const std::string& path, const KnownFile& file) {
    if (!has_hold(path)) return;
    for (const library::FileSong& hold : holds_of(file)) unlisted.erase(hold.audio);
  };
  for (const auto& entry : list->known().files()) is_named(entry.first, entry.second);
  for (const auto& version : list.unsaved_versions()) is_named(version.path, version.file);
  if (unlisted.empty()) co_return Result<void>();
  // An earlier version, whose release has not arrived.
  KADENZA_CO_TRY_VOID(
      co_await file_lists::visit_versions(context.documents, list->id(), is_named, context.deadline()));
  for (const auto& entry : unlisted) {
    KADENZA_CO_TRY(const auto song, co_await catalogued_song(context, entry.second.id));
    wanted.push_back({listing.files.size()});
    listing.files.push_back(
        {.path = recovered_path(entry.second, song), .stored = entry.second, .unlisted = true});
  }
  co_return Result<void>();
}

/// An empty file leaves the list when it is deleted, and before 0.8.0 so did any whose bytes another path
/// had. An album must come back whole, so for a directory this adds those that went with its last deletion
/// and have a twin outside it. For the whole folder it adds those of the last 30 days whose twins are no
/// move's target: each was there before the file, or a day before its deletion.
Task<Result<void>> add_deleted_duplicates(const Context& context, SharedFileList& list,
                                          const BackupQuery& query, BackupListing& listing,
                                          std::vector<WantedFile>& wanted) {
  constexpr auto kOneDeletion = std::chrono::minutes(1);
  constexpr auto kSlowestMove = std::chrono::days(1), kRemembered = std::chrono::days(30);
  const auto& known = list->known();
  std::map<std::string, KnownFile> gone;
  file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    if (is_asked_for(path, query) && known.find(path) == nullptr && file.until >= gone[path].until)
      gone[path] = file;
  };
  KADENZA_CO_TRY_VOID(co_await file_lists::visit_versions(context.documents, list->id(), std::move(note),
                                                          context.deadline()));
  core::WallTime last{};
  for (const auto& entry : gone) last = std::max(last, entry.second.until);
  for (const auto& entry : known.files()) {
    if (is_asked_for(entry.first, query)) last = std::max(last, entry.second.until);
  }
  for (const auto& entry : gone) {
    const auto held = held_file(entry.second);
    if (held && entry.second.first_seen != core::WallTime()) continue;
    std::vector<std::string> twins = held ? known.paths_of(held->id) : std::vector<std::string>();
    std::erase_if(twins, [&](const std::string& other) {
      return held_file(*known.find(other)).value_or(library::FileSong()).audio != held->audio;
    });
    const auto is_outside = [&](const std::string& other) { return !is_asked_for(other, query); };
    const auto is_old = [&](const std::string& other) {
      return known.find(other)->since <= std::max(entry.second.since, entry.second.until - kSlowestMove);
    };
    const bool is_kept = query.within.empty()
                             ? !twins.empty() && std::ranges::all_of(twins, is_old) &&
                                   context.clock.wall_now() - entry.second.until < kRemembered
                             : (held ? std::ranges::any_of(twins, is_outside) : entry.second.is_empty()) &&
                                   last - entry.second.until < kOneDeletion;
    if (is_kept) add_backup_entry(entry.first, entry.second, query, listing, wanted);
  }
  co_return Result<void>();
}

/// Falls back to the song's stored audio when no online node is known to have the exact file. `readable`: an
/// online node has the song's current audio.
Task<Result<void>> fall_back_on_song(const Context& context, BackupFile& file, bool readable) {
  KADENZA_CO_TRY(auto song, co_await catalogued_song(context, file.stored.id));
  if (!song) {
    file.unavailable = core::message("folder_restore_no_song",
                                     "Its song was removed, or this node has not received the catalogue "
                                     "yet. Restore the song, or try again later.");
    co_return Result<void>();
  }
  // Replicas still have the previous file of a retag that was lost before they copied it.
  if (!readable && song->generation > 0) {
    auto playable = co_await context.library.song(song->id, context.deadline());
    readable = playable && playable->audio != song->audio;
    if (readable) song = std::move(*playable);
  }
  if (!readable) {
    file.unavailable = no_online_copy();
  } else if (song->audio != file.stored.audio) {
    file.unavailable = core::message("folder_restore_other_rip", "Only another rip of this song is stored.");
    file.other_rip = std::make_shared<const core::Song>(std::move(*song));
  }
  co_return Result<void>();
}

Task<Result<void>> locate_files(const Context& context, std::string folder, BackupListing& listing,
                                const std::vector<WantedFile>& wanted) {
  std::vector<library::FileSong> files;
  files.reserve(wanted.size());
  for (const WantedFile& file : wanted) files.push_back(listing.files[file.index].stored);
  auto songs = files;
  KADENZA_CO_TRY(const auto backup, co_await context.referenced_songs.backup(
                                        std::move(songs), std::move(folder), std::move(files)));
  listing.all_online = backup.complete;
  std::vector<std::size_t> of_songs;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    BackupFile& file = listing.files[wanted[i].index];
    if (const auto& row = backup.files[i].readable_as) {
      file.stored.id = *row;
      file.has_spare_copy = backup.files[i].stored_here && backup.files[i].copies > 0 && !file.deleted &&
                            wanted[i].has_song && !wanted[i].is_image;
    } else if (!wanted[i].has_song) {
      file.unavailable = no_online_copy();
    } else if (wanted[i].is_image) {
      file.unavailable = only_tracks_stored();
    } else {
      of_songs.push_back(i);
    }
  }
  listeners::IndexedJob fall_back = [&](std::size_t i) {
    return fall_back_on_song(context, listing.files[wanted[of_songs[i]].index],
                             backup.songs[of_songs[i]].readable);
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(of_songs.size(), std::move(fall_back)));
  co_return Result<void>();
}

Task<Result<void>> list_past(const Context& context, std::string folder, const BackupQuery& query,
                             BackupListing& listing) {
  KADENZA_CO_TRY(const auto then, co_await folder_at(context, folder, *query.at));
  std::vector<WantedFile> wanted;
  for (const auto& entry : then.files) add_backup_entry(entry.first, entry.second, query, listing, wanted);
  listing.complete = then.complete;
  listing.reach = then.reach;
  if (!wanted.empty()) KADENZA_CO_TRY_VOID(co_await locate_files(context, folder, listing, wanted));
  bool needs_attic = false;
  for (const WantedFile& one : wanted) {
    BackupFile& file = listing.files[one.index];
    if (!file.unavailable) continue;
    if (then.stored.contains(file.stored.audio)) {
      needs_attic = true;
      file.stored.id = {};
      file.unavailable.reset();
      file.other_rip.reset();
    } else if (then.silent) {
      file.unavailable = core::message(
          "folder_restore_silent",
          "The node {} may have this version, but it is offline or runs an older version of Kadenza.",
          *then.silent);
      listing.complete = false;
    } else if (listing.all_online) {
      file.unavailable =
          core::message("folder_restore_expired", "This version was never backed up, or is no longer kept.");
    }
  }
  if (needs_attic && !query.dry_run) context.journals->reserve();
  co_return Result<void>();
}

/// A file may be damaged before its last retag was copied. The version before that has the same audio.
void repair_with_earlier_tags(const rules::ingest::KnownFiles& known, BackupListing& listing) {
  for (BackupFile& file : listing.files) {
    const KnownFile* entry = file.other_rip ? known.find(file.path) : nullptr;
    if (entry == nullptr || entry->songs.empty() || file.other_rip->stream != entry->songs.front().stream)
      continue;
    file.stored = {file.other_rip->id, file.other_rip->audio, file.other_rip->size};
    file.modified_ns = 0;
    file.unavailable.reset();
  }
}

/// The same for any file, whatever audio its song has by now. Without `substitute`, the version is only
/// offered.
Task<Result<void>> use_earlier_tags(const Context& context, std::string folder, BackupListing& listing,
                                    const std::vector<WantedFile>& wanted, bool substitute) {
  std::vector<library::FileSong> lost;
  for (const WantedFile& one : wanted) {
    if (const BackupFile& file = listing.files[one.index]; file.unavailable) lost.push_back(file.stored);
  }
  KADENZA_CO_TRY(const auto earlier, co_await find_earlier_tags(context, std::move(folder), std::move(lost)));
  for (const WantedFile& one : wanted) {
    BackupFile& file = listing.files[one.index];
    const auto found = earlier.find(file.stored.audio);
    if (found == earlier.end() || !file.unavailable) continue;
    if (!substitute) {
      if (found->second.audio != file.stored.audio) file.earlier_tags = found->second;
      continue;
    }
    file.stored = found->second;
    file.modified_ns = 0;
    file.unavailable.reset();
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<BackupListing>> list_backup(const Context& context, SharedFileList& list, BackupQuery query) {
  BackupListing listing;
  std::vector<WantedFile> wanted;
  if (query.at) {
    KADENZA_CO_TRY_VOID(co_await list_past(context, list->id(), query, listing));
  } else {
    if (!query.suspect && !query.originals) {
      if (query.within.empty())
        KADENZA_CO_TRY_VOID(co_await add_unlisted_holds(context, list, listing, wanted));
      KADENZA_CO_TRY_VOID(co_await add_deleted_duplicates(context, list, query, listing, wanted));
    }
    std::optional<PathSet> undoable;
    if (query.suspect && query.originals) {
      KADENZA_CO_TRY(undoable, co_await undoable_paths(context, list));
    }
    const auto& files = list->known().files();
    for (const auto& [path, file] : files) {
      if (!is_asked_for(path, query)) continue;
      if (is_original(path) && held_file(file)) {
        ++listing.originals;
        if (query.originals) add_original(list->known(), path, undoable, listing, wanted);
      }
      if (const auto suspect = suspect_recording(path, file); suspect && !query.suspect) {
        ++listing.originals;
        if (query.originals) {
          wanted.push_back({listing.files.size()});
          listing.files.push_back(
              {core::path_with_hash(path, suspect->audio), file.suspect->stamp.modified_ns, *suspect});
        }
      }
      if (query.originals && !query.suspect) continue;
      const bool is_renamed = file.deleted && is_in_the_way(list->known(), path, query);
      add_backup_entry(is_renamed ? path + ".deleted" : path, file, query, listing, wanted);
      if (const auto better = replacements_of(list->known(), path);
          !better.empty() && !listing.files.empty() && listing.files.back().path == path)
        listing.files.back().replaced_by = better.front();
    }
    listing.complete = list.is_complete();
  }
  if (!wanted.empty()) KADENZA_CO_TRY_VOID(co_await locate_files(context, list->id(), listing, wanted));
  if (query.suspect) repair_with_earlier_tags(list->known(), listing);
  if (!query.at)
    KADENZA_CO_TRY_VOID(co_await use_earlier_tags(context, list->id(), listing, wanted, query.originals));
  KADENZA_CO_TRY(listing.left_out,
                 co_await file_lists::left_out(context.documents, list->id(), context.deadline()));
  std::ranges::sort(listing.files, {}, &BackupFile::path);
  for (const BackupFile& file : listing.files) listing.bytes += file.stored.size;
  co_return listing;
}

core::Task<core::Result<std::vector<std::uint8_t>>> read_backup(const Context& context, core::SongId song,
                                                                core::Digest audio, core::ByteRange range) {
  range.length = std::min(range.length, kBackupReadBytesMax);
  if (context.journals != nullptr) context.journals->renew_reservation();
  if (song == core::SongId{} && context.journals != nullptr)
    co_return co_await context.journals->read(audio, range);
  KADENZA_CO_TRY(const auto stream, co_await context.library.open(song, audio, range, context.deadline()));
  std::vector<std::uint8_t> bytes(range.length);
  std::size_t filled = 0;
  while (filled < bytes.size()) {
    const auto deadline = context.clock.now() + kBackupReadTimeout;
    const auto count = co_await stream->read(std::span(bytes).subspan(filled), deadline);
    if (!count && filled == 0) co_return std::unexpected(count.error());
    if (!count || *count == 0) break;
    filled += *count;
  }
  bytes.resize(filled);
  co_return bytes;
}

}  // namespace kadenza::services::folders
