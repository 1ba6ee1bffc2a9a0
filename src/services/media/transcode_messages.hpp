// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

/// A transcode is a conversation on the job's reply socket, so the song may be on another node and the worker
/// runs only as fast as the node reads. The worker's messages are framed like replies and start with a
/// TranscodeMessage; any other is a failure.
namespace kadenza::services::media {

struct TranscodeJob {
  std::uint32_t encoding = 0;  ///< an index of core::kEncodings
  std::uint32_t kbit = 0;
  std::uint64_t offset_ms = 0;
  std::uint64_t duration_ms = 0;  ///< of the whole song
};

enum class TranscodeMessage : std::uint8_t {
  kInput = 0xF0,   ///< then a block number (4 bytes, native); the node answers with the block's bytes
  kOutput = 0xF1,  ///< then encoded audio
  kEnd = 0xF2,
};

/// The last block of a file may be shorter.
inline constexpr std::uint32_t kTranscodeBlockBytes = 128U << 10U;

}  // namespace kadenza::services::media
