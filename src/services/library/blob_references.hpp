// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <stop_token>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/catalogue/record_store.hpp"

namespace kadenza::services::library {

/// The only way out of the blob store. That no record names a blob is never a reason to delete it: the
/// caller must have released it. Thread-safe.
class BlobReferences {
 public:
  BlobReferences(blobs::BlobStore& store, const catalogue::RecordStore& records)
      : store_(store), records_(records) {}

  /// Keeps a blob from being removed between its commit and its record's. Movable, one owner.
  class Pin {
   public:
    Pin(BlobReferences& references, core::Digest digest);
    Pin(Pin&& other) noexcept;
    Pin& operator=(Pin&&) = delete;
    ~Pin();

   private:
    BlobReferences* references_;
    core::Digest digest_;
  };

  /// Deletes a blob that the caller has just released, by taking out its record or abandoning its upload,
  /// unless a record names it, it is pinned, or it was an orphan before. Logs a failure, after which
  /// recovery adopts or quarantines the file.
  void remove_if_unused(const core::Digest& digest, blobs::Removal reason);

  /// Deletes a blob that records still name, because a library folder has the same bytes. kConflict while it
  /// is pinned or a record names it as its cover.
  core::Result<void> remove_duplicate(const core::Digest& digest);

  /// A record of `song` has been committed.
  void note_recorded(const core::Song& song);

  /// Whether the blob is stored, unpinned and named by no record.
  core::Result<bool> is_orphan(const core::Digest& digest);
  /// Whether a transfer has created this audio file and is about to commit its record.
  bool is_arriving(const core::Digest& audio);
  /// Walks the whole store, or until `stop` is requested.
  core::Result<std::vector<core::Digest>> orphans(const std::stop_token& stop = {});
  /// False if it is no orphan any more.
  core::Result<bool> quarantine(const core::Digest& digest, std::string_view extension);

 private:
  core::Result<bool> is_orphan_locked(const core::Digest& digest) const;

  blobs::BlobStore& store_;
  const catalogue::RecordStore& records_;
  std::mutex mutex_;  // guards the two below, and the step from "unused" to "removed"
  std::map<core::Digest, int> pins_;
  std::set<core::Digest> inherited_;  ///< orphans that an upload of the same bytes must not take with it
};

}  // namespace kadenza::services::library
