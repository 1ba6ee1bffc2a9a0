// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/listeners/stars_and_plays.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "services/listeners/annotation_parts.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// Keeps recent users' annotations in memory. A user's small head document has one field per part, stamped
/// after each change to that part, so checking for changes is one read.
///
/// The head alone can mislead: of concurrent stamps only the later survives, and handoff may deliver the head
/// before its part. So a part is also read again when a writer's new write may hide behind its stamp, and
/// every few seconds for a while after it has changed. Thread-safe.
class AnnotationCache {
 public:
  using Snapshot = std::shared_ptr<const CountedAnnotations>;
  /// Maps a part's name to the change to apply to it.
  using Changes = std::map<std::string, Store::Change>;

  struct Current {
    Snapshot snapshot;
    bool complete = true;  ///< false: the last known state, which is not empty
  };

  /// The arguments must outlive the cache.
  AnnotationCache(Store& store, core::MusicLibrary& library, const core::Clock& clock)
      : store_(store), library_(library), clock_(clock) {}

  /// Checks for changes at most once a second, and less often while that fails.
  core::Task<Snapshot> recent(core::Principal who, core::Deadline deadline);
  core::Task<core::Result<Current>> current(core::Principal who, bool complete, core::Deadline deadline);
  /// Each part changes atomically; after a failure some may have changed. A change that returns kConflict
  /// declines: its part is not written, and that is no failure.
  core::Task<core::Result<void>> edit(core::Principal who, Changes changes, core::Deadline deadline);

 private:
  struct Loaded {
    std::shared_ptr<const Part> part;
    std::shared_ptr<const std::string> state;  ///< its encoded document
    bool complete = false, partial = true;     ///< as in Store::Read
    std::optional<crdt::Stamp> version;        ///< its stamp in the head before it was read
    core::Instant at;
    core::Instant credited;             ///< when its songs' albums and artists were last known to be current
    std::uint64_t library_version = 0;  ///< at that time; 0: unknown
    core::Instant unsettled_until = core::Instant::min();
  };
  struct Stale {
    std::string name;
    crdt::Stamp version;
  };
  struct User {
    std::mutex mutex;              // guards all below
    std::optional<Document> head;  ///< as last read, unless that was partial
    std::map<std::string, Loaded> parts;
    std::string active;                       ///< the tally part that changed last
    std::shared_ptr<const Part> play_totals;  ///< of the others; null: to be computed
    Snapshot snapshot;                        ///< likewise
    bool known = false;                       ///< all parts were read at some time
    core::Instant fresh_until = core::Instant::min();
    bool extended = false;  ///< `fresh_until` was extended while one caller checks
  };
  static constexpr std::size_t kUsers = 64;

  std::shared_ptr<User> user_of(const core::Principal& who);
  /// False: acknowledged changes may be missing. Reads parts again that were read over `age_max` ago.
  core::Task<core::Result<bool>> refresh(core::Principal who, User& user, core::Duration age_max,
                                         core::Deadline deadline);
  /// Takes a new head, and returns the parts that must be read.
  static std::vector<Stale> take_head(User& user, Store::Read& head, core::Duration age_max,
                                      core::Instant now);
  core::Task<core::Result<void>> install(User& user, std::string name, Store::Read read,
                                         std::optional<crdt::Stamp> version, core::Instant began,
                                         core::Deadline deadline);
  /// Brings `loaded.part` up to date with the document and, every few minutes, with the library.
  core::Task<core::Result<void>> decode(Loaded& loaded, std::string name, const Document& document,
                                        core::Deadline deadline);
  static std::optional<Document> remembered_part(User& user, const std::string& name);
  static Snapshot snapshot_of(User& user);

  Store& store_;
  core::MusicLibrary& library_;
  const core::Clock& clock_;
  std::mutex creation_mutex_;
  core::LruCache<std::string, std::shared_ptr<User>> users_{kUsers};
};

}  // namespace kadenza::services::listeners
