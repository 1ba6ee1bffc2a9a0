// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/giving_up/erase.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/message_ids.hpp"
#include "core/song_editor.hpp"
#include "core/trash.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/giving_up/previews.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/history/journal_erasure.hpp"
#include "services/folders/history/journals.hpp"
#include "services/folders/history/purges.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/scanning/hung_paths.hpp"
#include "services/folders/scanning/scan_progress.hpp"
#include "services/folders/scanning/skipped_files.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/takeover/owners.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

constexpr std::size_t kErasedRememberedMax = 4000;
constexpr core::Duration kEvictionPeriod = std::chrono::minutes(5);

Task<void> evict_file(const Context& context, core::Digest file) {
  const auto rows = co_await context.referenced_songs.rows_with(file);
  co_await core::run_on(context.blocking, [&] {
    for (const core::Song& row : rows.value_or(std::vector<core::Song>())) {
      context.evict(row);
      // An earlier version was cached under its song's id.
      if (const auto hold = core::Hold::of(row)) context.evict({.id = hold->song, .audio = file});
    }
  });
}

Task<Result<void>> announce_erased(const Context& context, const std::set<core::Digest>& files) {
  const std::string name(kErasedDocument);
  KADENZA_CO_TRY(const auto read, co_await context.documents.read(name, context.deadline()));
  file_lists::Fields fields;
  for (auto file = files.begin(); file != files.end() && fields.size() < kErasedRememberedMax; ++file)
    fields.emplace(file->text(), kErasedWithPurge);
  std::multimap<crdt::Stamp, std::string> earlier;
  for (const auto& [key, entry] : read.document.fields.entries()) {
    if (entry.value) earlier.emplace(entry.stamp, key);
  }
  for (const auto room = kErasedRememberedMax - fields.size(); earlier.size() > room;
       earlier.erase(earlier.begin()))
    fields.emplace(earlier.begin()->second, std::nullopt);
  co_return co_await file_lists::write_fields(context.documents, name, std::move(fields), context.deadline());
}

/// An earlier version that may be another file's.
struct OtherVersion {
  std::string path;
  library::FileSong file;
  core::WallTime until;
  bool earlier_name = false;  ///< of a file that is being erased
};

/// Adds what a path had before one of `files`, and so on through that content's paths. `versions` are newest
/// first.
std::set<core::Digest> with_predecessors(std::set<core::Digest> files,
                                         const std::vector<OtherVersion>& versions) {
  for (std::size_t before = 0; before != files.size();) {
    before = files.size();
    PathSet paths;
    for (const OtherVersion& version : versions) {
      if (files.contains(version.file.audio)) paths.insert(version.path);
      if (paths.contains(version.path)) files.insert(version.file.audio);
    }
  }
  return files;
}

/// The audio of an entry without its tags; zero if unknown.
core::Digest stream_of(const KnownFile& file) {
  return file.songs.empty() ? core::Digest{} : file.songs.front().stream;
}

bool exists_on_disk(const std::string& file) {
  std::error_code ignored;
  return std::filesystem::exists(file, ignored);
}

/// None if the folder's mount hangs.
template <class T>
Task<std::optional<T>> probe_path(FolderState& folder, std::string path, T (*probe)(const std::string&)) {
  co_return co_await core::run_on(folder.context.disk, [&] {
    return unless_hung(folder.settings.path, kMountTimeout,
                       [file = folder.absolute(path), probe] { return probe(file); });
  });
}

/// Whether the path may have another recording than its last entry, because no scan has read it since.
Task<bool> has_unscanned_audio(FolderState& folder, std::string path, KnownFile entry) {
  const Context& context = folder.context;
  const auto listed = file_on_disk(entry);
  if (!listed || !is_recording(path, entry)) co_return false;
  const auto stamp = co_await probe_path(folder, path, rules::scanning::regular_file_stamp);
  if (!stamp) co_return true;
  if (!stamp->has_value() || **stamp == entry.stamp) co_return false;
  const auto opened = co_await context.referenced_songs.open(folder.file(path), folder.settings.owner,
                                                             context.clock.now() + kFileTimeout);
  if (!opened) co_return true;
  if ((*opened)->audio() == listed->audio) co_return false;
  if (entry.suspect || entry.audio.packets == core::Digest{}) co_return true;
  const auto audio = co_await check_audio(context, **opened, false);
  co_return !audio || audio->packets != entry.audio.packets;
}

/// Overwriting a file is no consent to lose its audio, and neither is erasing the file that overwrote it. So
/// of the recordings that a path has had, only its last one is deleted, with any tags. The others are left in
/// the trash and named. That rule needs only the history and the disk, so it also holds when an erasure is
/// repeated.
class Erasure {
 public:
  Erasure(FolderState& folder, PruneRequest request) : folder_(folder), request_(std::move(request)) {}

  Task<Result<Erased>> run() {
    KADENZA_CO_TRY_VOID(check_ownership());
    KADENZA_CO_TRY_VOID(co_await find_last_contents());
    KADENZA_CO_TRY_VOID(co_await find_versions());
    name_other_paths();
    KADENZA_CO_TRY_VOID(co_await spare_ambiguous_versions());
    KADENZA_CO_TRY_VOID(co_await spare_last_backups());
    if (request_.dry_run) co_await warn_of_only_copies();
    if (request_.dry_run) KADENZA_CO_TRY_VOID(co_await preview());
    KADENZA_CO_TRY_VOID(co_await journals_.select(files_, staying_, result_));
    std::set<core::Digest> announced;
    if (!request_.dry_run) {
      announced = co_await unscanned_contents();
      KADENZA_CO_TRY_VOID(co_await prune());
    }
    for (const auto& entry : overwritten_) KADENZA_CO_TRY_VOID(co_await leave_in_trash(entry.second));
    KADENZA_CO_TRY(folders_, co_await file_lists::listed_folders(context_.documents, context_.deadline()));
    for (const core::Digest& file : files_) {
      KADENZA_CO_TRY(const auto rows, co_await context_.referenced_songs.rows_with(file));
      for (const core::Song& row : rows) KADENZA_CO_TRY_VOID(co_await sort_out(row));
    }
    if (request_.dry_run) co_return result_;
    KADENZA_CO_TRY_VOID(co_await journals_.announce());
    KADENZA_CO_TRY_VOID(co_await expire());
    if (context_.journals != nullptr) co_await context_.journals->list();  // has the online members purge now
    for (const core::Digest& file : files_) co_await evict_file(context_, file);
    announced.insert(files_.begin(), files_.end());
    KADENZA_CO_TRY_VOID(co_await announce_erased(context_, announced));
    if (!result_.complete || has_spared_backup_)
      co_return result_;  // the next try finds the file by its versions
    file_lists::VersionFilter erased = [this](const std::string& path, const KnownFile& file) {
      return is_target(path) || is_earlier_name(file);
    };
    KADENZA_CO_TRY(result_.complete,
                   co_await file_lists::drop_versions(context_.documents, request_.folder, std::move(erased),
                                                      context_.deadline()));
    co_return result_;
  }

 private:
  bool is_target(std::string_view key) const { return is_within(path_of_key(key), scope_); }

  Result<void> check_ownership() const {
    const FileOwners owners(context_, folder_.list);
    for (const auto& [key, file] : folder_.list->known().files()) {
      if (const auto owner = is_target(key) ? owners.other_owner(file) : std::nullopt)
        return core::fail(core::Errc::kConflict, owners.files_stay(*owner));
    }
    return {};
  }

  Task<Result<void>> preview() {
    const auto& known = folder_.list->known();
    GivenUp given_up{.keys = {}, .songs = ids_};
    const auto exists = co_await probe_path(folder_, request_.within, exists_on_disk);
    given_up.on_disk = exists.value_or(false);
    for (const auto& entry : known.files()) {
      if (is_target(entry.first)) given_up.keys.insert(entry.first);
    }
    KADENZA_CO_TRY(result_.preview, co_await preview_of(context_, folder_.list, std::move(given_up)));
    for (const auto& [path, file] : last_entries_) {  // those that are in the trash already
      const auto held = held_file(file);
      if (!held || known.find(path) != nullptr || !files_.contains(held->audio)) continue;
      const auto stamp = co_await probe_path(folder_, path, rules::scanning::regular_file_stamp);
      const bool is_on_disk = stamp && stamp->has_value() && **stamp == file.stamp && !file.suspect;
      const bool is_kept =
          is_on_disk || is_listed_elsewhere(known, path, *held) || !retagged_copies(known, file).empty();
      const auto loss = is_kept ? core::Loss::kNone : core::Loss::kLastCopy;
      add_to_preview(result_.preview, is_recording(path, file) ? loss : core::Loss::kNoAudio, path, *held);
    }
    co_return Result<void>();
  }

  /// Whether a version at another path belongs to a file or song whose remaining paths are all being erased.
  /// Another encoding of the song is a different file, and keeps its time in the trash.
  bool is_earlier_name(const KnownFile& version) const {
    const auto held = held_file(version);
    const auto left = held ? left_target_.find(held->id) : left_target_.end();
    if (left == left_target_.end() || version.until > left->second) return false;
    const bool same_audio = files_.contains(held->audio) ||
                            (!version.songs.empty() && streams_.contains(version.songs.front().stream));
    return same_audio && std::ranges::all_of(folder_.list->known().paths_of(held->id),
                                             [this](const auto& path) { return is_target(path); });
  }

  void note_audio(const KnownFile& file) {
    for (const std::string& path : retagged_copies(folder_.list->known(), file)) {
      if (!is_target(path)) copies_[path].emplace(hold_id(folder_, *held_file(file)), held_file(file)->audio);
    }
    for (const core::FileIdentity& song : file.songs) {
      streams_.insert(song.stream);
      if (is_cue_image(file)) tracks_.insert(*files_.insert(song.file).first);
    }
  }

  /// Equal streams are no proof: that of a FLAC file is only the MD5 in its header.
  bool is_last_recording(const KnownFile& version) const {
    const auto same_stream = last_recordings_.equal_range(stream_of(version));
    return std::any_of(same_stream.first, same_stream.second,
                       [&version](const auto& last) { return has_audio_of(last.second, version); });
  }

  /// A suspect entry has two files: the good copy, which the entry describes, and the one on disk.
  void take(std::string_view path, const KnownFile& file) {
    const auto described = held_file(file);
    const bool is_document = !is_recording(path, file);
    const bool has_last_audio =
        !described || is_document || last_contents_.contains(described->audio) || is_last_recording(file);
    if (has_last_audio) note_audio(file);
    for (const library::FileSong& held : holds_of(file)) {
      if (!is_document && !last_contents_.contains(held.audio) &&
          !(has_last_audio && described && held.audio == described->audio)) {
        overwritten_.emplace(held.audio, OtherVersion{std::string(path), held, file.until});
        continue;
      }
      ids_.insert(held.id);
      if (!files_.insert(held.audio).second) continue;
      ++result_.files;
      result_.bytes += held.size;
    }
  }

  Task<Result<void>> visit_history(const file_lists::FileVisitor& visit) {
    KADENZA_CO_TRY(const bool complete, co_await file_lists::visit_versions(
                                            context_.documents, request_.folder, visit, context_.deadline()));
    if (!complete) co_return incomplete_list();
    co_return Result<void>();
  }

  Task<Result<void>> find_last_contents() {
    const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& version) {
      if (!is_target(path) || is_displaced(path)) return;
      if (KnownFile& latest = last_entries_[path]; version.until >= latest.until) latest = version;
    };
    KADENZA_CO_TRY_VOID(co_await visit_history(note));
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (is_target(path) && !is_displaced(path)) last_entries_[path] = file;
    }
    for (const auto& entry : last_entries_) {
      const KnownFile& file = entry.second;
      const bool is_overwritten = co_await has_unscanned_audio(folder_, entry.first, file);
      if (is_overwritten) continue;
      if (file.suspect && file.suspect->has_good_copy) {
        last_contents_.insert(file.suspect->hash);
      } else if (const auto held = held_file(file)) {
        last_contents_.insert(held->audio);
        if (stream_of(file) != core::Digest{}) last_recordings_.emplace(stream_of(file), file);
      }
    }
    last_contents_.erase(core::Digest{});
    co_return Result<void>();
  }

  Task<Result<void>> find_versions() {
    KADENZA_CO_TRY(bool found, co_await journals_.load());
    const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
      found = found || is_target(path);
      if (is_target(path) || is_earlier_name(file)) take(path_of_key(path), file);
      if (const auto held = held_file(file); held && is_target(path))
        left_target_[held->id] = std::max(left_target_[held->id], file.until);
    };
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (!is_original(path)) note(path, file);
    }
    listed_ = files_;
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (is_original(path)) note(path, file);
    }
    for (const core::SongId& id : ids_) left_target_[id] = core::WallTime::max();
    // The second pass finds the earlier names of what the first one found.
    for (int pass = 0; pass < 2; ++pass) KADENZA_CO_TRY_VOID(co_await visit_history(note));
    if (found) co_return Result<void>();
    // The next scan would back it up, so it still has to be excluded.
    const auto is_new = co_await probe_path(folder_, request_.within, exists_on_disk);
    if (is_new.value_or(false)) co_return Result<void>();
    co_return core::fail(core::Errc::kNotFound,
                         core::message("folder_erase_not_listed",
                                       "The backup does not have {}. See “kadenza folder status --files”.",
                                       display_path(folder_.absolute(request_.within))));
  }

  /// What the erased paths have that no scan has read. A scan recognises a moved file by its content.
  Task<std::set<core::Digest>> unscanned_contents() {
    std::map<std::string, rules::ingest::FileStamp> listed{{request_.within, {}}};
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (is_target(path) && !is_displaced(path)) listed[path] = file.stamp;
    }
    std::set<core::Digest> contents;
    for (const auto& entry : listed) {
      const auto stamp = co_await probe_path(folder_, entry.first, rules::scanning::regular_file_stamp);
      if (!stamp || !stamp->has_value() || **stamp == entry.second) continue;
      const auto hash = co_await hash_file(folder_, entry.first, **stamp);
      if (hash) contents.insert(*hash);
    }
    co_return contents;
  }

  /// Checks the disk, since the list knows neither of a dead disk nor of changes after the last scan.
  Task<bool> is_only_in_backup(const std::string& path, const KnownFile& entry) {
    const auto held = held_file(entry);
    if (!held && entry.songs.empty()) co_return false;
    if (held && folder_.list->known().find(path) == nullptr) {  // moved or pruned
      if (!folder_.list->known().paths_of(held->id).empty()) co_return false;
      const auto hold = co_await find_hold(folder_, *held);
      if (hold && (!*hold || core::is_expired(**hold))) co_return false;
    }
    if (entry.deleted || (entry.suspect && entry.suspect->has_good_copy)) co_return true;
    const auto stamp = co_await probe_path(folder_, path, rules::scanning::regular_file_stamp);
    co_return !stamp || !stamp->has_value() || ((*stamp)->size == 0 && entry.stamp.size > 0);
  }

  Task<void> warn_of_only_copies() {
    std::vector<std::string> gone;
    for (const auto& entry : last_entries_) {
      const bool only_copy = co_await is_only_in_backup(entry.first, entry.second);
      if (only_copy) gone.push_back(entry.first);
    }
    if (gone.empty()) co_return;
    result_.warnings.push_back(core::message(
        "folder_erase_only_copies",
        "Files damaged or missing from the folder: {}, such as {}. The backup may be their only copy.",
        gone.size(), display_path(folder_.absolute(gone.front()))));
  }

  void name(const core::Message& holder) {
    if (named_.insert(holder).second) result_.still_held.push_back(holder);
  }

  void name_other_paths() {
    std::vector<std::string> plain;
    for (const core::Digest& file : files_) {
      if (ids_.contains({file.bytes})) plain.push_back(file.text());
    }
    const auto directory = rules::ingest::folder_of(request_.within);
    const PathSet nearby{album_directory(directory)};
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (is_target(path) || !has_hold(path)) continue;
      const auto shown = display_path(folder_.absolute(std::string(path_of_key(path))));
      for (const library::FileSong& held : holds_of(file)) {
        if (overwritten_.contains(held.audio) || files_.contains(held.audio))
          needed_.insert(hold_id(folder_, held));
        if (!files_.contains(held.audio)) continue;
        staying_.insert(held.audio);
        if (is_original(path)) {
          name(core::message("folder_erase_other_original",
                             "An earlier version of {} has the same content. “kadenza folder accept” on that "
                             "file moves its earlier versions to the trash.",
                             shown));
          continue;
        }
        name(core::message("folder_erase_other_path",
                           "{} has the same content, and keeps its backup unless you erase it too.", shown));
      }
      if (file.songs.empty() || !is_within(path, nearby)) continue;
      for (const std::string& hash : plain) {
        if (!file.songs.front().tags.has(core::kCoverField, hash)) continue;
        name(core::message("folder_erase_cover",
                           "The song of {} keeps a copy of its first cover until the song is erased.",
                           shown));
      }
    }
  }

  /// The history cannot tell a rename from a copy or a reused name. So two kinds of earlier versions stay in
  /// the trash, and are named for the owner to decide: those that another file has had too, and the older
  /// contents of a document's earlier paths.
  Task<Result<void>> spare_ambiguous_versions() {
    std::vector<OtherVersion> others;
    const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& version) {
      const auto held = held_file(version);
      if (!held || is_target(path)) return;
      const bool earlier_name = is_earlier_name(version);
      if (!is_recording(path, version) || (files_.contains(held->audio) && !earlier_name))
        others.push_back({path, *held, version.until, earlier_name});
    };
    KADENZA_CO_TRY_VOID(co_await visit_history(note));
    // Newest first, since the trash lists a file under its last path.
    std::ranges::sort(others, std::greater(), &OtherVersion::until);
    auto related = with_predecessors(files_, others);
    spare_shared(others);
    for (const OtherVersion& other : others) {
      if (files_.contains(other.file.audio) || related.erase(other.file.audio) == 0) continue;
      KADENZA_CO_TRY(const auto hold, co_await find_hold(folder_, other.file));
      if (!hold || hold->missing || core::is_expired(*hold)) continue;
      if (core::release_of(*hold)) name_older_version(other.path, hold->id.text());
    }
    co_return Result<void>();
  }

  void name_older_version(const std::string& path, const std::string& trash_ids) {
    name(core::message("folder_erase_older_version",
                       "An earlier version of {} stays in the trash, since it may belong to another file. To "
                       "keep it, restore it from there and give it a path that you have not erased. To "
                       "delete it too, run: kadenza trash empty {}",
                       display_path(folder_.absolute(path)), trash_ids));
  }

  Task<Result<void>> release(library::FileSong file) {
    if (request_.dry_run) co_return Result<void>();
    const core::Release pruned{.cause = core::Release::Cause::kPruned,
                               .host = context_.node,
                               .proof = core::Release::Proof::kAccepted};
    co_return co_await context_.referenced_songs.release(request_.folder, file, pruned);
  }

  Task<Result<void>> leave_in_trash(const OtherVersion& version) {
    const auto id = hold_id(folder_, version.file);
    if (needed_.contains(id) || files_.contains(version.file.audio)) co_return Result<void>();
    KADENZA_CO_TRY(const auto rows, co_await context_.referenced_songs.rows_with(version.file.audio));
    const auto hold = std::ranges::find(rows, id, &core::Song::id);
    if (hold == rows.end() || hold->missing || core::is_expired(*hold)) co_return Result<void>();
    if (!core::release_of(*hold)) KADENZA_CO_TRY_VOID(co_await release(version.file));
    // The song of a suspect file has played this version.
    const auto song = std::ranges::find(rows, version.file.id, &core::Song::id);
    const bool with_song = song != rows.end() && song->removed && !core::is_expired(*song);
    name_older_version(version.path, with_song ? id.text() + ' ' + song->id.text() : id.text());
    co_return Result<void>();
  }

  void spare_shared(const std::vector<OtherVersion>& newest_first) {
    PathSet continued;  // by a version that stays
    for (const OtherVersion& other : newest_first) {
      if (!files_.contains(other.file.audio)) continued.insert(other.path);
      const bool remains = !other.earlier_name || continued.contains(other.path) ||
                           folder_.list->known().find(other.path) != nullptr;
      if (!remains || listed_.contains(other.file.audio) || files_.erase(other.file.audio) == 0) continue;
      --result_.files;
      result_.bytes -= other.file.size;
    }
  }

  Task<Result<void>> spare_last_backups() {
    std::vector<std::string> paths;
    std::vector<library::FileSong> files;
    for (const auto& entry : copies_) {
      const KnownFile* copy = folder_.list->known().find(entry.first);
      if (copy == nullptr || !held_file(*copy)) continue;
      paths.push_back(entry.first);
      files.push_back(*held_file(*copy));
    }
    if (files.empty()) co_return Result<void>();
    const std::vector<library::FileSong> no_songs;
    KADENZA_CO_TRY(const auto backup,
                   co_await context_.referenced_songs.backup(no_songs, request_.folder, files));
    for (std::size_t i = 0; i < paths.size() && !backup.nodes.empty(); ++i) {
      if (backup.files[i].copies > 0) {
        const bool is_intact = co_await context_.referenced_songs.verify_backup(
            request_.folder, files[i], context_.clock.now() + kFileTimeout);
        if (is_intact) continue;
      }
      has_spared_backup_ = true;
      for (const auto& [hold, file] : copies_.at(paths[i])) {
        needed_.insert(hold);
        staying_.insert(file);
      }
      name(core::message(
          "folder_erase_last_backup",
          "{} has the same audio and no intact backup of its own yet, so this one stays in the trash.",
          display_path(folder_.absolute(paths[i]))));
    }
    co_return Result<void>();
  }

  Task<Result<void>> prune() {
    std::vector<std::string> paths;
    for (const auto& entry : folder_.list->known().files()) {
      if (is_target(entry.first)) paths.push_back(entry.first);
    }
    ScanProgress as_scan{.folder = folder_, .owner = request_.owner, .time = context_.clock.wall_now()};
    for (const std::string& path : paths) KADENZA_CO_TRY_VOID(co_await as_scan.mark_deleted(path));
    KADENZA_CO_TRY_VOID(co_await as_scan.checkpoint());
    KADENZA_CO_TRY_VOID(co_await prune_list(context_, folder_.list, request_));
    // A prune keeps the file of a song that it could not remove.
    for (const std::string& path : paths) folder_.list.erase(path, as_scan.time);
    co_return co_await folder_.list.save();
  }

  /// Marks a row of an erased file for deletion if it belongs to this folder, and otherwise reports it.
  Task<Result<void>> sort_out(const core::Song& row) {
    if (core::is_expired(row) || row.missing || needed_.contains(row.id)) co_return Result<void>();
    const auto hold = core::Hold::of(row);
    const bool is_own_song = !row.attachment && row.owner == core::owner_key(request_.owner) &&
                             (core::as_stored(row).source || tracks_.contains(row.audio));
    if (hold && hold->folder == request_.folder) {
      doomed_.push_back(row.id);
      const library::FileSong file{hold->song, row.audio, row.size};
      co_return co_await release(file);
    } else if (hold && !hold->folder.empty()) {
      const auto other = std::ranges::find(folders_, hold->folder, &file_lists::ListedFolder::id);
      const auto node =
          other != folders_.end() ? other->node : core::release_of(row).value_or(core::Release()).host;
      name(core::message("folder_erase_other_folder",
                         "The folder {} of the node {} has the same file, which keeps its backup. Only if "
                         "its owner wants no backup either, erase it there too.",
                         hold->folder, node));
    } else if (is_own_song && row.removed) {
      doomed_.push_back(row.id);
    } else if (row.removed || core::release_of(row)) {
      name(core::message("folder_erase_in_trash",
                         "The trash has the same file as {}. See “kadenza trash empty”.", row.id.text()));
    } else if (hold) {
      name(core::message(
          "folder_erase_alternate",
          "The song {} keeps it as an alternate. See “kadenza song show” and “kadenza trash list”.",
          hold->song.text()));
    } else if (row.attachment) {
      name(core::message("folder_erase_attachment",
                         "The library keeps it as a cover or lyrics until no song has used it for 30 days."));
    } else if (!request_.dry_run) {
      name(core::message("folder_erase_song",
                         "The song “{}” ({}) still plays it. Only if nobody should have it, remove the song "
                         "and empty the trash.",
                         row.tags.title, row.id.text()));
    }
    co_return Result<void>();
  }

  Task<Result<void>> expire() {
    const core::Principal on_host{"", core::Role::kAdmin};
    while (!doomed_.empty() && result_.complete) {
      std::vector<core::SongId> page;
      for (; !doomed_.empty() && page.size() < core::kPageLimitMax; doomed_.pop_back())
        page.push_back(doomed_.back());
      KADENZA_CO_TRY(const auto emptied, co_await context_.library.editor()->trash().empty(
                                             std::move(page), on_host, context_.deadline(), true));
      for (const auto& skipped : emptied.skipped) {
        if (skipped.reason.is(core::message_ids::kTrashEntryUnknown)) continue;  // already deleted
        result_.complete = false;
        name(skipped.reason);
      }
    }
    co_return Result<void>();
  }

  FolderState& folder_;
  const Context& context_ = folder_.context;
  const PruneRequest request_;
  const PathSet scope_{request_.within};
  std::set<core::Digest> files_, tracks_;  ///< all that are erased, and those that were cut from CUE images
  std::set<core::SongId> ids_;             ///< their FileSong::id
  std::set<core::Digest> streams_;         ///< their audio without tags
  std::set<core::Digest> listed_;          ///< the last content of each path in the file list
  std::set<core::Digest> last_contents_;   ///< of each path, listed or not
  std::set<core::SongId> needed_;          ///< the holds that other paths of the folder need
  std::set<core::Digest> staying_;         ///< the erased files of those holds
  std::map<std::string, std::map<core::SongId, core::Digest>>
      copies_;  ///< files that stay, and the erased holds with their audio
  std::multimap<core::Digest, KnownFile> last_recordings_;  ///< those of `last_contents_`, by stream
  std::map<core::Digest, OtherVersion> overwritten_;        ///< the paths' other recordings
  std::map<core::SongId, core::WallTime> left_target_;      ///< when each id was last at an erased path
  std::map<std::string, KnownFile> last_entries_;           ///< of each erased path, listed or not
  std::vector<file_lists::ListedFolder> folders_;
  std::vector<core::SongId> doomed_;
  std::set<std::string> named_;
  bool has_spared_backup_ = false;
  JournalErasure journals_{folder_, request_.within};
  Erased result_;
};

}  // namespace

Task<Result<Erased>> erase_files(FolderState& folder, PruneRequest request) {
  Erasure erasure(folder, std::move(request));
  co_return co_await erasure.run();
}

Task<void> evict_erased_files(const Context& context) {
  const std::string name(kErasedDocument);
  std::map<std::string, crdt::Stamp> evicted;
  while (true) {
    co_await context.timers.sleep_until(context.clock.now() + kEvictionPeriod);
    const auto read = co_await context.documents.read(name, context.deadline());
    if (!read) continue;
    for (const auto& field : read->document.fields.entries()) {
      const auto file = field.second.value ? core::Digest::parse(field.first) : std::nullopt;
      if (file && std::exchange(evicted[field.first], field.second.stamp) != field.second.stamp)
        co_await evict_file(context, *file);
    }
  }
}

}  // namespace kadenza::services::folders
