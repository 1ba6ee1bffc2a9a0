// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/reference_editing.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/semaphore.hpp"
#include "services/library/copy_count.hpp"
#include "services/library/editing/filed_upload.hpp"
#include "services/library/file_references.hpp"
#include "services/library/holds/folder_holds.hpp"
#include "services/library/holds/held_copy_counter.hpp"

namespace kadenza::services::library {
namespace {

using blobs::ReferenceState;
using core::Errc;
using core::Result;
using core::Song;
using core::Task;
using core::UploadOutcome;

constexpr std::size_t kBackupRowsAtOnce = 500;
constexpr std::size_t kAudioLocks = 256;
constexpr auto kAudioLockTimeout = std::chrono::minutes(10);
/// Enough for a slow disk to read the largest file.
constexpr auto kVerifyTimeout = std::chrono::minutes(10);

/// Lets an upload's logic run without other nodes: it stores here alone, and waits for no quorum.
class WithoutQuorum final : public Replication {
 public:
  WithoutQuorum(std::shared_ptr<const Editing> base, std::shared_ptr<ReferenceReplicas> cluster)
      : base_(std::move(base)), cluster_(std::move(cluster)) {
    while (locks_.size() < kAudioLocks) locks_.emplace_back(1);
  }

  const Editing& editing() const { return editing_; }
  /// With the other nodes.
  Replication& replicas() const { return base_->replication; }
  ReferenceReplicas* cluster() const { return cluster_.get(); }
  /// Keeps a file that goes from taking the record along while another file with its bytes arrives.
  Task<Result<core::Semaphore::Permit>> lock(const core::Digest& audio) const {
    return locks_[audio.bytes[0] % kAudioLocks].acquire(kAudioLockTimeout);
  }

  Task<Result<UploadOutcome>> store(std::shared_ptr<IncomingSong> bytes, ExaminedSong examined,
                                    core::Deadline deadline) override {
    auto& song = examined.record.song;
    const auto audio = song.audio;
    KADENZA_CO_TRY(const auto row, co_await find_row(editing_, song.id));
    const bool replaces = row && catalogue::replaces(song, *row);
    const bool known = row && row->audio == audio;
    if (row && !known && !replaces) {
      if (!row->missing || row->removed || core::are_distinct_tracks(*row, song))
        co_return UploadOutcome{.song = core::as_stored(*row), .same_audio = false};
      song.generation = row->generation + 1;
      song.stamp = next_record_stamp(editing_, row->stamp);
      song.owner = row->owner;
    }
    if (known && !replaces) {
      song.first_stored = row->first_stored;
    } else if (bytes->is_reference()) {
      song.source = cluster_ ? std::optional(cluster_->self()) : std::nullopt;
    }
    if (song.first_stored == core::WallTime{})
      song.first_stored = row ? row->first_stored : base_->clock.wall_now();

    auto storing = cluster_ ? cluster_->store_here(bytes, std::move(examined), deadline)
                            : bytes->commit(std::move(examined.record), std::move(examined.cover),
                                            OnConflict::kKeep, deadline);
    KADENZA_CO_TRY(auto held, co_await std::move(storing));
    if (held.added && cluster_) co_await cluster_->offer_row(held.song);
    const bool same_audio = held.song.audio == audio;
    co_return UploadOutcome{
        .song = std::move(held.song), .added = held.added && !known, .same_audio = same_audio};
  }
  Task<bool> spread(std::vector<Song> rows) override {
    if (!cluster_) co_return true;
    for (auto& row : rows) co_await cluster_->offer_row(std::move(row));
    co_return true;
  }
  Task<Result<void>> refresh(std::vector<Song> /*rows*/, core::Deadline /*deadline*/) override {
    co_return Result<void>();
  }

  std::optional<core::NodeId> node() const override { return base_->replication.node(); }
  Task<bool> has_every_row(core::Deadline deadline) override {
    return base_->replication.has_every_row(deadline);
  }
  Task<Result<void>> synchronize(Song row, core::Deadline deadline) override {
    return base_->replication.synchronize(std::move(row), deadline);
  }
  Task<bool> confirm(Song row, core::Deadline deadline) override {
    return base_->replication.confirm(std::move(row), deadline);
  }
  Task<Result<Bytes>> read(core::SongId id, core::Digest audio, core::ByteRange range,
                           core::Deadline deadline) override {
    return base_->replication.read(id, audio, range, deadline);
  }
  Task<Result<core::Image>> stored_cover(Song song, core::Deadline deadline) override {
    const auto held = co_await base_->songs.record(song.id);
    if (held && (*held)->song.cover == song.cover) {
      auto own = co_await base_->songs.cover_of(song.id);
      if (own) co_return own;
    }
    co_return co_await base_->replication.stored_cover(std::move(song), deadline);
  }

 private:
  const std::shared_ptr<const Editing> base_;
  const std::shared_ptr<ReferenceReplicas> cluster_;
  mutable std::deque<core::Semaphore> locks_;
  const Editing editing_{base_->songs, base_->rows, *this, base_->clock};
};

Task<Result<bool>> is_stored_here(const Editing& editing, core::Digest audio) {
  std::vector one{audio};
  KADENZA_CO_TRY(const auto stored, co_await editing.songs.references()->stored(std::move(one)));
  co_return stored.front();
}

/// Each step can be repeated, so a caller that was interrupted calls again.
Task<Result<void>> forget_file(const WithoutQuorum& node, FolderFile file, core::Digest audio,
                               core::Deadline deadline) {
  const auto& editing = node.editing();
  auto& references = *editing.songs.references();
  KADENZA_CO_TRY(const auto locked, co_await node.lock(audio));
  KADENZA_CO_TRY_VOID(co_await references.forget(std::move(file), audio));
  if (references.state(audio) != ReferenceState::kNone) co_return Result<void>();
  KADENZA_CO_TRY(auto rows, co_await rows_with_audio(editing, audio));
  std::vector<Song> lost;
  for (auto& row : rows) {
    // Another node that refers to the same bytes takes over.
    if (node.cluster() != nullptr && row.source == node.cluster()->self()) {
      row = core::with_source(row, std::nullopt);
      KADENZA_CO_TRY_VOID(co_await publish_one(editing, row));
    }
    // Repair may store the file at any step of this loop.
    KADENZA_CO_TRY(const bool stored, co_await is_stored_here(editing, audio));
    if (stored) continue;
    const auto removed = co_await editing.songs.remove(row.id, audio);
    if (!removed && removed.error().code != Errc::kNotFound) co_return removed;
    if (row.missing || core::is_expired(row) || (row.attachment && !core::Hold::of(row))) continue;
    lost.push_back(std::move(row));
  }
  // This waits for other nodes. A record without its file would look corrupt meanwhile.
  for (auto& row : lost) {
    if (node.cluster() != nullptr) {
      co_await node.cluster()->note_copy_lost(row, deadline);
    } else {
      row = core::with_missing(row, true, editing.clock.wall_now());
      KADENZA_CO_TRY_VOID(co_await publish_one(editing, row));
    }
  }
  co_return Result<void>();
}

class OpenedFile final : public ReferencedFile {
 public:
  OpenedFile(std::shared_ptr<WithoutQuorum> node, std::shared_ptr<IncomingFile> file, FolderFile place,
             std::string owner)
      : node_(std::move(node)), file_(std::move(file)), place_(std::move(place)), owner_(std::move(owner)) {}

  core::Digest audio() const override { return file_->audio(); }

  Task<Result<ExaminedSong>> examine(core::TagOverrides overrides, core::Deadline deadline) override {
    KADENZA_CO_TRY(auto examined, co_await file_->examine(std::move(overrides), deadline));
    stream_ = examined.record.song.stream;
    co_return examined;
  }

  Task<Result<media::PacketHash>> hash_packets(core::Deadline deadline) override {
    return file_->hash_packets(deadline);
  }
  Task<Result<void>> verify_audio(core::Deadline deadline) override { return file_->verify_audio(deadline); }

  Task<Result<void>> detach(core::SongId id, std::string field, bool by_admin) override {
    KADENZA_CO_TRY(auto row, co_await find_row(node_->editing(), id));
    const core::Principal by{owner_, by_admin ? core::Role::kAdmin : core::Role::kUploader};
    if (!row || !check_permission(*row, by)) co_return Result<void>();
    const core::TagValues values{{std::move(field), ""}};
    row = with_amendments(node_->editing(), *row, values);
    co_return co_await publish_one(node_->editing(), std::move(*row));
  }

  Task<Result<UploadOutcome>> add(core::TagOverrides overrides, core::Deadline deadline) override {
    if (overrides.follow) {
      KADENZA_CO_TRY(overrides.previous, co_await with_files_of_other_folders(overrides, deadline));
    }
    FiledUpload upload({node_, &node_->editing()}, file_, owner_);
    KADENZA_CO_TRY(auto outcome, co_await upload.finish(overrides, deadline));
    if (!outcome.added && outcome.song.audio == audio()) {
      KADENZA_CO_TRY(outcome.song,
                     co_await make_copy(std::move(outcome.song), std::move(overrides), deadline));
    } else if (outcome.song.audio != audio()) {
      KADENZA_CO_TRY_VOID(co_await file_->refer());
    }
    co_return outcome;
  }

  Task<Result<Song>> replace(core::SongId id, core::Digest previous, bool by_admin,
                             core::Deadline deadline) override {
    KADENZA_CO_TRY(auto row, co_await find_row(node_->editing(), id));
    const core::Principal by{owner_, by_admin ? core::Role::kAdmin : core::Role::kUploader};
    core::TagOverrides overrides;
    overrides.by_admin = by_admin;
    if (row) {
      overrides.title = row->tags.title;
      overrides.artist = row->tags.artist;
    }
    if (row && row->audio == audio()) {
      KADENZA_CO_TRY_VOID(co_await make_copy(*row, std::move(overrides), deadline));
    } else if (row && row->audio == previous && !row->hidden() && check_permission(*row, by)) {
      overrides.replace = id;
      KADENZA_CO_TRY_VOID(co_await add(std::move(overrides), deadline));
    }
    if (previous != audio()) KADENZA_CO_TRY_VOID(co_await forget_file(*node_, place_, previous, deadline));
    KADENZA_CO_TRY(row, co_await find_row(node_->editing(), id));
    if (!row)
      co_return core::fail(Errc::kNotFound,
                           core::message("song_not_found", "there is no song {}", id.text()));
    co_return std::move(*row);
  }

 private:
  /// A scan knows only its own folder. Without the files of the others, a friend's copy of a song would pass
  /// for a retag of it.
  Task<Result<std::vector<core::PreviousFile>>> with_files_of_other_folders(core::TagOverrides overrides,
                                                                            core::Deadline deadline) {
    auto previous = overrides.previous;
    if (!stream_) KADENZA_CO_TRY_VOID(co_await examine(std::move(overrides), deadline));
    const auto stream = stream_;
    if (!stream) co_return previous;
    const auto& editing = node_->editing();
    const auto query = RowQuery::of(RowQuery::By::kStream, *stream);
    KADENZA_CO_TRY(const auto rows, co_await editing.rows.find(query));
    for (const Song& row : rows) {
      const bool in_folder =
          row.source || editing.songs.references()->state(row.audio) != ReferenceState::kNone;
      const auto is_of_row = [&row](const core::PreviousFile& file) { return file.identity.song == row.id; };
      if (!in_folder || row.missing || std::ranges::any_of(previous, is_of_row)) continue;
      previous.push_back(
          {core::PreviousFile::Relation::kPresent, {row.id, row.audio, *stream, {}, row.first_stored}});
    }
    co_return previous;
  }

  /// Makes the file this node's copy of a song that has its bytes, where the upload's logic has not.
  Task<Result<Song>> make_copy(Song row, core::TagOverrides overrides, core::Deadline deadline) {
    const auto& editing = node_->editing();
    KADENZA_CO_TRY(const auto locked, co_await node_->lock(row.audio));
    KADENZA_CO_TRY_VOID(co_await file_->refer());
    const auto held = co_await editing.songs.record(row.id);
    if (core::is_expired(row)) co_return row;
    if (held && (*held)->song.audio == row.audio) {
      // The upload's logic stores without the lock, so another path's loss may have been marked after that.
      KADENZA_CO_TRY(const auto now, co_await find_row(editing, row.id));
      if (!now || !now->missing || now->audio != row.audio) co_return row;
      row = core::with_missing(*now, false, editing.clock.wall_now());
      KADENZA_CO_TRY_VOID(co_await publish_one(editing, row));
      co_return row;
    }
    KADENZA_CO_TRY(auto examined, co_await file_->examine(std::move(overrides), deadline));
    auto song = core::as_stored(row);
    if (!song.cover) examined.cover.reset();
    if (song.cover && song.cover != examined.record.song.cover) {
      auto cover = co_await node_->stored_cover(song, deadline);
      if (!cover && cover.error().code != Errc::kNotFound) co_return std::unexpected(cover.error());
      if (cover) {
        examined.cover = std::move(*cover);
      } else {  // it went with the last copy
        song.cover = examined.record.song.cover;
        song.stamp = next_record_stamp(editing, song.stamp);
      }
    }
    examined.record.song = std::move(song);
    KADENZA_CO_TRY_VOID(co_await node_->store(file_, std::move(examined), deadline));
    KADENZA_CO_TRY(const auto current, co_await find_row(editing, row.id));
    co_return current.value_or(row);
  }

  const std::shared_ptr<WithoutQuorum> node_;
  const std::shared_ptr<IncomingFile> file_;
  const FolderFile place_;
  const std::string owner_;
  std::optional<core::Digest> stream_;  ///< once examined
};

class FolderSongs final : public ReferencedSongs {
 public:
  FolderSongs(std::shared_ptr<WithoutQuorum> node, ListNodes list_nodes)
      : node_(std::move(node)), list_nodes_(std::move(list_nodes)) {}

  Task<Result<std::unique_ptr<ReferencedFile>>> open(FolderFile file, std::string owner,
                                                     core::Deadline deadline) override {
    KADENZA_CO_TRY(auto incoming, co_await references().open(file, owner, deadline));
    co_return std::make_unique<OpenedFile>(node_, std::move(incoming), std::move(file), std::move(owner));
  }
  Task<Result<void>> flush() override { return references().flush(); }
  bool is_referenced(const core::Digest& audio) const override {
    return references().state(audio) != ReferenceState::kNone;
  }
  Task<Result<void>> move(FolderFile from, FolderFile to, core::Digest audio) override {
    return references().move(std::move(from), std::move(to), audio);
  }
  Task<Result<void>> forget(FolderFile file, core::Digest audio, core::Deadline deadline) override {
    return forget_file(*node_, std::move(file), audio, deadline);
  }
  Task<Result<std::vector<blobs::Reference>>> references_in(std::filesystem::path folder) override {
    return references().references_in(std::move(folder));
  }
  std::set<std::string> take_failed_files(const std::filesystem::path& folder) override {
    return references().take_failed_files(folder);
  }
  void set_offline(const std::filesystem::path& folder, bool offline) override {
    references().set_offline(folder, offline);
  }

  Task<Result<void>> hold(std::string folder, FolderFile file, FileSong song,
                          core::Deadline deadline) override {
    (void)co_await follow_unlisted_change(file, song, deadline);
    KADENZA_CO_TRY(const auto locked, co_await node_->lock(song.audio));
    co_return co_await take_hold(node_->editing(), std::move(folder), std::move(file), song, deadline);
  }
  Task<Result<bool>> hold_stored(std::string folder, FileSong song) override {
    return hold_stored_file(node_->editing(), std::move(folder), song);
  }
  Task<Result<void>> keep(std::string folder, FileSong song) override {
    return keep_hold(node_->editing(), std::move(folder), song);
  }
  Task<Result<void>> release(std::string folder, FileSong song, core::Release release, bool own) override {
    return release_hold(node_->editing(), std::move(folder), song, std::move(release), own);
  }
  Task<Result<std::vector<Song>>> rows_with(core::Digest file) override {
    return rows_with_audio(node_->editing(), file);
  }
  Task<Result<void>> release_all(std::string folder, core::Release release, bool own) override {
    return release_holds(node_->editing(), std::move(folder), std::move(release), own);
  }

  Task<Result<void>> visit_holds(std::string folder, HoldVisitor visit) override {
    return visit_holds_of(node_->editing(), std::move(folder), std::move(visit));
  }

  Task<Result<Backup>> backup(std::vector<FileSong> songs, std::string folder,
                              std::vector<FileSong> files) override {
    std::vector<NodeInventory> others;
    Backup backup;
    if (const auto* cluster = node_->cluster()) {
      co_await references().recheck();
      others = co_await list_nodes_();
      std::erase_if(others,
                    [self = cluster->self()](const NodeInventory& other) { return other.node.id == self; });
      backup.complete = std::ranges::all_of(
          others, [](const auto& other) { return other.node.counted || !other.node.stores; });
      const auto storing = std::ranges::count_if(others, [](const auto& other) { return other.node.stores; });
      backup.copies_wanted =
          std::min(std::max(cluster->replicas(), 2U) - 1, static_cast<std::uint32_t>(storing));
    }
    for (std::span<const FileSong> rest(songs); !rest.empty();) {
      const auto page = rest.first(std::min(rest.size(), kBackupRowsAtOnce));
      KADENZA_CO_TRY_VOID(co_await count_song_copies(page, others, backup));
      rest = rest.subspan(page.size());
    }
    KADENZA_CO_TRY(backup.files, co_await held_copies_.count(std::move(folder), files, others));
    for (const NodeInventory& other : others) {
      if (other.node.stores) backup.nodes.push_back(other.node);
      backup.disks.emplace(other.node.id, other.disk_id);
    }
    co_return backup;
  }

  Task<bool> verify_backup(std::string folder, FileSong file, core::Deadline deadline) override {
    const auto id = core::Hold{file.id, folder}.id(file.audio);
    const auto row = co_await find_row(node_->editing(), id);
    if (!row || !*row) co_return false;
    Song hold = **row;
    hold.source = node_->node();  // a copy in this node's store is no backup
    co_return co_await node_->replicas().is_backed_up(std::move(hold), deadline);
  }

  Task<Result<Released>> release_duplicates(std::vector<FileSong> songs, std::string owner,
                                            bool dry_run) override {
    std::vector<NodeInventory> others;
    if (const auto* cluster = node_->cluster(); cluster != nullptr && !songs.empty()) {
      others = co_await list_nodes_();
      std::erase_if(others, [self = cluster->self()](const NodeInventory& other) {
        return other.node.id == self || !other.node.stores;
      });
    }
    Released released;
    std::set<core::Digest> seen;
    for (const auto& song : songs) {
      if (!is_referenced(song.audio)) continue;
      KADENZA_CO_TRY(const bool stored, co_await is_stored_here(node_->editing(), song.audio));
      if (!stored || !seen.insert(song.audio).second) continue;
      const auto bytes = co_await release_copy(song, owner, others, dry_run);
      if (bytes) {
        released.files.insert(song.audio);
        released.bytes += *bytes;
      } else {
        ++released.kept;
        core::log::debug("the stored copy of song {} is kept: {}", song.id.text(), bytes.error().detail);
      }
    }
    co_return released;
  }

 private:
  FileReferences& references() const { return *node_->editing().songs.references(); }

  /// After a crash the file list may lack a version that became a song. If the file has changed since, no
  /// scan knows that the song still refers to this path.
  Task<Result<void>> follow_unlisted_change(FolderFile file, FileSong song, core::Deadline deadline) {
    KADENZA_CO_TRY(const auto row, co_await find_row(node_->editing(), song.id));
    if (!row || row->audio == song.audio || !is_referenced(row->audio) ||
        core::as_stored(*row).source != node_->node())
      co_return Result<void>();
    KADENZA_CO_TRY_VOID(co_await references().move(file, file, row->audio));  // fails for another path
    KADENZA_CO_TRY(const auto opened, co_await open(file, row->owner, deadline));
    if (opened->audio() == song.audio)
      KADENZA_CO_TRY_VOID(co_await opened->replace(song.id, row->audio, false, deadline));
    co_return Result<void>();
  }

  Task<Result<void>> count_song_copies(std::span<const FileSong> songs,
                                       const std::vector<NodeInventory>& others, Backup& backup) {
    std::vector<core::SongId> ids;
    for (const auto& song : songs) ids.push_back(song.id);
    KADENZA_CO_TRY(const auto rows, co_await node_->editing().rows.rows(std::move(ids)));
    std::map<core::SongId, std::size_t> by_id;
    std::vector<core::Digest> files;
    for (const auto& row : rows) {
      by_id.emplace(row.id, files.size());
      files.push_back(row.audio);
    }
    KADENZA_CO_TRY(const auto stored, co_await references().stored(std::move(files)));
    for (const auto& song : songs) {
      auto& state = backup.songs.emplace_back();
      const auto found = by_id.find(song.id);
      state.removed = found == by_id.end() || rows[found->second].hidden();
      if (found == by_id.end()) continue;
      const auto& row = rows[found->second];
      state.stored_here = stored[found->second];
      state.exact = row.audio == song.audio;
      state.bytes = row.size;
      const auto count = count_copies(row, others);
      state.readable = count.readable() > 0 || state.stored_here ||
                       references().state(row.audio) == ReferenceState::kAvailable;
      for (const std::size_t node : count.stored) state.copies += others[node].node.stores ? 1 : 0;
      if (state.exact && !state.removed && state.copies == 0) backup.bytes_left += row.size;
    }
    co_return Result<void>();
  }

  /// The number of copies stays the same: the reference is verified, and counts once this node is the source.
  /// `others` are the other storing nodes.
  Task<Result<std::uint64_t>> release_copy(FileSong song, const std::string& owner,
                                           const std::vector<NodeInventory>& others, bool dry_run) {
    const auto& editing = node_->editing();
    const auto* cluster = node_->cluster();
    KADENZA_CO_TRY(auto rows, co_await rows_with_audio(editing, song.audio));
    // This node's own folders have nothing from a copy beside them.
    std::erase_if(rows, [this](const Song& row) {
      const auto hold = core::Hold::of(row);
      return hold && !hold->folder.empty() && !core::release_of(row) && row.source == node_->node();
    });
    const auto needs_stored_file = [cluster](const Song& row) {
      return row.hidden() ? !core::is_expired(row) : cluster != nullptr && !cluster->may_be_source(row);
    };
    const auto listed = std::ranges::find(rows, song.id, &Song::id);
    if (listed == rows.end() || std::ranges::any_of(rows, needs_stored_file) ||
        references().state(song.audio) != ReferenceState::kAvailable)
      co_return core::fail(Errc::kConflict, "the file in the library folder would not count as a copy");
    const auto is_anothers = [&owner](const Song& row) { return !row.hidden() && row.owner != owner; };
    if (others.empty() ? std::ranges::any_of(rows, is_anothers)
                       : count_copies(*listed, others).stored.empty())
      co_return core::fail(Errc::kConflict, "no other online node stores it");
    if (dry_run) co_return rows.front().size;
    KADENZA_CO_TRY_VOID(co_await references().verify(song.id));
    if (!others.empty()) {
      Song row = *listed;
      row.source = cluster->self();  // the copy in this node's store must not count
      const bool is_intact =
          co_await node_->replicas().is_backed_up(std::move(row), editing.clock.now() + kVerifyTimeout);
      if (!is_intact) co_return core::fail(Errc::kConflict, "no other node has verified its copy");
    }
    for (auto& row : rows) {
      if (cluster == nullptr || row.source == cluster->self()) continue;
      row = core::with_source(row, cluster->self());
      KADENZA_CO_TRY_VOID(co_await publish_one(editing, row));
    }
    KADENZA_CO_TRY_VOID(co_await references().release(song.audio));
    co_return rows.front().size;
  }

  const std::shared_ptr<WithoutQuorum> node_;
  const ListNodes list_nodes_;
  HeldCopyCounter held_copies_{node_->editing()};
};

}  // namespace

std::unique_ptr<ReferencedSongs> make_referenced_songs(std::shared_ptr<const Editing> editing,
                                                       std::shared_ptr<ReferenceReplicas> cluster,
                                                       ListNodes list_nodes) {
  return std::make_unique<FolderSongs>(
      std::make_shared<WithoutQuorum>(std::move(editing), std::move(cluster)), std::move(list_nodes));
}

core::Error missing_song_error() {
  return {Errc::kNotFound,
          core::message(
              "song_missing",
              "this song's file was deleted from its folder and no node has a copy; put the file back")};
}

}  // namespace kadenza::services::library
