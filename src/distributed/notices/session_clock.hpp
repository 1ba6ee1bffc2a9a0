// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>

#include "core/clock.hpp"
#include "core/ids.hpp"

namespace kadenza::distributed::notices {

/// The time of listening sessions: the median of the members' clocks, as far as it is known. One owner; the
/// clock must outlive it.
///
/// A median of the nodes that answer would jump when one of them fails, and playback with it. So the members
/// that do not answer count as unknown values, which makes the median a range that failures can only widen.
/// The session clock runs on monotonic time and is moved only to stay in that range. Inside it, the nodes
/// agree by following the session clock that has been in use for longest, and inherit its age. Among clocks
/// of about the same age, that of the active node with the lowest id leads.
class SessionClock {
 public:
  using Milliseconds = std::chrono::milliseconds;
  /// How long a reading counts.
  static constexpr std::chrono::seconds kLifetime{50};

  /// A node's clocks at one moment.
  struct Reading {
    Milliseconds monotonic{0};
    core::WallTime wall{};
    core::WallTime session{};
    std::optional<Milliseconds> age;  ///< none: its session clock is not in use
    bool active = false;              ///< it has clients, and so reads all members
  };

  SessionClock(const core::NodeId& self, const core::Clock& clock);

  core::WallTime now() const { return core::WallTime(monotonic() + offset_); }
  Reading read(bool active) const;

  /// Records the reply that has just arrived, to a request sent at `asked`. Returns true if it is the first
  /// of this member, whose round trip probably includes a handshake.
  bool observe(const core::NodeId& member, const Reading& reading, core::Instant asked);
  /// Applies the readings. `members` includes this node. Returns true if the clock has moved audibly.
  bool update(std::size_t members, bool active);
  /// Detects that this machine has slept or had its clock set. The session clock then makes the same step,
  /// forgets its readings and yields to any other that is in use.
  bool restart_after_step();

 private:
  struct Sample {
    Reading reading;
    Milliseconds taken{0};  ///< this node's monotonic time of the reading
    Milliseconds error{0};  ///< of `taken`, at most
    bool first = false;     ///< probably biased by a handshake
  };

  Milliseconds monotonic() const { return std::chrono::floor<Milliseconds>(clock_.now().time_since_epoch()); }
  Milliseconds wall_offset() const { return clock_.wall_now().time_since_epoch() - monotonic(); }
  void follow_oldest(bool active);
  void clamp_to_median(std::size_t members);

  const core::NodeId self_;
  const core::Clock& clock_;
  // Offsets are from this node's monotonic time.
  Milliseconds offset_;
  Milliseconds last_wall_offset_;
  std::optional<Milliseconds> in_use_since_;
  Milliseconds last_used_{0};
  std::map<core::NodeId, Sample> samples_;
};

}  // namespace kadenza::distributed::notices
