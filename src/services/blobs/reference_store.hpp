// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/reference_log.hpp"

namespace kadenza::services::blobs {

/// Changes with every write to a file, even one that keeps its size and restores its modification time.
struct FileVersion {
  std::uint64_t device = 0, inode = 0, size = 0;
  std::int64_t changed_ns = 0;

  static core::Result<FileVersion> of(const DiskFile& file);
  friend bool operator==(const FileVersion&, const FileVersion&) = default;
};

/// Blobs whose bytes are files in library folders, with any number of paths each. They are kept apart from
/// the BlobStore, so nothing that counts, quarantines or deletes blobs can reach them, and files are only
/// ever opened for reading. Each folder has a Disk, so a hung mount releases its callers. Paths stay on
/// disk; a reference takes about 80 bytes of memory. Thread-safe; calls block unless they say otherwise.
class ReferenceStore {
 public:
  static constexpr std::size_t kRecheckedMax = 100;

  struct OpenFile {
    DiskFile file;
    FileVersion version;
  };

  /// Reads one blob, from whichever of its files has the right bytes. One owner; the store outlives it.
  class Reader {
   public:
    Reader(ReferenceStore& store, const core::Digest& digest) : store_(store), digest_(digest) {}

    /// A file of the right size, unverified. kNotFound without a reference; otherwise kUnavailable.
    core::Result<OpenFile> open();
    /// As read_verified_chunk(), but fails as open() does: a changed file is not corruption.
    core::Result<std::size_t> read_chunk(std::uint64_t index, const core::Digest& expected,
                                         std::span<std::uint8_t> out);

   private:
    ReferenceStore& store_;
    const core::Digest digest_;
    std::optional<OpenFile> current_;
    std::vector<std::uint64_t> tried_;  ///< offsets in the log; the last is that of `current_`
  };

  /// Touches no library folder. `tick` is that of the folders' disks.
  static core::Result<std::unique_ptr<ReferenceStore>> open(std::filesystem::path log,
                                                            core::Duration tick = std::chrono::seconds(1));
  ~ReferenceStore();

  /// kNotFound unless it is a regular file; kForbidden; kUnavailable while the folder is offline.
  core::Result<OpenFile> open_file(const FolderFile& file);

  /// Durable after flush(). Adding a reference again declares its file good.
  core::Result<void> add(const Reference& reference);
  /// kNotFound if `from` is not referenced.
  core::Result<void> move(const core::Digest& digest, const FolderFile& from, const FolderFile& to);
  core::Result<void> remove(const core::Digest& digest, const FolderFile& file);
  core::Result<void> flush();
  core::Result<std::vector<Reference>> references_in(const std::filesystem::path& folder) const;
  /// Gives files that were found changed or gone another chance if they have changed again. A mass retag
  /// leaves thousands, so each call takes the next kRecheckedMax.
  void recheck();
  /// Reads chunks [first, first + count) of each of the record's files from its disk. Those that differ, are
  /// gone or have a read error go to take_failed_files(). Fails if a file cannot be checked, as in an offline
  /// folder.
  core::Result<void> verify(const core::SongRecord& record, std::uint64_t first, std::uint64_t count);

  // These never block.
  ReferenceState state(const core::Digest& digest) const;
  bool contains(const core::Digest& digest) const;
  bool empty() const;
  void set_offline(const std::filesystem::path& folder, bool offline);
  /// The folder's paths that a read has found changed or gone since the last call.
  std::set<std::string> take_failed_files(const std::filesystem::path& folder);
  /// `listener` is called when a folder or a file fails or returns. Pass an empty function to unsubscribe.
  void watch(std::function<void()> listener);

 private:
  struct Folder {
    std::shared_ptr<Disk> disk;  ///< null until it is used, and after its last reference has gone
    std::size_t references = 0;
    bool offline = false;  ///< as set_offline() said
  };
  struct Entry {
    std::uint64_t offset = 0;
    Folder* folder = nullptr;
  };
  struct Found {
    std::uint64_t offset = 0;
    Reference reference;
  };

  ReferenceStore(std::filesystem::path log, core::Duration tick) : log_(std::move(log)), tick_(tick) {}
  void insert(std::uint64_t offset, const Reference& reference);
  Folder& started_folder(const std::filesystem::path& path);
  /// Returns the log offsets of a blob's references. Files that were found changed come last.
  std::vector<std::uint64_t> offsets_of(const core::Digest& digest) const;
  core::Result<std::optional<Found>> find(const core::Digest& digest, const FolderFile& file) const;
  core::Result<OpenFile> open_entry(std::uint64_t offset);
  void note_failed(std::uint64_t offset, const FileVersion& version);
  void request_scan(std::uint64_t offset);
  void notify();

  ReferenceLog log_;
  const core::Duration tick_;
  std::mutex log_mutex_;       // held while references are added or removed; taken first
  std::mutex listener_mutex_;  // guards the listener, also while it is called
  std::function<void()> listener_;

  mutable std::mutex mutex_;  // guards all below; never held during I/O
  std::map<std::filesystem::path, Folder> folders_;
  std::unordered_multimap<core::Digest, Entry> entries_;
  std::map<std::uint64_t, FileVersion> failed_;  ///< by offset: the version that had the wrong bytes, if any
  std::map<std::filesystem::path, std::set<std::string>> newly_failed_;
  std::uint64_t rechecked_ = 0;  ///< the last offset that recheck() took
};

}  // namespace kadenza::services::blobs
