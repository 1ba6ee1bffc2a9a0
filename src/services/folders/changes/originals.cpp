// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/changes/originals.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/disc_images.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/takeover/owners.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using file_lists::Version;
using rules::ingest::KnownFile;
using Proof = core::Release::Proof;

/// Moves one of the files of `old` to the trash, unless an entry other than `own_key` needs its hold.
Task<Result<void>> release_version(FolderState& folder, const Version& old, library::FileSong file,
                                   std::string successor, Proof proof, std::string own_key) {
  const auto& known = folder.list->known();
  if (is_listed_elsewhere(known, own_key, file) && !core::planted(core::PlantedBug::kSharedHoldReleased))
    co_return Result<void>();
  core::Release release{.cause = core::Release::Cause::kOverwritten,
                        .by = folder.settings.owner,
                        .host = folder.context.node,
                        .modified_ns = old.file.stamp.modified_ns,
                        .path = std::string(path_of_key(old.path)),
                        .proof = proof};
  const KnownFile* entry = known.find(successor);
  if (const auto next = entry != nullptr ? held_file(*entry) : std::nullopt)
    release.successor = hold_id(folder, *next);
  release.folder_node = FileOwners(folder.context, folder.list).other_owner(old.file);
  const bool own = !release.folder_node;
  co_return co_await folder.context.referenced_songs.release(folder.settings.id, file, std::move(release),
                                                             own);
}

/// The release comes first: after a crash between the two, the review drops the entry.
Task<Result<void>> end_original(FolderState& folder, const Version& original, std::string successor,
                                Proof proof) {
  if (folder.list->known().find(original.path) == nullptr) co_return Result<void>();
  const auto held = *held_file(original.file);
  KADENZA_CO_TRY_VOID(
      co_await release_version(folder, original, held, std::move(successor), proof, original.path));
  folder.list->erase(original.path);
  co_return Result<void>();
}

/// By their keys.
std::vector<Version> all_originals(const rules::ingest::KnownFiles& known) {
  std::vector<Version> originals;
  for (const auto& [key, file] : known.files()) {
    if (is_original(key) && held_file(file)) originals.push_back({key, file});
  }
  return originals;
}

/// The first of `keys` whose entry has the audio of `file`, and tags if that had any.
Task<std::optional<std::string>> first_with_audio(FolderState& folder, std::vector<std::string> keys,
                                                  const KnownFile& file) {
  for (const std::string& key : keys) {
    const KnownFile* entry = folder.list->known().find(key);
    if (entry == nullptr || is_stripped_of_tags(*entry, file)) continue;
    const bool proved = co_await prove_same_audio(folder, key, file);
    if (proved) co_return key;
  }
  co_return std::nullopt;
}

/// The entries that may make an original needless: its path, later originals of that, and the file that it
/// has moved to. An older duplicate does not count, since its owner may give it up in the belief that it is
/// one.
std::vector<std::string> possible_copies(const rules::ingest::KnownFiles& known, const Version& original) {
  const std::string path(path_of_key(original.path));
  std::vector keys{path};
  const auto add_present = [&](const std::vector<std::string>& others) {
    for (const std::string& other : others) {
      const KnownFile& copy = *known.find(other);
      if (!copy.deleted && is_recording(other, copy) && copy.arrival() >= original.file.until)
        keys.push_back(other);
    }
  };
  if (!original.file.songs.empty()) add_present(known.paths_with(original.file.songs.front().stream));
  add_present(known.paths_of({held_file(original.file)->audio.bytes}));
  for (const std::string& key : originals_of(known, path)) {
    if (known.find(key)->until > original.file.until) keys.push_back(key);
  }
  return keys;
}

/// An earlier version is back at `path`, so a repair must not return to those that came after it.
void mark_as_undone(FolderState& folder, const std::string& path, core::WallTime after) {
  if (after == core::WallTime()) return;
  for (const std::string& key : originals_of(folder.list->known(), path)) {
    KnownFile later = *folder.list->known().find(key);
    if (later.until <= after) break;
    later.until = {};
    folder.list->put(key, std::move(later));
  }
}

/// Whether the file at `path` begins with all of `start`. Blocking.
bool begins_with_file(const std::string& path, const library::FileSong& start) {
  constexpr std::uint64_t kPieceBytes = 1U << 20U;
  core::Sha256 hash;
  for (std::uint64_t offset = 0; offset < start.size; offset += kPieceBytes) {
    const std::array<core::ByteRange, 1> range{{{offset, std::min(kPieceBytes, start.size - offset)}}};
    const auto piece = read_ranges(path, range);
    if (!piece) return false;
    hash.update(piece->front());
  }
  return hash.finish() == start.audio;
}

/// Another recording is suspect too if it is shorter, has a bad frame or has kept the old date. So a version
/// counts as damage only if it is no audio, was changed in place, or is the start of its successor.
Task<Result<void>> supersede_suspect(FolderState& folder, const Version& old, library::FileSong suspect,
                                     std::string successor) {
  using Kind = rules::ingest::Damage::Kind;
  const std::string no_key;
  const auto& damage = *old.file.suspect;
  if (is_listed_elsewhere(folder.list->known(), no_key, suspect)) co_return Result<void>();
  const bool in_place =
      suspect.size == old.file.stamp.size &&
      (damage.kind == Kind::kUndecodable || damage.stamp.modified_ns == old.file.stamp.modified_ns);
  bool is_damage = in_place || damage.kind == Kind::kUnparsable;
  if (!is_damage)
    is_damage = co_await core::run_on(folder.context.disk,
                                      [&] { return begins_with_file(folder.absolute(successor), suspect); });
  if (is_damage) co_return co_await release_version(folder, old, suspect, successor, Proof::kNoAudio, no_key);
  Version version{old.path, {.stamp = damage.stamp, .hash = suspect.audio}};
  co_return co_await supersede(folder, std::move(version), std::move(successor));
}

}  // namespace

bool is_recording(std::string_view path, const KnownFile& file) {
  return !file.songs.empty() || has_audio_name(path) || has_disc_image_name(path);
}

std::vector<std::string> originals_of(const rules::ingest::KnownFiles& known, std::string_view path) {
  std::vector<std::string> keys;
  for (auto at = known.files().upper_bound(path); at != known.files().end() && path_of_key(at->first) == path;
       ++at) {
    if (is_original(at->first) && held_file(at->second)) keys.push_back(at->first);
  }
  std::ranges::sort(keys, std::greater(),
                    [&known](const std::string& key) { return known.find(key)->until; });
  return keys;
}

std::vector<std::string> retagged_copies(const rules::ingest::KnownFiles& known, const KnownFile& file) {
  if (file.songs.empty()) return {};
  std::vector<std::string> paths = known.paths_with(file.songs.front().stream);
  std::erase_if(paths, [&](const std::string& path) {
    const KnownFile& copy = *known.find(path);
    return copy.deleted || !has_audio_of(copy, file) || held_file(copy)->audio == held_file(file)->audio;
  });
  return paths;
}

Task<Result<PathSet>> undoable_paths(const Context& context, SharedFileList& list) {
  using State = rules::ingest::AudioCheck::State;
  struct Change {
    KnownFile now, original;
    core::WallTime now_first_ended =
        core::WallTime::max();  ///< `original.until` becomes the same for its audio
  };
  std::map<std::string, Change> changes;
  const auto& known = list->known();
  for (const Version& original : all_originals(known)) {
    const std::string path(path_of_key(original.path));
    const KnownFile* now = known.find(path);
    if (now == nullptr || now->deleted || original.file.until == core::WallTime() ||
        originals_of(known, path).front() != original.path)
      continue;
    if (original.file.audio.state != State::kCorrupt || now->audio.state == State::kCorrupt)
      changes.emplace(path, Change{*now, original.file});
  }
  PathSet undoable;
  if (changes.empty()) co_return undoable;
  file_lists::FileVisitor note = [&changes](const std::string& path, const KnownFile& version) {
    const auto found = changes.find(path);
    if (found == changes.end() || version.until == core::WallTime()) return;
    Change& change = found->second;
    if (has_audio_of(change.now, version))
      change.now_first_ended = std::min(change.now_first_ended, version.until);
    if (has_audio_of(change.original, version))
      change.original.until = std::min(change.original.until, version.until);
  };
  KADENZA_CO_TRY_VOID(co_await file_lists::visit_versions(context.documents, list->id(), std::move(note),
                                                          context.deadline()));
  for (const auto& [path, change] : changes) {
    if (change.original.until <= change.now_first_ended) undoable.insert(path);
  }
  co_return undoable;
}

bool is_kept_for_owner(FolderState& folder, const std::string& key, const KnownFile& file) {
  const auto held = held_file(file);
  return held && FileOwners(folder.context, folder.list).other_owner(file) &&
         !is_listed_elsewhere(folder.list->known(), key, *held);
}

Task<Result<void>> supersede(FolderState& folder, Version old, std::string successor) {
  const std::string no_key;
  const auto held = held_file(old.file), on_disk = file_on_disk(old.file);
  if (!held) co_return Result<void>();
  if (on_disk && on_disk->audio != held->audio)
    KADENZA_CO_TRY_VOID(co_await supersede_suspect(folder, old, *on_disk, successor));
  const bool is_theirs = is_kept_for_owner(folder, no_key, old.file);
  if (!is_theirs && !is_recording(old.path, old.file))
    co_return co_await release_version(folder, old, *held, successor, Proof::kNoAudio, no_key);
  const KnownFile* now = folder.list->known().find(successor);
  if (now != nullptr && now->suspect && now->suspect->hash == held->audio)  // held as the suspect version now
    co_return co_await release_version(folder, old, *held, successor, Proof::kNoAudio, no_key);
  std::vector keys{successor};
  const auto proved = co_await first_with_audio(folder, std::move(keys), old.file);
  if (proved && !is_theirs)
    co_return co_await release_version(folder, old, *held, successor, Proof::kSameAudio, no_key);

  old.file.deleted = true;
  old.file.suspect.reset();
  old.file.replaced_by = {};
  old.file.gap = KnownFile::Gap::kNone;
  folder.list->put(original_key(old.path, hold_id(folder, *held)), std::move(old.file));
  co_return co_await folder.context.referenced_songs.keep(folder.settings.id, *held);
}

Task<Result<void>> settle_originals(FolderState& folder, std::map<std::string, std::string> moved,
                                    core::WallTime now) {
  const auto& known = folder.list->known();
  auto originals = all_originals(known);
  if (originals.empty()) co_return Result<void>();
  // A file has also moved if this scan has found it elsewhere, and another file in its place.
  for (const Version& original : originals) {
    if (original.file.until != now) continue;
    const auto copy = co_await first_with_audio(folder, possible_copies(known, original), original.file);
    if (copy && !is_original(*copy) && known.find(*copy)->since == now)
      moved.emplace(path_of_key(original.path), *copy);
  }
  originals = all_originals(known);
  for (Version& original : originals) {
    const auto to = moved.find(std::string(path_of_key(original.path)));
    if (to == moved.end()) continue;
    folder.list->erase(original.path);
    original.path = original_key(to->second, hold_id(folder, *held_file(original.file)));
  }
  for (const Version& original : originals) folder.list->put(original.path, original.file);

  for (const Version& original : originals) {
    const auto copy = co_await first_with_audio(folder, possible_copies(known, original), original.file);
    if (copy) {
      if (is_kept_for_owner(folder, original.path, original.file)) continue;
      if (*copy == path_of_key(original.path)) mark_as_undone(folder, *copy, original.file.until);
      KADENZA_CO_TRY_VOID(co_await end_original(folder, original, *copy, Proof::kSameAudio));
    } else if (original.file.until == now) {
      ++folder.counts.changed;
      core::log::info("the audio of {} has changed, or its tags were removed",
                      display_path(folder.absolute(std::string(path_of_key(original.path)))));
    }
  }
  co_return Result<void>();
}

Task<Result<std::map<core::Digest, library::FileSong>>> find_earlier_tags(
    const Context& context, std::string folder, std::vector<library::FileSong> files) {
  std::map<core::Digest, library::FileSong> found;
  if (files.empty()) co_return found;
  std::multimap<core::SongId, library::FileSong> predecessors;
  library::HoldVisitor note = [&predecessors](const library::FileSong& file, const core::Song& row) {
    const auto release = core::release_of(row);
    if (release && release->successor && release->proof == Proof::kSameAudio && !core::is_expired(row))
      predecessors.emplace(*release->successor, file);
  };
  KADENZA_CO_TRY_VOID(co_await context.referenced_songs.visit_holds(folder, std::move(note)));
  std::vector<core::Digest> stands_for(files.size());
  std::ranges::transform(files, stands_for.begin(), &library::FileSong::audio);
  for (std::size_t i = 0; i < files.size(); ++i) {
    const auto hold = core::Hold{files[i].id, folder}.id(files[i].audio);
    while (const auto earlier = predecessors.extract(hold)) {
      files.push_back(earlier.mapped());
      stands_for.push_back(stands_for[i]);
    }
  }
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup, co_await context.referenced_songs.backup(no_songs, folder, files));
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (const auto& row = backup.files[i].readable_as)
      found.emplace(stands_for[i], library::FileSong{*row, files[i].audio, files[i].size});
  }
  co_return found;
}

Task<Result<PathSet>> accept_originals(FolderState& folder, OriginalFilter matches) {
  PathSet accepted;
  const auto originals = all_originals(folder.list->known());
  for (const Version& original : originals) {
    const std::string changed(path_of_key(original.path));
    if (!matches(changed, held_file(original.file)->audio)) continue;
    KADENZA_CO_TRY_VOID(co_await end_original(folder, original, changed, Proof::kAccepted));
    accepted.insert(changed);
  }
  co_return accepted;
}

}  // namespace kadenza::services::folders
