// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "services/blobs/disk_file.hpp"
#include "services/library/local_library.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::services::library {

class LocalUpload;

/// The songs of a LocalLibrary, of which it is a part: files and SQLite.
class LocalSongStore final : public SongStore {
 public:
  explicit LocalSongStore(LocalLibrary::Parts& library) : library_(library) {}

  core::Task<core::Result<std::unique_ptr<LocalUpload>>> start(std::optional<std::uint64_t> expected_size,
                                                               Purpose purpose, core::Deadline deadline);

  core::Task<core::Result<std::unique_ptr<IncomingSong>>> receive(std::optional<std::uint64_t> expected_size,
                                                                  Purpose purpose,
                                                                  core::Deadline deadline) override;
  core::Task<core::Result<std::shared_ptr<const core::SongRecord>>> record(core::SongId id) override;
  core::Task<core::Result<std::vector<std::uint8_t>>> read(core::SongId id, core::ByteRange range) override;
  core::Task<core::Result<std::vector<std::uint8_t>>> read_file(core::Digest audio,
                                                                core::ByteRange range) override;
  core::Task<core::Result<core::Image>> cover_of(core::SongId id) override;
  core::Task<core::Result<core::DerivedFacts>> facts_of(core::SongId id) override;
  core::Task<core::Result<std::vector<core::Song>>> held(std::optional<core::SongId> after,
                                                         std::size_t limit) override;
  core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first, std::uint64_t count) override;
  core::Task<core::Result<void>> remove(core::SongId id, core::Digest audio) override;
  core::Task<core::Result<void>> expire(core::Song record) override;
  core::Task<bool> adopt(core::SongRecord record) override;
  core::Task<core::Result<ExaminedSong>> reread(core::SongId id, core::Deadline deadline) override;
  core::Task<core::Result<void>> check_cover(std::vector<std::uint8_t> image,
                                             core::Deadline deadline) override;
  core::Result<void> check_expiry() const override;
  core::Task<core::Result<std::uint64_t>> superseded() override;
  core::Task<core::Result<void>> hold_superseded() override;
  void note_alone() override;
  core::Task<core::Result<void>> purge(std::string folder, std::vector<core::Digest> files) override;
  FileReferences* references() override;
  core::Task<core::Result<Inventory>> inventory() override;
  core::DiskStatus disk() const override;
  void watch(Watcher watcher) override;
  std::uint64_t used_bytes() const override;
  std::uint64_t capacity_bytes() const override;

  void note_stored(const core::Song& song);
  /// Blocking.
  void note_rotten(const core::SongId& id);
  /// Takes the song out of inventory(), which a bad cover must not. Returns false instead if a repair has
  /// replaced `file` since it was opened. Blocks.
  bool note_corrupt_audio(const core::Song& song, const blobs::DiskFile& file);
  /// Whether that has happened since the last call.
  bool take_corruption_seen() { return corruption_seen_.exchange(false); }
  /// When it last happened; zero if not since the start.
  core::WallTime last_corruption() const { return last_corruption_; }
  void note_healed(const core::SongId& id);
  void note_disk_changed();
  void note_referenced(const core::Song& song);
  void note_references_changed();

 private:
  core::Task<core::Result<void>> make_alternate(core::Song superseded);
  core::Result<Inventory> inventory_now();
  core::Result<void> report_absent_files(const Inventory& found);
  core::Result<void> remove_now(const core::SongId& id, const core::Digest& audio,
                                const core::Song* version = nullptr);
  core::Result<void> verify_now(const core::SongId& id, std::uint64_t first, std::uint64_t count,
                                bool is_retry = false);

  LocalLibrary::Parts& library_;
  std::atomic<bool> corruption_seen_ = false;
  std::atomic<core::WallTime> last_corruption_{};
  std::mutex mutex_;  // guards the two below, also while the watcher is called
  Watcher watcher_;
  std::map<core::SongId, core::Digest>
      corrupt_;  ///< with their files; found since the start, and not stored again
};

}  // namespace kadenza::services::library
