// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>

#include "core/error.hpp"
#include "services/media/transcode_messages.hpp"

namespace kadenza::services::media {

/// The worker's side of a transcode, up to but without kEnd. `send` frames one message; the song's blocks are
/// read from `socket`.
core::Result<void> transcode(const TranscodeJob& job, std::uint64_t file_bytes, int socket,
                             void (*send)(std::span<const std::uint8_t>));

}  // namespace kadenza::services::media
