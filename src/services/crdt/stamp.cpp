// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/crdt/stamp.hpp"

#include <algorithm>

#include "core/plausible_time.hpp"

namespace kadenza::services::crdt {
namespace {

constexpr unsigned kCounterBits = 16;

}  // namespace

Writer writer_of(const core::NodeId& id) noexcept {
  Writer writer = 0;
  for (std::size_t i = 0; i < sizeof writer; ++i) writer = writer << 8 | id.bytes[i];
  return writer;
}

std::uint64_t hybrid_time(core::WallTime wall) noexcept {
  const auto milliseconds = std::max<std::int64_t>(wall.time_since_epoch().count(), 0);
  return static_cast<std::uint64_t>(milliseconds) << kCounterBits;
}

core::WallTime Stamp::wall() const noexcept {
  return core::WallTime(std::chrono::milliseconds(time >> kCounterBits));
}

bool is_ahead(Stamp stamp, core::WallTime now) noexcept {
  return core::is_plausible(now) && stamp.wall() > now + kClockSkewMax;
}

Stamp next_stamp(core::WallTime now, Writer writer, Stamp newest, Stamp replaced) noexcept {
  const Stamp after = is_ahead(newest, now) ? replaced : std::max(newest, replaced);
  // A counter that overflows runs into the next millisecond, which keeps the order.
  return {std::max(hybrid_time(now), after.time + 1), writer};
}

}  // namespace kadenza::services::crdt
