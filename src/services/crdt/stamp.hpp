// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>

#include "core/clock.hpp"
#include "core/ids.hpp"

namespace kadenza::services::crdt {

/// Who writes: the first 8 bytes of its NodeId, big-endian.
using Writer = std::uint64_t;
Writer writer_of(const core::NodeId& id) noexcept;

/// When something was written, and by whom: no two writes of a key have the same. `time` is that of a hybrid
/// logical clock (Kulkarni et al. 2014), 48 bits of milliseconds since 1970 above a 16-bit counter. Ordered
/// by time, then by writer. Zero is before every write.
struct Stamp {
  std::uint64_t time = 0;
  Writer writer = 0;

  core::WallTime wall() const noexcept;
  friend auto operator<=>(const Stamp&, const Stamp&) = default;
};

/// The first hybrid time of the millisecond `wall`.
std::uint64_t hybrid_time(core::WallTime wall) noexcept;

/// The latest stamp accepted for data whose writes supersede stamps from wrong clocks: a century ahead, so
/// that a greater stamp always exists.
inline core::WallTime latest_accepted(core::WallTime now) noexcept {
  return now + std::chrono::days(36'500);
}

/// A stamp further ahead of a node's clock than this came from a wrong clock.
inline constexpr std::chrono::seconds kClockSkewMax{60};

/// Whether `stamp` is more than kClockSkewMax ahead of a clock that has been set.
bool is_ahead(Stamp stamp, core::WallTime now) noexcept;

/// The stamp rule of all replicated state. A write is stamped with the current time, but always after
/// `replaced`, the stamp of the value that it overwrites: so it beats what it saw, whatever the clocks say.
/// It also follows `newest`, the latest stamp of the whole object, unless that is_ahead(): one wrong clock
/// must not drag the other keys along. Stamps order writes; they are not dates.
Stamp next_stamp(core::WallTime now, Writer writer, Stamp newest, Stamp replaced = {}) noexcept;

}  // namespace kadenza::services::crdt
