// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/listening_sessions.hpp"
#include "listening.pb.h"
#include "services/listeners/store.hpp"

/// Reads the document of a listening session (docs/reference/formats/personal-data.md). Pure.
///
/// Any merge of concurrent commands must read as a usable session. Loading a queue therefore names a new
/// *list* in a field of its own. Entries and timelines of other lists are ignored, so that two loads never
/// interleave and a pause cannot undo a load; only Up next belongs to every list. In the same way, guests
/// belong to one opening and a volume to one choice of output. A command that was retried on two nodes leaves
/// entries with equal ids, of which the first counts.
///
/// A device releases a session without being asked, also when a partition hides that others use it. So a
/// release only hides the queue, and only while nobody has loaded another, chosen an output or opened the
/// session. The next command deletes what is hidden.
namespace kadenza::services::listening {

namespace stored = kadenza::listening::v1;
using listeners::Document;
using listeners::NextStamp;

/// So that a forgotten session does not let others in on what its host plays later.
inline constexpr std::chrono::hours kOpenAfterLastCommand{24};
/// So that guests are not left in a session whose host has gone.
inline constexpr std::chrono::minutes kOpenAfterLastSound{30};
/// How often a session that sounds is written to say so.
inline constexpr std::chrono::minutes kSoundRecordInterval{5};
inline constexpr std::chrono::seconds kAttachTimeout{8};
/// A timeline that starts further in the future reads as paused.
inline constexpr std::chrono::seconds kClockErrorMax{5};

struct SessionState {
  std::vector<core::SessionEntry> entries;
  std::multimap<core::EntryId, crdt::Stamp> items;  ///< where the document has each entry and its duplicates
  std::optional<std::vector<core::EntryId>> unshuffled;
  std::uint64_t queue_version = 0;
  stored::Timeline anchor;
  bool from_app = false;
  stored::Opening opening;
  std::optional<core::WallTime> sounded;  ///< none for an opening that an earlier release stored
  core::Participant host;                 ///< without account and user
  std::vector<core::Participant> guests;  ///< without user
  std::set<std::string> removed;          ///< accounts
  stored::Release release;
  bool queue_hidden = false;  ///< by `release`
  stored::Attach attach;
  stored::Commands commands;
  std::uint64_t revision = 0;

  /// `sounds`: a participant's device plays it at this moment.
  bool is_open(const core::Principal& owner, core::WallTime now, bool sounds) const;
  /// Whether an open session that sounds is due for record_sound().
  bool needs_sound_record(core::WallTime now) const;
  /// Null unless the account has joined.
  const core::Participant* guest(const std::string& account) const;
  /// The errors of ListeningSessions::session().
  core::Result<void> check_access(const core::Principal& who, const core::Principal& owner, bool open) const;
};

std::string session_document(const core::Principal& host);
/// Lists are spread over several fields, so that a command on a replaced queue seldom overwrites the new
/// queue's timeline. A field for each list would leave a tombstone at every load.
std::string timeline_field(std::uint64_t list);
SessionState read_session(const Document& document);
/// Restarts kOpenAfterLastSound. Call after writing the opening, which voids an earlier record.
void record_sound(Document& document, core::WallTime now, const NextStamp& next);
std::unexpected<core::Error> session_not_open();

/// Whether friends would miss an open session's queue: a guest follows it, or it plays for its host. Phones
/// that only add songs are offline while they are locked.
inline bool is_in_use(bool guest_online, bool host_online, bool runs) {
  return guest_online || (host_online && runs);
}

/// Finds the anchor's entry in the queue. If it is gone, the one that has taken its place plays from its
/// start.
core::Timeline resolve(const stored::Timeline& anchor, std::span<const core::SessionEntry> entries,
                       core::WallTime now);
/// The same playback, described at `time`. The player computes this too.
core::Timeline advance(core::Timeline timeline, std::span<const core::SessionEntry> entries,
                       core::WallTime time);

}  // namespace kadenza::services::listening
