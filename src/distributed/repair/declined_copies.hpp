// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/comparison.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/referenced_copies.hpp"
#include "distributed/repair/row_cursor.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::repair {

/// Decides which copies of other nodes this one does not fetch, although it is their replica: the versions
/// that a retag has replaced in its own library folders (docs/design/decisions/holds.md), and the files that
/// a restore will write to one or that DeletedCopies declines.
///
/// They would make the Merkle trees differ everywhere for 30 days. So a comparison with a node counts the
/// declined copies of that node as present here. Nothing else does, and no lease is granted for them.
/// Thread-safe, but refresh() and filter() are called by one coroutine.
class DeclinedCopies {
 public:
  /// Whether the file of this RowVersion::version is not wanted for now. `folder` is that of an active hold,
  /// and empty for any other record. Called on any thread.
  using IsDeferred = std::function<bool(std::uint64_t file, const std::string& folder)>;

  /// All of it outlives the object. Without `rows`, nothing is declined.
  struct Parts {
    services::library::RowStore* rows;
    const placement::Directory& directory;
    const HeldCopies& held;
    const ReferencedCopies& referenced;
    const core::Clock& clock;
    unsigned partition_bits;
    core::Duration grace;
    IsDeferred is_deferred;
  };

  enum class Reason : std::uint8_t {
    kOldTags,
    kDeferred,
    kUndecided,  ///< the file has just left a folder here, and its scan may be about to release it
    kOutdated,   ///< a folder here has the song's current file, or the old tags have expired
  };
  using Reasons = std::map<core::SongId, Reason>;
  using Deferred = std::map<core::SongId, std::string>;

  explicit DeclinedCopies(Parts parts) : parts_(std::move(parts)) {}

  /// Call it when a record goes with its file in a library folder.
  void note_gone(const core::Song& record);
  /// Call it when a record is stored.
  void forget(const core::Song& row);

  /// Those of `copies` that this node declines. None if it cannot read its catalogue.
  core::Task<Reasons> among(std::vector<HeldCopy> copies);
  /// Those of `copies` that are deferred, each with its `folder` as in IsDeferred.
  core::Task<Deferred> deferred_among(std::span<const HeldCopy> copies);
  /// Takes the declined copies out of a comparison's result.
  core::Task<void> filter(core::NodeId other, Differences& found);
  /// Forgets the copies whose rows have changed. True if some file is still undecided.
  core::Task<bool> refresh();

  /// What a comparison with `other` adds to the held copies; may be null. Lives as long as this object.
  const HeldCopies* of(const core::NodeId& other) const;
  /// Those with held or declined copies, in ascending order.
  std::vector<placement::Partition> partitions() const;

 private:
  core::Task<bool> is_from_own_folder(core::Song hold);
  core::Task<Reasons> reasons_of(std::vector<HeldCopy> copies, const Deferred& deferred);

  const Parts parts_;
  RowCursor changes_;  ///< refresh()'s alone

  mutable std::mutex mutex_;  // guards all below
  std::map<core::NodeId, HeldCopies> by_node_;
  std::map<core::SongId, core::Instant> undecided_until_;
  std::map<std::string, std::vector<RowVersion>> deferred_;  ///< among `by_node_`, by folder
};

}  // namespace kadenza::distributed::repair
