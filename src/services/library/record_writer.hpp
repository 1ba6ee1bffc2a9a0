// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "services/blobs/reference_store.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/library/blob_references.hpp"
#include "services/library/record_sidecars.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::services::library {

/// Changes which records a node holds, keeping library.db and the sidecars in step. Thread-safe; calls block.
class RecordWriter {
 public:
  /// The referenced objects must outlive the writer.
  struct Parts {
    catalogue::Database& database;
    catalogue::RecordStore& records;
    catalogue::Catalogue& catalogue;
    const blobs::BlobStore& blobs;
    const blobs::ReferenceStore& referenced;
    BlobReferences& references;
    const RecordSidecars& sidecars;
    const core::Clock& clock;
    std::function<void(const core::Song&)> on_stored;  ///< after the commit; must not call back
  };
  explicit RecordWriter(Parts parts) : parts_(std::move(parts)) {}

  /// Commits record and catalogue row, then writes the sidecar. The blobs must be durable and pinned.
  core::Result<HeldSong> store(const core::SongRecord& record, OnConflict on_conflict);

  /// Deletes the record, its sidecar and the blobs that only it named. kNotFound if it has other audio, or
  /// differs from `version`, which is given for an expired record. Any other is a surplus copy.
  core::Result<void> remove(const core::SongId& id, const core::Digest& audio,
                            const core::Song* version = nullptr);

  /// Merges the sidecars of these songs into the database in one transaction, and rewrites the sidecars that
  /// then differ. Returns how many records were restored.
  core::Result<std::size_t> reconcile(std::span<const core::SongId> ids);

 private:
  /// Appends the records that it adds to `added`: the one given, and before it the audio that it replaces.
  core::Result<HeldSong> put(catalogue::Transaction& transaction, const core::SongRecord& record,
                             OnConflict on_conflict, std::vector<core::Song>& added);
  /// Takes out a record that loses its id to other audio, and keeps its file.
  core::Result<void> displace(catalogue::Transaction& transaction, const core::SongRecord& loser,
                              const core::Song& winner, std::vector<core::Song>& added);
  core::Result<void> restore(catalogue::Transaction& transaction, const core::SongRecord& record,
                             std::vector<core::Song>& added);
  core::Result<void> write_sidecar(const core::SongId& id);
  void announce(const core::Song& song);

  const Parts parts_;
  std::mutex sidecar_mutex_;  ///< also keeps reconcile() from seeing half of a removal
};

}  // namespace kadenza::services::library
