// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/date_added.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/amendments.hpp"

namespace kadenza::core {
namespace {

/// Earlier dates come from unset clocks, or stand for "unknown".
constexpr WallTime kEarliestAdded{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// The stamp of a date is this minus the date in milliseconds.
constexpr std::uint64_t kAddedStampBase = std::uint64_t{1} << 48U;

std::vector<Amendment> amendments_but_date(const Song& song) {
  std::vector<Amendment> others;
  for (const auto& amendment : amendments_of(song)) {
    if (amendment.field != kAddedField) others.push_back(amendment);
  }
  return others;
}

}  // namespace

WallTime date_added(const Song& song) {
  const auto* amendment = find_amendment(song, kAddedField);
  if (amendment == nullptr) return song.first_stored;
  std::int64_t milliseconds = 0;
  std::from_chars(amendment->value.data(), amendment->value.data() + amendment->value.size(), milliseconds);
  const WallTime date{std::chrono::milliseconds(milliseconds)};
  return date < kEarliestAdded ? song.first_stored : std::min(date, song.first_stored);
}

bool is_earlier_date_added(const Song& song, WallTime date) {
  return date >= kEarliestAdded && date < date_added(song);
}

Song with_date_added(const Song& song, WallTime date) {
  if (!is_earlier_date_added(song, date)) return song;
  const auto milliseconds = static_cast<std::uint64_t>(date.time_since_epoch().count());
  const auto& record = as_stored(song);
  const Amendment amendment{std::string(kAddedField), TrackPosition::of(record.tags),
                            kAddedStampBase - milliseconds, std::to_string(milliseconds), Origin::of(record)};
  return amended(song, std::span(&amendment, 1));
}

bool differ_only_in_date_added(const Song& a, const Song& b) {
  return as_stored(a) == as_stored(b) && amendments_but_date(a) == amendments_but_date(b);
}

}  // namespace kadenza::core
