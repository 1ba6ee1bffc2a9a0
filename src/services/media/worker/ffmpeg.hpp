// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

extern "C" {
#include <libavcodec/avcodec.h>
#include <libavformat/avformat.h>
#include <libavutil/tx.h>
#include <libswresample/swresample.h>
#include <libswscale/swscale.h>
}

#include "core/error.hpp"

/// Owners for FFmpeg's objects.
namespace kadenza::services::media {

struct FreeAv {
  void operator()(AVCodecContext* object) const noexcept { avcodec_free_context(&object); }
  void operator()(AVFormatContext* object) const noexcept { avformat_close_input(&object); }
  void operator()(AVPacket* object) const noexcept { av_packet_free(&object); }
  void operator()(AVFrame* object) const noexcept { av_frame_free(&object); }
  void operator()(SwrContext* object) const noexcept { swr_free(&object); }
  void operator()(SwsContext* object) const noexcept { sws_freeContext(object); }
  void operator()(AVIOContext* object) const noexcept {
    av_freep(&object->buffer);
    avio_context_free(&object);
  }
};
using CodecContext = std::unique_ptr<AVCodecContext, FreeAv>;
using FormatContext = std::unique_ptr<AVFormatContext, FreeAv>;
using Packet = std::unique_ptr<AVPacket, FreeAv>;
using Frame = std::unique_ptr<AVFrame, FreeAv>;
using Resampler = std::unique_ptr<SwrContext, FreeAv>;
using Scaler = std::unique_ptr<SwsContext, FreeAv>;
using IoContext = std::unique_ptr<AVIOContext, FreeAv>;

/// What a failing FFmpeg call means for the file: `broken`, or that the worker's memory did not suffice.
inline std::unexpected<core::Error> media_failure(int error, core::Message broken) {
  if (error == AVERROR(ENOMEM)) {
    return core::fail(core::Errc::kDamagedMedia,
                      core::message("parser_memory_exceeded",
                                    "parsing the file exceeds the memory limit; it is corrupt or malicious"));
  }
  return core::fail(core::Errc::kDamagedMedia, std::move(broken));
}

}  // namespace kadenza::services::media
