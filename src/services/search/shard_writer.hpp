// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "core/error.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/search/index_store.hpp"
#include "services/search/shard_index.hpp"
#include "services/search/song_order.hpp"

namespace kadenza::services::search {

/// Brings an index up to date with the catalogue and with its assigned shards. open() and update() have one
/// caller at a time; the rest is thread-safe.
///
/// A shard is *stored* while the index may have documents of it, and *held* while it has all of them. Both
/// sets are committed with the documents. Resharding walks the songs once by position, in batches. A shard
/// stops being held before its first document is deleted, and is held only after its last one is committed,
/// so a crash or a new assignment in between merely starts the walk again.
class ShardWriter {
 public:
  struct Contents {
    std::shared_ptr<const SongOrder> order;
    ShardSet held;
  };

  /// `store` and `catalogue` must outlive it.
  ShardWriter(IndexStore& store, const catalogue::Catalogue& catalogue, std::size_t batch_songs)
      : store_(store), catalogue_(catalogue), batch_songs_(batch_songs) {}

  /// Keeps the index on disk if it fits the catalogue. All shards are assigned if they fit `budget`,
  /// otherwise the stored ones.
  core::Result<void> open(std::uint64_t budget);
  /// Commits one batch. False when nothing was left to do.
  core::Result<bool> update();

  /// Sets the shards to index. False if the assignment is unchanged.
  bool assign(ShardSet shards);
  /// The next update() starts an empty index.
  void note_damage() { damaged_ = true; }

  Contents contents() const;
  ShardStatus status() const;
  /// Whether the held shards have caught up with the catalogue, but for the last batch.
  bool is_current() const { return current_ && !damaged_; }

 private:
  struct Resharding {
    ShardSet adding, dropping;
    catalogue::Position done = 0;  ///< up to and including this one
  };
  struct Batch;

  core::Result<void> reset();
  void begin_resharding();
  void add_changes(const catalogue::Changes& changes, Batch& batch) const;
  /// The position up to which the batch goes; none: to the end.
  core::Result<std::optional<catalogue::Position>> add_resharding(Batch& batch) const;
  void finish_resharding(const IndexStore::Shards& shards);

  IndexStore& store_;
  const catalogue::Catalogue& catalogue_;
  const std::size_t batch_songs_;
  std::optional<Resharding> resharding_;
  std::uint64_t peak_documents_ = 0;  // since the index was last compact
  std::atomic<bool> current_{false};
  std::atomic<bool> damaged_{false};

  mutable std::mutex mutex_;  // guards all below; update() needs no lock to read what only it writes
  Contents contents_;
  ShardSet stored_;
  ShardSet assigned_;
};

}  // namespace kadenza::services::search
