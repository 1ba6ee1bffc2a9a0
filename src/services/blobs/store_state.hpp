// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <boost/asio/thread_pool.hpp>
#include <sys/stat.h>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/unique_fd.hpp"
#include "services/blobs/attic.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/pinned_space.hpp"
#include "services/blobs/pool.hpp"
#include "services/blobs/usage.hpp"

namespace kadenza::services::blobs {

/// The folder of a store and what is shared by its uploads:
///   lock            held with flock() while a store is open
///   probe           written and deleted to test the disk
///   staging/N       blobs being received
///   objects/ab/ab…  blobs, by the base32 of their digest; 1,024 folders by its first two characters
///   quarantine/     files set aside for the operator; not counted, never deleted
///   attic/          see Attic; counts as free space and gives way to every write, unless it is being read
/// Thread-safe. Files enter, leave and are counted under the lock of their folder, so that each is counted
/// exactly once while the first count runs.
class StoreState {
 public:
  static constexpr unsigned kFolders = 1024;

  static core::Result<std::unique_ptr<StoreState>> open(const BlobStore::Options& options);
  ~StoreState();

  struct NewFile {
    core::UniqueFd fd;
    std::string name;
  };
  core::Result<NewFile> create_staging_file();
  void discard_staging_file(const std::string& name) noexcept;
  core::Result<core::UniqueFd> open_staging_file(const std::string& name) const;

  /// Gives a finished, synced staging file its place and syncs the folder. Takes the staging file away when
  /// a whole blob is there already.
  core::Result<void> publish(const std::string& staging_name, const core::Digest& digest, std::uint64_t size);
  /// Makes the blob's name durable, which whoever put it there may not have done yet.
  core::Result<void> sync_folder_of(const core::Digest& digest) const;

  core::Result<bool> contains(const core::Digest& digest) const;
  core::Result<core::UniqueFd> open_blob(const core::Digest& digest) const;
  core::Result<void> remove(const core::Digest& digest, Removal reason);
  core::Result<void> quarantine(const core::Digest& digest, std::string_view extension);

  void recount(const core::Digest& digest);

  /// The blobs in one of the kFolders.
  core::Result<std::vector<core::Digest>> list(unsigned folder) const;

  struct Space {
    std::uint64_t available = 0;  ///< with what the attic could give up now
    std::uint64_t reserve = 0;    ///< of `available`, what blobs may not take
    bool read_only = false;
    std::uint64_t size = 0, unused = 0;  ///< of the disk

    std::uint64_t free() const { return available - std::min(available, reserve); }
  };
  core::Result<Space> space() const;
  /// kNoSpace when `bytes` more would cut into the reserve, or into its second half if they are `temporary`.
  core::Result<void> check_disk_space(std::uint64_t bytes, bool temporary) const;
  /// Evicts from the attic until it fits the capacity, and `bytes` more leave the reserve alone.
  void make_room(std::uint64_t bytes);
  /// Evicts those files until the disk has `unused` bytes. On a pool, none if the attic is too small for
  /// that.
  void free_up_to(std::uint64_t unused, std::string_view reason, const Attic::Filter& may_go = {});
  /// Counts what staging files have written. A size that is only announced evicts nothing.
  void add_staged(std::int64_t bytes) { staged_ += bytes; }
  Attic& attic() { return *attic_; }
  /// Leads to this folder even if its disk is unmounted. Only for this process.
  std::filesystem::path path() const;

  bool shares_data_disk() const noexcept { return shares_data_disk_; }

  /// Counts the files in a row that could not be written, which a probe of the disk may not notice.
  void note_write(const core::Result<void>& outcome);
  /// The cause, once that has happened several times. Never blocks.
  std::optional<core::Message> write_failure() const;

  /// Writes and deletes a small file. Returns errno, or 0.
  int try_write(bool sync) const;
  bool has_objects_in(const struct stat& folder) const;
  /// The path leads elsewhere now: frees the lock for a successor, and publishes nothing more.
  void retire();

  Usage& usage() noexcept { return usage_; }
  const Usage& usage() const noexcept { return usage_; }
  boost::asio::thread_pool& syncers() noexcept { return syncers_; }

 private:
  static constexpr unsigned kFolderLocks = 64;

  explicit StoreState(std::uint64_t capacity_bytes) : usage_(capacity_bytes) {}

  core::Result<void> open_folders(const std::filesystem::path& root);
  core::Result<void> clear_staging();
  bool may_keep(Removal reason) const;
  bool attic_can_make_room() const;
  void count_stored(const std::stop_token& stop);
  void count_folder(unsigned folder);
  std::mutex& folder_lock(unsigned folder) { return folder_locks_[folder % kFolderLocks]; }
  void add_stored(unsigned folder, std::int64_t bytes);
  core::Result<core::UniqueFd> open_folder(const std::string& name);
  core::Result<void> place(const std::string& staging_name, const core::Digest& digest, std::uint64_t size);

  core::UniqueFd root_, lock_, staging_, objects_;
  struct stat objects_status_ {};
  std::optional<Pool> pool_;
  std::unique_ptr<Attic> attic_;
  mutable std::mutex failure_mutex_;  // guards the two below
  unsigned failed_writes_ = 0;
  core::Message last_failure_;
  std::mutex eviction_mutex_;  ///< so that two writers do not both free the same amount
  std::atomic<std::int64_t> staged_ = 0;
  bool has_attic_ = false;
  bool has_reserve_ = false;
  bool shares_data_disk_ = false;
  std::atomic<bool> retired_ = false;
  std::array<std::mutex, kFolderLocks> folder_locks_;
  /// Each under its folder's lock. None until the folder is counted.
  std::array<std::optional<std::int64_t>, kFolders> folder_bytes_{};
  Usage usage_;
  /// Let the disk work on large uploads while their own threads go on.
  boost::asio::thread_pool syncers_{2};
  std::jthread counter_;
  PinnedSpace pinned_;
};

}  // namespace kadenza::services::blobs
