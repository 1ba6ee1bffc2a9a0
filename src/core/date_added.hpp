// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/clock.hpp"
#include "core/song.hpp"

/// When a song joined the collection, which an import may date before Kadenza stored it. The date is an
/// amendment whose stamp grows as the date gets earlier, so that merging keeps the earliest. Pure functions.
namespace kadenza::core {

inline constexpr std::string_view kAddedField = "added";  ///< the date in ms; its stamp is not a time

/// Never later than `song.first_stored`.
WallTime date_added(const Song& song);
/// Whether `date` is plausible and earlier than the song's.
bool is_earlier_date_added(const Song& song, WallTime date);
/// Returns the song with `date` as its date added, or unchanged if is_earlier_date_added() is false.
Song with_date_added(const Song& song, WallTime date);
/// Whether two rows are equal but for their dates added.
bool differ_only_in_date_added(const Song& a, const Song& b);

}  // namespace kadenza::core
