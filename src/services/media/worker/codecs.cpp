// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/codecs.hpp"

#include <algorithm>
#include <array>

#include "core/check.hpp"

namespace kadenza::services::media {
namespace {

/// The common ones first: warm_up_libraries() stops at MP2.
constexpr std::array kDecoders{"mp3float",
                               "flac",
                               "vorbis",
                               "opus",
                               "aac",
                               "alac",
                               "pcm_u8",
                               "pcm_s8",
                               "pcm_s16le",
                               "pcm_s16be",
                               "pcm_s24le",
                               "pcm_s24be",
                               "pcm_s32le",
                               "pcm_s32be",
                               "pcm_f32le",
                               "pcm_f32be",
                               "pcm_f64le",
                               "pcm_f64be",
                               "mp2",
                               "wavpack",
                               "ape",
                               "wmav1",
                               "wmav2",
                               "wmapro",
                               "wmalossless",
                               "mpc7",
                               "mpc8",
                               "dsd_lsbf_planar",
                               "dsd_msbf_planar",
                               "pcm_alaw",
                               "pcm_mulaw",
                               "adpcm_ms",
                               "adpcm_ima_wav"};

/// In the order of Container.
constexpr std::array kDemuxers{"mp3", "flac", "ogg", "mov", "wav",  "aiff", "mp3",      "aac",
                               "wv",  "ape",  "asf", "mpc", "mpc8", "dsf",  "matroska", "matroska"};

template <class Found, std::size_t N>
std::array<const Found*, N> look_up(const std::array<const char*, N>& names,
                                    const Found* (*find)(const char*)) {
  std::array<const Found*, N> found{};
  std::ranges::transform(names, found.begin(), find);
  KADENZA_CHECK(std::ranges::find(found, nullptr) == found.end());
  return found;
}

}  // namespace

std::span<const AVCodec* const> audio_decoders() noexcept {
  static const auto decoders = look_up(kDecoders, avcodec_find_decoder_by_name);
  return decoders;
}

const AVCodec* find_audio_decoder(AVCodecID codec) noexcept {
  const auto decoders = audio_decoders();
  const auto found = std::ranges::find(decoders, codec, &AVCodec::id);
  return found == decoders.end() ? nullptr : *found;
}

const AVInputFormat* demuxer_of(Container container) noexcept {
  static const auto demuxers = look_up(kDemuxers, av_find_input_format);
  return demuxers[static_cast<std::size_t>(container)];
}

}  // namespace kadenza::services::media
