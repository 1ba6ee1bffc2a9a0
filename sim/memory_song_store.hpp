// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/timers.hpp"
#include "services/library/song_store.hpp"
#include "sim/memory_references.hpp"

namespace kadenza::sim {

/// An audio file as MemorySongStore understands it: title, artist, album and cover (may be empty), each ended
/// by a zero byte, then anything: here `noise_bytes` that differ with `version`.
std::vector<std::uint8_t> pretended_audio(std::string_view title, std::string_view artist,
                                          std::string_view album, std::uint64_t version = 0,
                                          std::size_t noise_bytes = 100'000, std::string_view cover = {});

/// The part of such a file after its texts.
std::span<const std::uint8_t> pretended_stream(std::span<const std::uint8_t> audio);

/// SHA-256 of each chunk, as a SongRecord has them.
std::vector<core::Digest> chunk_hashes(std::span<const std::uint8_t> audio);

/// The disk of a simulated node: what is on it survives the process. What was synced is there; of what was
/// being synced when the power went, a commit is there whole or not at all, as the files and the database of
/// production see to.
class MemoryDisk {
 public:
  std::uint64_t capacity = UINT64_MAX;                 ///< bytes of audio and covers
  std::uint64_t upload_limit = UINT64_MAX;             ///< bytes of one upload
  core::Duration sync = std::chrono::milliseconds(5);  ///< how long a commit takes to be durable
  bool hashes_streams = false;  ///< of uploads; a file in the folder always has a stream hash
  /// Hear of every record that was added and of every song that was let go; may be empty.
  std::function<void(const core::Song&)> on_stored, on_removed;
  /// The song's row in the catalogue that lies on the same disk; empty: there is no catalogue.
  std::function<std::optional<core::Song>(const core::SongId&)> row_of;
  /// Likewise, the rows with this file.
  std::function<std::vector<core::Song>(const core::Digest&)> rows_with;

  /// The library folder that it mounts, if any. Set it before a process starts.
  std::shared_ptr<MemoryFolder> folder;

  /// Decides of a commit that the power cut whether it is on the disk; empty: none ever is.
  std::function<bool()> landed;

  /// A commit that is being synced. It lands by `land`, when the power goes before the end of this object and
  /// `landed` says so.
  class Syncing {
   public:
    Syncing(MemoryDisk& disk, std::function<void()> land) : disk_(disk), ticket_(disk.next_ticket_++) {
      disk_.syncing_.emplace(ticket_, std::move(land));
    }
    ~Syncing() { disk_.syncing_.erase(ticket_); }
    Syncing(const Syncing&) = delete;
    Syncing& operator=(const Syncing&) = delete;

   private:
    MemoryDisk& disk_;
    const std::uint64_t ticket_;
  };

  bool is_syncing() const { return !syncing_.empty(); }

  /// Power goes. What processes of before still do to it fails.
  void crash();
  /// A new disk takes its place.
  void replace() {
    crash();
    held_.clear();
    used_ = 0;
    files_.clear();
    references_.clear();
  }

  bool holds(const core::SongId& id) const { return held_.contains(id); }
  std::size_t songs() const { return held_.size(); }
  /// Null when it is not held.
  const core::SongRecord* record(const core::SongId& id) const;
  /// Also null when it is only in the folder.
  const std::vector<std::uint8_t>* audio(const core::SongId& id) const;
  /// Whether its record is here, and its audio only in the folder.
  bool by_reference(const core::SongId& id) const { return holds(id) && !stores(record(id)->song.audio); }
  /// Whether the disk itself has it as it was stored.
  bool intact(const core::SongId& id) const { return holds(id) && intact(record(id)->song.audio); }
  /// The same of a file, under any record.
  bool intact(const core::Digest& file) const { return stores(file) && !files_.at(file).rotten; }
  std::vector<core::SongId> ids() const;
  std::uint64_t used_bytes() const { return used_; }

  /// It is there from the beginning. `audio` is what `record` says; several songs may share it.
  void place(std::shared_ptr<const core::SongRecord> record,
             std::shared_ptr<const std::vector<std::uint8_t>> audio);

  /// Flips a bit of the song's audio: reads of that chunk find it corrupted.
  void rot(const core::SongId& id, std::uint64_t offset);

 private:
  friend class MemorySongStore;
  friend class MemoryIncomingSong;
  friend class MemoryReferences;

  using SharedBytes = std::shared_ptr<const std::vector<std::uint8_t>>;
  struct Held {
    std::shared_ptr<const core::SongRecord> record;
    std::optional<core::Image> cover;
  };
  /// Audio or a cover. As in the blob store, it is there once, and for as long as a record names it.
  struct File {
    SharedBytes bytes;  ///< null if it is only in the folder
    std::size_t records = 0;
    bool rotten = false;
  };

  bool stores(const core::Digest& file) const;
  bool has(const core::Digest& file) const { return stores(file) || references_.contains(file); }
  /// Null `audio` leaves the file as it is.
  void keep(Held held, SharedBytes audio);
  /// Of a file that a record names. Null deletes the stored copy.
  void write(const core::Digest& file, SharedBytes bytes);
  void unlink(const core::Digest& file);
  void drop(const core::SongId& id);
  bool fits(std::uint64_t more) const;

  std::uint64_t incarnation_ = 0;
  std::uint64_t next_ticket_ = 0;
  std::map<std::uint64_t, std::function<void()>> syncing_;  ///< by ticket: how it lands
  std::uint64_t staged_ = 0;                                ///< set aside for what is being received
  std::map<core::SongId, Held> held_;
  std::uint64_t used_ = 0;                                    ///< by what is held
  std::map<core::Digest, std::set<std::string>> references_;  ///< paths in `folder`
  std::map<core::Digest, File> files_;
};

/// The songs of one simulated process, on its disk; both outlive what the process receives. Single-threaded.
class MemorySongStore final : public services::library::SongStore {
 public:
  MemorySongStore(MemoryDisk& disk, const core::Clock& clock, core::Timers& timers)
      : disk_(disk), incarnation_(disk.incarnation_), clock_(clock), timers_(timers) {}

  core::Task<core::Result<std::unique_ptr<services::library::IncomingSong>>> receive(
      std::optional<std::uint64_t> expected_size, Purpose purpose, core::Deadline deadline) override;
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
  MemoryReferences* references() override { return disk_.folder ? &references_ : nullptr; }
  void watch(Watcher watcher) override { watcher_ = std::move(watcher); }
  std::uint64_t used_bytes() const override { return disk_.used_bytes(); }
  std::uint64_t capacity_bytes() const override { return disk_.capacity; }

  std::uint64_t receiving = 0;  ///< songs that are received now

 private:
  friend class MemoryIncomingSong;
  friend class MemoryReferences;

  std::unique_ptr<services::library::IncomingSong> receive_referenced(std::vector<std::uint8_t> audio);
  /// Runs `write` once the disk has synced, or perhaps when the power goes before that.
  core::Task<core::Result<services::library::HeldSong>> sync(
      std::function<core::Result<services::library::HeldSong>()> write);
  /// As RecordWriter::put(). Null `audio`: the file is on the disk already, or in the folder.
  services::library::HeldSong put(MemoryDisk::Held held, const MemoryDisk::SharedBytes& audio,
                                  services::library::OnConflict on_conflict);
  /// kUnavailable once the process that this store belongs to has crashed.
  core::Result<void> alive() const;
  core::Result<const MemoryDisk::Held*> find(const core::SongId& id) const;
  /// Whether the chunks are what was stored; tells the watcher when they are not.
  core::Result<void> check(const core::SongId& id, std::uint64_t first, std::uint64_t count);

  MemoryDisk& disk_;
  const std::uint64_t incarnation_;
  const core::Clock& clock_;
  core::Timers& timers_;
  Watcher watcher_;
  MemoryReferences references_{*this};
};

}  // namespace kadenza::sim
