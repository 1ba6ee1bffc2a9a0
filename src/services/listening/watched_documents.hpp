// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/background.hpp"
#include "listeners.pb.h"
#include "services/listening/session_document.hpp"
#include "services/notices/topics.hpp"

namespace kadenza::services::listening {

/// What polls need of a document.
struct Snapshot {
  std::uint64_t version = 0;     ///< a hash of the content
  bool complete = false;         ///< as in Store::Read
  bool unknown = false;          ///< of a session: no read has told which queue it has
  bool replicas_behind = false;  ///< of a session: a complete read lacked some of it
  std::optional<kadenza::listeners::v1::PlaylistSummary> playlist;
  SessionState session;
  Document document;  ///< only of a session
};

/// Caches the documents that polls watch, so that one read serves all of them and none waits for a slow
/// replica. A notice causes a new read. So does age, because notices can be lost. A change wakes the topic
/// with the document's name. On the strand of `background`; what it is given must outlive that work.
///
/// A cached session never goes back, or playback would. Replicas can: in a partition, old fallback copies may
/// be all that answers, and a write may be lost with its node. The cache is then written back to them.
class WatchedDocuments {
 public:
  using Shared = std::shared_ptr<const Snapshot>;

  WatchedDocuments(listeners::Store& store, notices::Topics& topics, const core::Clock& clock,
                   core::Background& background)
      : store_(store), topics_(topics), clock_(clock), background_(background) {}

  /// Keeps the document cached for the length of a poll. Null until the first read has ended.
  Shared watch(const std::string& name);
  /// Whether a read that began at `since` or later has ended. If not, starts one, whose end wakes the topic.
  bool is_read_since(const std::string& name, core::Instant since);
  /// Reads it now. While replicas are unreachable, the result is the last known state.
  core::Task<Shared> read(std::string name, core::Deadline deadline);
  /// Whether a session is not `unknown`. Reads it only if the cache cannot tell.
  core::Task<bool> knows(std::string name, core::Deadline deadline);
  /// Edits it as Store::edit_available() does, on top of the last known state.
  core::Task<core::Result<Shared>> edit(std::string name, listeners::Store::Change change,
                                        core::Receipt receipt, core::Deadline deadline);

  void invalidate(const std::string& name);
  /// Drops what is no longer watched, and reads again what is old. To be called every few seconds.
  void maintain();
  bool empty() const noexcept { return entries_.empty(); }

 private:
  struct Entry {
    Shared snapshot;
    core::Instant used{};
    core::Instant stale{};
    core::Instant read_began = core::Instant::min();  ///< the latest of the reads that have ended
    core::Instant awaited = core::Instant::min();     ///< the latest `since`
    bool refreshing = false;
    bool invalid = false;
  };

  Entry& use(const std::string& name);
  core::Task<void> refresh(std::string name);
  core::Task<Shared> fetch(std::string name, core::Deadline deadline);
  Shared store(const std::string& name, listeners::Store::Read read);

  listeners::Store& store_;
  notices::Topics& topics_;
  const core::Clock& clock_;
  core::Background& background_;
  std::map<std::string, Entry> entries_;
};

}  // namespace kadenza::services::listening
