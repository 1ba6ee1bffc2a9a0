// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/promises.hpp"
#include "distributed/repair/row_cursor.hpp"
#include "services/library/file_references.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::repair {

/// Decides which files in library folders count as this node's copies (docs/design/replication.md).
///
/// Several nodes may refer to one file on a shared mount, so only the reference of the row's source node
/// counts. It stays among the held copies while it is unavailable, until the grace period ends. A reference
/// that does not count is left out of them, so that repair sees the song as lacking here and stores it.
/// Thread-safe, but refresh() is called by one coroutine.
class ReferencedCopies {
 public:
  enum class Kind : std::uint8_t {
    kStored,       ///< a file of the store, or no song with a reference
    kCounted,      ///< a reference that can be leased
    kPending,      ///< not classified yet
    kUnavailable,  ///< it counts, but cannot be read
    kUncounted,
  };
  /// All of it outlives the object. Without `references` or `rows` every copy is kStored.
  struct Parts {
    services::library::FileReferences* references;
    services::library::RowStore* rows;
    placement::Directory& directory;
    HeldCopies& held;
    Promises& promises;
    const core::Clock& clock;
    core::Duration grace;
    cluster::LiveSettings settings;
  };
  explicit ReferencedCopies(Parts parts) : parts_(parts), started_(parts_.clock.now()) {}

  /// Call it before the song enters the held copies, and whenever its files change.
  void note(const core::Song& song);
  /// Call it before the song leaves the held copies. True if it had a reference.
  bool note_removed(const core::Song& song);

  /// Brings the held copies up to date. True if a copy that others may rely on has failed or gone.
  core::Task<bool> refresh();

  /// The readable references that do not count. Each may be the song's last copy all the same.
  std::vector<HeldCopy> uncounted() const;
  Kind kind(const core::SongId& id) const;
  /// Whether the song's row names a file that is readable in a folder here.
  bool is_current(const core::SongId& id) const;
  /// Whether this node has only a reference to the song's file, or has not classified it yet.
  bool is_reference(const core::SongId& id) const { return kind(id) != Kind::kStored; }

 private:
  struct Entry {
    core::Digest audio;
    std::uint64_t bytes = 0;
    std::optional<core::NodeId> source;
    std::optional<core::Instant> unavailable_since;
    Kind kind = Kind::kPending;
    bool resolved = false;  ///< `source` and `stored` are current
    bool stored = false;
    bool current = false;    ///< the row has this audio
    bool of_folder = false;  ///< a folder's hold, whose source is that folder's node and no other
  };

  core::Task<void> follow_rows();
  core::Task<void> resolve(std::vector<core::SongId> ids);
  /// Returns the songs whose source this node should become.
  std::vector<core::SongId> classify();
  Kind kind_now(Entry& entry, bool available, bool counts_all) const;
  core::Task<void> claim(std::vector<core::SongId> ids);

  const Parts parts_;
  const core::Instant started_;
  RowCursor changes_;  ///< refresh()'s alone

  mutable std::mutex mutex_;  // guards all below
  std::map<core::SongId, Entry> entries_;
  std::set<core::SongId> stale_;
  bool lost_ = false;  ///< for the next refresh() to report
};

}  // namespace kadenza::distributed::repair
