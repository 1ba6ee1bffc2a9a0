// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "services/listening/session_document.hpp"

namespace kadenza::services::listening {

/// Makes one change to a session's queue or timeline. It checks no permissions. Pure; what it is given must
/// outlive it.
///
/// The timeline is a register, so writing it can undo a concurrent pause or skip. An edit of the queue
/// therefore writes it only if the stored anchor would no longer lead to the same song and position.
class QueueEditor {
 public:
  using Entries = std::vector<core::SessionEntry>;
  using Command = core::SessionCommand;

  /// `state` is read from `document`.
  QueueEditor(const SessionState& state, core::WallTime now, Document& document, const NextStamp& next);

  bool runs() const { return !current_.paused && current_id() != 0; }
  /// The entries after the current one.
  std::span<const core::SessionEntry> upcoming() const;

  /// Stores the queue and timeline of `state`, which deletes what reading has ignored. A change may follow.
  void write_as_read();

  void load(const Command& command, Entries entries, bool keep_up_next);
  /// The current song plays on if it is among them. Otherwise the queue waits at its start.
  void set(Entries entries);
  /// In an `open` session, people take turns in Up next, and an empty queue begins to play even if it was
  /// paused. kTooLarge if there is no room.
  core::Result<void> add(Entries added, Command::Place place, bool open);
  void remove(const std::vector<core::EntryId>& ids);
  /// Removes the user's entries that are yet to play. The current one plays on.
  void remove_added_by(std::string_view user);
  core::Result<void> move(core::EntryId id, core::EntryId before);
  void shuffle(std::uint64_t seed);
  /// An entry that the command does not name, such as a concurrent addition, stays behind its predecessor.
  void arrange(const Command& command);

  void set_paused(const Command& command, bool paused);
  void seek(const Command& command);
  core::Result<void> skip(const Command& command);
  void set_repeat(core::Repeat repeat);

 private:
  core::EntryId current_id() const;
  core::WallTime time_of(const Command& command) const;
  std::size_t end_of_up_next() const;
  /// Stores the queue. The current entry plays on, or else the one at `successor` starts.
  void rearrange(const Entries& entries, std::size_t successor);
  void write_entries(const Entries& entries);
  stored::Timeline anchor_of(const core::Timeline& timeline, const Entries& entries) const;
  void write_timeline(const stored::Timeline& anchor);

  const SessionState& state_;
  const core::WallTime now_;
  Document& document_;
  const NextStamp& next_;
  std::uint64_t list_;
  core::Timeline current_;
};

std::unexpected<core::Error> queue_full();

}  // namespace kadenza::services::listening
