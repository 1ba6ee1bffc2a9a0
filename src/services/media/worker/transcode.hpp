// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>

#include "core/error.hpp"
#include "services/media/transcode_messages.hpp"

namespace kadenza::services::media {

/// Runs the worker's side of a transcode (transcode_messages.hpp), and blocks until it is done. The caller
/// sends the final kEnd. `send` frames one message; the song's blocks are read from `socket`.
core::Result<void> transcode(const TranscodeJob& job, std::uint64_t file_bytes, int socket,
                             void (*send)(std::span<const std::uint8_t>));

}  // namespace kadenza::services::media
