// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "core/error.hpp"
#include "core/song.hpp"

namespace kadenza::services::formats {

/// The largest stored file. Keeps its record, with a hash for each chunk, within one message.
inline constexpr std::uint64_t kSongBytesMax = std::uint64_t{4} << 30U;

/// Checks the limits of a row or record (docs/reference/formats/library.md). A node checks them both before
/// it stores a new record and when another node sends one. Fails with kTooLarge or kInvalidArgument. Pure.
core::Result<void> check_limits(const core::Song& song);

}  // namespace kadenza::services::formats
