// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>

#include "services/media/worker/container.hpp"
#include "services/media/worker/ffmpeg.hpp"

/// What of FFmpeg takes part in reading audio; no other demuxer or decoder is ever opened. FFmpeg looks for a
/// name through hundreds of them, spread over as many pages of memory, each of which costs a forked worker a
/// page fault: hence all are looked up at their first use, which is the parent's (warm_up_libraries()).
namespace kadenza::services::media {

std::span<const AVCodec* const> audio_decoders() noexcept;

/// The one for this codec, or null.
const AVCodec* find_audio_decoder(AVCodecID codec) noexcept;

/// Whether Kadenza supports the codec, but this build of FFmpeg leaves its decoder out.
bool is_decoder_missing(AVCodecID codec) noexcept;

const char* demuxer_name(Container container) noexcept;

/// Null if this build of FFmpeg leaves it out.
const AVInputFormat* demuxer_of(Container container) noexcept;

}  // namespace kadenza::services::media
