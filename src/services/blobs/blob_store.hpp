// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/error.hpp"
#include "core/health.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "core/unique_fd.hpp"
#include "services/blobs/disk.hpp"
#include "services/blobs/disk_file.hpp"
#include "services/blobs/removal.hpp"

namespace kadenza::services::blobs {

/// What is known of a stored blob.
struct BlobInfo {
  core::Digest digest;  ///< SHA-256 of all its bytes: its name
  std::uint64_t size = 0;
  std::vector<core::Digest> chunks;  ///< SHA-256 of every core::kChunkBytes, in order; none for no bytes
};

class AudioFolder;
class StagingFile;
class StoreState;

/// A blob that is being received, in a file of the store's staging folder. Destroying it before commit()
/// leaves nothing behind. One owner, one call at a time, any thread; it must not outlive its store.
/// After an error the staging file is gone already, its space is free again, and every further call gives
/// the same error.
class Staging {
 public:
  Staging(Staging&&) noexcept;
  Staging& operator=(Staging&&) noexcept;
  ~Staging();

  /// Writes and hashes. Blocks for as long as the disk does. kNoSpace when the disk or the store's capacity
  /// is full.
  core::Result<void> append(std::span<const std::uint8_t> bytes);

  /// The same of whole chunks whose digests the caller has just computed; only the blob's last chunk may be
  /// shorter. All of a blob is appended either so or by append().
  core::Result<void> append_hashed(std::span<const std::uint8_t> bytes, std::span<const core::Digest> chunks);

  std::uint64_t size() const noexcept { return size_; }
  /// Whether it only has borrowed space (BlobStore::stage).
  bool has_overflowed() const noexcept;

  /// A descriptor of its own, for reading only, of what was appended so far.
  core::Result<DiskFile> reader();

  /// All is appended: lets the disk begin with a large file while its content is being checked, so that
  /// commit() finds little left to wait for. Never blocks.
  void write_back();

  /// All that commit() will give, without making anything durable. Ends the appending.
  core::Result<BlobInfo> describe();

  /// Makes the blob durable and visible under its digest: fsync of the file, rename, fsync of the folder.
  /// A blob that is there already is verified; it stays when it is whole and is replaced when it is not.
  /// The object is spent afterwards, whatever the result, except that a new blob which has overflowed is
  /// refused with kNoSpace and stays readable.
  core::Result<BlobInfo> commit();

 private:
  friend class BlobStore;
  Staging(std::shared_ptr<Disk> disk, std::shared_ptr<StagingFile> file) noexcept;
  template <class Work>
  auto on_disk(Disk::Access access, Work work);

  std::shared_ptr<Disk> disk_;
  std::shared_ptr<StagingFile> file_;  ///< null once the disk has failed: an abandoned call may still use it
  core::Error disk_failure_;
  std::uint64_t size_ = 0;
};

/// Content-addressed files in one folder: songs and covers. Durable when commit() or put() returns; a kill
/// or power cut at any moment leaves no half file visible. Blocking calls for a pool of threads;
/// thread-safe. Only one store, of one process, may use a folder at a time. Calls fail with kUnavailable
/// while the disk does not allow them (Disk).
class BlobStore {
 public:
  static constexpr std::uint64_t kUnlimited = UINT64_MAX;

  struct Options {
    std::filesystem::path folder;               ///< created when missing
    std::uint64_t capacity_bytes = kUnlimited;  ///< of blobs stored and being received
    std::filesystem::path data = {};  ///< the data folder, for which blobs leave a reserve; empty: none
    bool has_attic = false;           ///< an attic::Keeper decides about the files that remove() moves there
  };

  /// Whether `folder` is a link or a mount point, and so can fail while its parent works.
  static bool is_separate(const std::filesystem::path& folder);

  /// Takes the folder's lock and clears what a crash left in its staging folder. kConflict when another
  /// store has the folder open.
  static core::Result<BlobStore> open(Options options);

  BlobStore(BlobStore&&) noexcept;
  BlobStore& operator=(BlobStore&&) = delete;
  ~BlobStore();

  /// Begins a blob. `expected_size` is set aside at once, so that uploads that run together do not find the
  /// disk full half-way: kNoSpace when it does not fit. If the store has a blob named `content`, the new one
  /// takes its place: it needs no capacity and may borrow half of the reserve, so a full store can be
  /// repaired. With `may_overflow`, a blob that does not fit gets the same allowance, but cannot be
  /// committed.
  core::Result<Staging> stage(std::optional<std::uint64_t> expected_size = std::nullopt,
                              std::optional<core::Digest> content = std::nullopt, bool may_overflow = false);

  /// Stores a small blob, such as a cover, in one call.
  core::Result<BlobInfo> put(std::span<const std::uint8_t> bytes);
  /// The same, but an intact blob is only read: an album's songs all bring its cover. `digest` is that of
  /// `bytes`.
  core::Result<void> put_unless_stored(const core::Digest& digest, std::span<const std::uint8_t> bytes);

  core::Result<bool> has(const core::Digest& digest) const;
  /// Also false if the disk cannot tell, so never a reason to delete.
  bool contains(const core::Digest& digest) const { return has(digest).value_or(false); }

  /// Call for a blob that something else has deleted or truncated, so that its space is free for a new copy.
  void recount(const core::Digest& digest);

  /// A descriptor for reading. kNotFound when there is no such blob.
  core::Result<DiskFile> open_blob(const core::Digest& digest) const;

  /// The whole of a blob, verified, for small ones: kTooLarge above `bytes_max`, kCorrupted when its bytes
  /// are not those of its digest.
  core::Result<std::vector<std::uint8_t>> read_all(const core::Digest& digest, std::uint64_t bytes_max) const;

  /// Deletes a blob or moves it to the attic, and logs that. kNotFound when there is none. Descriptors that
  /// are
  /// open stay readable.
  core::Result<void> remove(const core::Digest& digest, Removal reason);

  /// Moves a blob out of the store, to quarantine/DIGEST.`extension` in the store's folder.
  core::Result<void> quarantine(const core::Digest& digest, std::string_view extension);

  /// Calls `visit` with every blob that is there throughout the walk, in no order, until it says false. May
  /// take long; other calls go on meanwhile, from `visit` too.
  core::Result<void> for_each(const std::function<bool(const core::Digest&)>& visit) const;

  /// Bytes of all blobs stored, as far as they have been counted: that is done in the background after
  /// open(). stage() waits for it when a capacity is set.
  std::uint64_t used_bytes() const;
  std::uint64_t capacity_bytes() const noexcept;
  /// The capacity, or what the disk can hold if that is less. Below used_bytes() once half of the reserve is
  /// gone, so that the node hands songs off. Never blocks.
  std::uint64_t usable_bytes() const;

  /// As of the last probe. Never blocks.
  core::DiskStatus status() const;
  /// Whether the disk is full, but will have room once nobody reads the attic.
  bool is_full_only_for_readers() const;
  const std::shared_ptr<Disk>& disk() const noexcept { return disk_; }
  /// For the attic. Its I/O belongs in Disk::run(). kUnavailable while the disk is missing. Never blocks.
  core::Result<std::shared_ptr<StoreState>> open_state() const;

 private:
  BlobStore(std::shared_ptr<Disk> disk, std::shared_ptr<AudioFolder> folder) noexcept;
  template <class Work>
  auto on_disk(Disk::Access access, Work work) const;

  std::shared_ptr<Disk> disk_;
  std::shared_ptr<AudioFolder> folder_;
};

/// Reads up to out.size() bytes of an open file, fewer only at its end. kCorrupted when the disk cannot read
/// them any more.
core::Result<std::size_t> read_at(int file, std::uint64_t offset, std::span<std::uint8_t> out);

/// Reads chunk `index` (of core::kChunkBytes; the last one may be shorter) of an open blob into `out` and
/// checks it; gives its length. `out` holds at least core::kChunkBytes. kCorrupted when the bytes differ
/// from the digest or are missing.
core::Result<std::size_t> read_verified_chunk(int blob, std::uint64_t index, const core::Digest& expected,
                                              std::span<std::uint8_t> out);

/// The bytes of `range` of an open file, unverified. kInvalidArgument when the file ends before they do.
core::Result<std::vector<std::uint8_t>> read_range(int file, core::ByteRange range);

/// The same three through the file's disk.
core::Result<std::size_t> read_at(const DiskFile& file, std::uint64_t offset, std::span<std::uint8_t> out);
core::Result<std::size_t> read_verified_chunk(const DiskFile& blob, std::uint64_t index,
                                              const core::Digest& expected, std::span<std::uint8_t> out);
core::Result<std::vector<std::uint8_t>> read_range(const DiskFile& file, core::ByteRange range);

}  // namespace kadenza::services::blobs
