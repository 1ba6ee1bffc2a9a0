// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/health.hpp"
#include "core/ids.hpp"
#include "core/music_library.hpp"
#include "core/planted_bugs.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "services/catalogue/row_version.hpp"

namespace kadenza::services::library {

/// What an upload turned out to be: its record without `first_stored`, and its cover.
struct ExaminedSong {
  core::SongRecord record;
  std::optional<core::Image> cover;
  std::optional<std::string> lyrics;  ///< UTF-8, at most core::kLyricsBytesMax
  std::vector<core::Message> warnings;
  core::Receipt receipt = {};  ///< of the request that stores it
};

/// What is of a song after a node was asked to store it.
struct HeldSong {
  core::Song song;     ///< the record held; or, when the catalogue knows that one with other audio was stored
                       ///< before, that one, and nothing is held
  bool added = false;  ///< false: nothing changed
};

/// What to do with a record of the same song, but of other audio, that is there already.
enum class OnConflict : std::uint8_t {
  kKeep,   ///< it stays: unless the write is a later replacement
  kMerge,  ///< the one that wins_over() stays: after a partition, all nodes must end with the same
};

/// Whether the record that is there stays when `other` is to be stored.
inline bool stays(const core::Song& there, const core::Song& other, OnConflict on_conflict) {
  if (catalogue::replaces(other, there)) return false;
  const bool keeps = on_conflict == OnConflict::kKeep || core::planted(core::PlantedBug::kLoserKept);
  return keeps || !catalogue::wins_over(other, there);
}

/// 64 bits that stand for a song with this audio.
inline std::uint64_t copy_fingerprint(const core::Song& song) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < sizeof bits; ++i)
    bits = bits << 8 | static_cast<std::uint8_t>(song.id.bytes[i] ^ song.audio.bytes[sizeof bits + i]);
  return bits;
}

/// The copy_fingerprint() of each song that a node can serve, ascending.
using Inventory = std::vector<std::uint64_t>;

/// A song that this node is receiving, from a listener or from another node. Destroying it before commit()
/// leaves nothing behind. One owner and one call at a time, except read() and tags().
class IncomingSong {
 public:
  virtual ~IncomingSong() = default;

  /// The bytes are a file in a library folder, which commit() refers to and may do so more than once.
  virtual bool is_reference() const { return false; }

  virtual core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes,
                                               core::Deadline deadline) = 0;

  /// The same of whole chunks that the caller has found to be `chunks`, so that they are not hashed twice;
  /// only the song's last chunk may be shorter. All of a song is written either so or by write().
  virtual core::Task<core::Result<void>> write_verified(std::span<const std::uint8_t> bytes,
                                                        std::span<const core::Digest> chunks,
                                                        core::Deadline deadline) = 0;

  /// All bytes of an upload are there: checks the audio, reads tags and cover, computes the record. Ends the
  /// writing.
  virtual core::Task<core::Result<ExaminedSong>> examine(core::TagOverrides overrides,
                                                         core::Deadline deadline) = 0;

  /// After examine(): the bytes received, for the nodes that copy them from here. Any number of calls at
  /// once, also beside and after commit(). kInvalidArgument when `range` lies outside.
  virtual core::Task<core::Result<std::vector<std::uint8_t>>> read(core::ByteRange range) const = 0;

  /// Makes the bytes durable ahead of commit(), which has little left to do then. They lie unseen until it,
  /// and go when it never comes. No write() afterwards.
  virtual core::Task<core::Result<void>> prepare(core::Deadline deadline) = 0;

  /// Makes this node a holder: checks that the bytes are the record's (kCorrupted), stores audio, cover and
  /// record durably (fsync), and adds the catalogue row. Of a record that loses against one with other audio,
  /// the bytes stay, under core::hold_for_displaced(). One that the catalogue knows to have lost is not
  /// stored. With kMerge the cover may be absent, which verify() then reports. No write() afterwards.
  virtual core::Task<core::Result<HeldSong>> commit(core::SongRecord record, std::optional<core::Image> cover,
                                                    OnConflict on_conflict, core::Deadline deadline) = 0;
};

class FileReferences;  // file_references.hpp

/// The songs that this node holds, as the distributed layer uses them: a real node's are files and SQLite,
/// a simulated one's are in memory. Thread-safe; calls resume on their caller's executor.
class SongStore {
 public:
  virtual ~SongStore() = default;

  struct Purpose {
    /// Another node's copy: its record is known. If the store has `file` already, as when that is corrupt,
    /// the copy needs no capacity.
    static Purpose replica(std::optional<core::Digest> file = std::nullopt) { return {std::nullopt, file}; }
    /// A listener's: it will be examined. `uploader` as in core::MusicLibrary::start_upload().
    static Purpose upload(std::string uploader) { return {std::move(uploader)}; }

    std::optional<std::string> uploader;
    std::optional<core::Digest> file =
        {};  ///< of a file that the cluster has; the upload limit does not apply
    /// The bytes are on their way to other nodes, so they are taken even if this one has no room to keep
    /// them. commit() then fails with kNoSpace, and read() still works.
    bool may_overflow = false;
  };

  /// `expected_size` is set aside: kNoSpace when it does not fit, kTooLarge for an upload above the upload
  /// limit.
  virtual core::Task<core::Result<std::unique_ptr<IncomingSong>>> receive(
      std::optional<std::uint64_t> expected_size, Purpose purpose, core::Deadline deadline) = 0;

  /// kNotFound when this node does not hold the song.
  virtual core::Task<core::Result<std::shared_ptr<const core::SongRecord>>> record(core::SongId id) = 0;

  /// Verified bytes of a held song's audio. kNotFound; kInvalidArgument outside the file; kCorrupted when
  /// the disk gives something else than was stored.
  virtual core::Task<core::Result<std::vector<std::uint8_t>>> read(core::SongId id,
                                                                   core::ByteRange range) = 0;

  /// Bytes of an audio file that lies here, also when its record gave way and only those who listen to it
  /// already may have it (commit()). Not verified. kNotFound; kInvalidArgument outside the file.
  virtual core::Task<core::Result<std::vector<std::uint8_t>>> read_file(core::Digest audio,
                                                                        core::ByteRange range) = 0;

  /// The cover as it was embedded. kNotFound when the song is not held or has none.
  virtual core::Task<core::Result<core::Image>> cover_of(core::SongId id) = 0;

  /// kUnavailable while they are not computed yet.
  virtual core::Task<core::Result<core::DerivedFacts>> facts_of(core::SongId id) = 0;

  /// The songs held, in ascending order of their ids; only those above `after`, when given. Fewer than
  /// `limit`: the end.
  virtual core::Task<core::Result<std::vector<core::Song>>> held(std::optional<core::SongId> after,
                                                                 std::size_t limit) = 0;

  /// Reads chunks [first, first + count) from the disk itself, whatever was found right before; beginning
  /// with the first one, the cover as well. kCorrupted when something else is there than was stored, or
  /// nothing: the watcher hears of it, too.
  virtual core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first,
                                                std::uint64_t count) = 0;

  /// Lets go of the song: durably, and its bytes. Its row in the catalogue stays. kNotFound when it is not
  /// here, or has other audio.
  virtual core::Task<core::Result<void>> remove(core::SongId id, core::Digest audio) = 0;

  /// The same, unless another version of the record has been stored meanwhile.
  virtual core::Task<core::Result<void>> expire(core::Song record) {
    co_return co_await remove(record.id, record.audio);
  }

  /// Stores a record whose files are already here: under another record, or after the loss of library.db.
  /// Only a file in a library folder needs the record's chunks. False if the files have to be fetched.
  virtual core::Task<bool> adopt(core::SongRecord /*record*/) { co_return false; }

  /// Reads a held song's file with the current tag reader. Only tags (not checked), stream, cover and lyrics
  /// are set.
  virtual core::Task<core::Result<ExaminedSong>> reread(core::SongId /*id*/, core::Deadline /*deadline*/) {
    co_return core::fail(core::Errc::kUnavailable, "this store has no tag reader");
  }
  /// Fails unless covers of all sizes can be made from the image.
  virtual core::Task<core::Result<void>> check_cover(std::vector<std::uint8_t> /*image*/,
                                                     core::Deadline /*deadline*/) {
    co_return core::Result<void>();
  }
  /// Fails, with the reason, while nothing may expire here. Never blocks.
  virtual core::Result<void> check_expiry() const { return {}; }
  /// How many displaced files an earlier release has left without a hold. They are kept on this disk, but not
  /// repaired or handed off.
  virtual core::Task<core::Result<std::uint64_t>> superseded() { co_return std::uint64_t{0}; }
  /// Turns those into alternates.
  virtual core::Task<core::Result<void>> hold_superseded() { co_return core::Result<void>(); }
  /// The cluster has no other member, so recovery need not wait for its rows. Never blocks.
  virtual void note_alone() {}
  /// Tells all nodes that a person wants these files of a library folder out of the attics too.
  virtual core::Task<core::Result<void>> purge(std::string /*folder*/, std::vector<core::Digest> /*files*/) {
    co_return core::Result<void>();
  }

  /// The files in library folders that stand for stored ones. Null if the store has no such thing.
  virtual FileReferences* references() { return nullptr; }

  /// Leaves out songs whose file is only referenced, missing or was found corrupt. kUnavailable while the
  /// disk is unreadable.
  virtual core::Task<core::Result<Inventory>> inventory() {
    co_return core::fail(core::Errc::kUnavailable, "this store cannot list its files");
  }
  /// Calls fail with kUnavailable while the state does not allow them. Never blocks.
  virtual core::DiskStatus disk() const { return {}; }

  /// Who wants to know what happens to the songs held; any of them may be empty. Called on any thread; must
  /// not block, nor call back.
  struct Watcher {
    std::function<void(const core::Song&)> stored;   ///< a record was added, or took another one's place
    std::function<void(core::SongId)> rotten;        ///< reading found that the disk lost bytes of the song
    std::function<void(const core::Song&)> removed;  ///< remove() has deleted this record
    std::function<void()> disk_changed = {};         ///< disk() has another state
    /// The song has a reference, and has just got it, or has gained or lost a stored file beside it.
    std::function<void(const core::Song&)> referenced = {};
    std::function<void()> references_changed = {};  ///< FileReferences::state() may differ for any song
  };
  /// One at a time; an empty one ends the watching, and is not called any more afterwards.
  virtual void watch(Watcher watcher) = 0;

  virtual std::uint64_t used_bytes() const = 0;  ///< audio and covers; grows while a start counts them
  virtual std::uint64_t capacity_bytes()
      const = 0;  ///< as configured, or what the disk can hold if that is less
};

using catalogue::wins_over;

}  // namespace kadenza::services::library
