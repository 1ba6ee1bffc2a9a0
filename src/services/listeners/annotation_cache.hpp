// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/listeners.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "services/listeners/annotation_parts.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// Keeps recent users' annotations in memory. A user's small head document has one field per part, stamped
/// after each change to that part, so checking for changes is one read. Thread-safe.
class AnnotationCache {
 public:
  using Snapshot = std::shared_ptr<const CountedAnnotations>;
  /// By the name of the part.
  using Changes = std::map<std::string, Store::Change>;

  /// All outlive it.
  AnnotationCache(Store& store, core::MusicLibrary& library, const core::Clock& clock)
      : store_(store), library_(library), clock_(clock) {}

  /// Checks for changes at most once a second, and less often while that fails.
  core::Task<Snapshot> recent(core::Principal who, core::Deadline deadline);
  core::Task<core::Result<Snapshot>> current(core::Principal who, bool complete, core::Deadline deadline);
  /// Each part changes atomically; after a failure some may have changed.
  core::Task<core::Result<void>> edit(core::Principal who, Changes changes, core::Deadline deadline);

 private:
  struct Loaded {
    std::shared_ptr<const Part> part;
    crdt::Stamp newest;                  ///< of its document
    std::optional<crdt::Stamp> version;  ///< its stamp in the head before it was read with a quorum
    core::Instant at;
  };
  struct User {
    std::mutex mutex;  // guards all below
    std::map<std::string, Loaded> parts;
    std::shared_ptr<const Part> play_totals;  ///< null: to be computed
    Snapshot snapshot;                        ///< likewise
    bool known = false;                       ///< all parts were read at some time
    core::Instant fresh_until = core::Instant::min();
    bool extended = false;  ///< `fresh_until` was extended while one caller checks
  };
  static constexpr std::size_t kUsers = 64;

  std::shared_ptr<User> user_of(const core::Principal& who);
  /// False: read below quorum.
  core::Task<core::Result<bool>> refresh(core::Principal who, User& user, core::Deadline deadline);
  core::Task<core::Result<void>> install(User& user, std::string name, Store::Read read,
                                         std::optional<crdt::Stamp> version, core::Instant began,
                                         core::Deadline deadline);
  static Snapshot snapshot_of(User& user);

  Store& store_;
  core::MusicLibrary& library_;
  const core::Clock& clock_;
  std::mutex creation_mutex_;
  core::LruCache<std::string, std::shared_ptr<User>> users_{kUsers};
};

}  // namespace kadenza::services::listeners
