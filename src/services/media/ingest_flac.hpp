// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/song.hpp"

/// Builds the header of a track that is cut from a CUE image. It does no I/O.
namespace kadenza::services::media {

/// What precedes the frames of a FLAC file (RFC 9639, section 8), with the tags that a CUE sheet can give.
std::vector<std::uint8_t> flac_header(std::span<const std::uint8_t> stream_info, const core::Tags& tags);

}  // namespace kadenza::services::media
