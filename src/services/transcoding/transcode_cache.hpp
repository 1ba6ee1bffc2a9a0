// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <unordered_map>

#include "core/ids.hpp"
#include "core/sha256.hpp"
#include "core/unique_fd.hpp"

namespace kadenza::services::transcoding {

/// Caches complete transcodes as files named KEY-DIGEST, evicted least recently used first. The files of
/// writers count against the capacity too. A disk error only means that something is not cached. Thread-safe
/// and blocking; owned through a shared_ptr, which its writers share.
class TranscodeCache : public std::enable_shared_from_this<TranscodeCache> {
 public:
  struct File {
    core::UniqueFd descriptor;
    std::uint64_t size = 0;
    core::Digest digest;
  };

  /// A file being written; discarded unless committed. Without a key it is unlinked, and never becomes an
  /// entry. One owner.
  class Writer {
   public:
    Writer(std::shared_ptr<TranscodeCache> cache, std::optional<core::Digest> key);
    Writer(const Writer&) = delete;
    Writer& operator=(const Writer&) = delete;
    ~Writer();

    /// False when the cache or the disk has no room; append no more then.
    bool append(std::span<const std::uint8_t> bytes);
    /// `digest` identifies the bytes; by default it is their hash. Returns whether the cache took the file.
    bool commit(std::optional<core::Digest> digest);
    /// For reading what has been appended, on any thread.
    int descriptor() const { return file_.get(); }

   private:
    std::shared_ptr<TranscodeCache> cache_;
    std::optional<core::Digest> key_;
    std::filesystem::path path_;
    core::UniqueFd file_;
    core::Sha256 hash_;
    std::uint64_t reserved_ = 0;
  };

  /// Takes over `folder`, and deletes what is unfinished or beyond `capacity` bytes.
  TranscodeCache(std::filesystem::path folder, std::uint64_t capacity);

  std::optional<File> open(const core::Digest& key);
  void erase(const core::Digest& key);

 private:
  struct Entry {
    core::Digest key, digest;
    std::uint64_t size = 0;
  };
  using Entries = std::list<Entry>;

  std::filesystem::path path_of(const Entry& entry) const;
  bool reserve(std::uint64_t bytes);
  void evict_locked(Entries::iterator entry);

  const std::filesystem::path folder_;
  const std::uint64_t capacity_;

  std::mutex mutex_;  ///< guards all below
  Entries entries_;   ///< least recently used first
  std::unordered_map<core::Digest, Entries::iterator> index_;
  std::uint64_t stored_ = 0, reserved_ = 0;
};

}  // namespace kadenza::services::transcoding
