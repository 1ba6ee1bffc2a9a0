// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/codecs.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace kadenza::services::media {
namespace {

struct NamedDecoder {
  AVCodecID codec;
  const char* name;
};

/// The common ones first: warm_up_libraries() stops at MP2.
constexpr std::array kDecoders{
    NamedDecoder{AV_CODEC_ID_MP3, "mp3float"},
    NamedDecoder{AV_CODEC_ID_FLAC, "flac"},
    NamedDecoder{AV_CODEC_ID_VORBIS, "vorbis"},
    NamedDecoder{AV_CODEC_ID_OPUS, "opus"},
    NamedDecoder{AV_CODEC_ID_AAC, "aac"},
    NamedDecoder{AV_CODEC_ID_ALAC, "alac"},
    NamedDecoder{AV_CODEC_ID_PCM_U8, "pcm_u8"},
    NamedDecoder{AV_CODEC_ID_PCM_S8, "pcm_s8"},
    NamedDecoder{AV_CODEC_ID_PCM_S16LE, "pcm_s16le"},
    NamedDecoder{AV_CODEC_ID_PCM_S16BE, "pcm_s16be"},
    NamedDecoder{AV_CODEC_ID_PCM_S24LE, "pcm_s24le"},
    NamedDecoder{AV_CODEC_ID_PCM_S24BE, "pcm_s24be"},
    NamedDecoder{AV_CODEC_ID_PCM_S32LE, "pcm_s32le"},
    NamedDecoder{AV_CODEC_ID_PCM_S32BE, "pcm_s32be"},
    NamedDecoder{AV_CODEC_ID_PCM_F32LE, "pcm_f32le"},
    NamedDecoder{AV_CODEC_ID_PCM_F32BE, "pcm_f32be"},
    NamedDecoder{AV_CODEC_ID_PCM_F64LE, "pcm_f64le"},
    NamedDecoder{AV_CODEC_ID_PCM_F64BE, "pcm_f64be"},
    NamedDecoder{AV_CODEC_ID_MP2, "mp2"},
    NamedDecoder{AV_CODEC_ID_WAVPACK, "wavpack"},
    NamedDecoder{AV_CODEC_ID_APE, "ape"},
    NamedDecoder{AV_CODEC_ID_WMAV1, "wmav1"},
    NamedDecoder{AV_CODEC_ID_WMAV2, "wmav2"},
    NamedDecoder{AV_CODEC_ID_WMAPRO, "wmapro"},
    NamedDecoder{AV_CODEC_ID_WMALOSSLESS, "wmalossless"},
    NamedDecoder{AV_CODEC_ID_MUSEPACK7, "mpc7"},
    NamedDecoder{AV_CODEC_ID_MUSEPACK8, "mpc8"},
    NamedDecoder{AV_CODEC_ID_DSD_LSBF_PLANAR, "dsd_lsbf_planar"},
    NamedDecoder{AV_CODEC_ID_DSD_MSBF_PLANAR, "dsd_msbf_planar"},
    NamedDecoder{AV_CODEC_ID_AC3, "ac3"},
    NamedDecoder{AV_CODEC_ID_EAC3, "eac3"},
    NamedDecoder{AV_CODEC_ID_PCM_ALAW, "pcm_alaw"},
    NamedDecoder{AV_CODEC_ID_PCM_MULAW, "pcm_mulaw"},
    NamedDecoder{AV_CODEC_ID_ADPCM_MS, "adpcm_ms"},
    NamedDecoder{AV_CODEC_ID_ADPCM_IMA_WAV, "adpcm_ima_wav"},
};

/// In the order of Container.
constexpr std::array kDemuxers{"mp3", "flac", "ogg", "mov", "wav",  "aiff", "mp3",      "aac",
                               "wv",  "ape",  "asf", "mpc", "mpc8", "dsf",  "matroska", "matroska"};

}  // namespace

std::span<const AVCodec* const> audio_decoders() noexcept {
  static const auto decoders = [] {
    std::vector<const AVCodec*> present;
    for (const auto& wanted : kDecoders) {
      if (const auto* decoder = avcodec_find_decoder_by_name(wanted.name)) present.push_back(decoder);
    }
    return present;
  }();
  return decoders;
}

bool is_decoder_missing(AVCodecID codec) noexcept {
  return find_audio_decoder(codec) == nullptr &&
         std::ranges::find(kDecoders, codec, &NamedDecoder::codec) != kDecoders.end();
}

const AVCodec* find_audio_decoder(AVCodecID codec) noexcept {
  const auto decoders = audio_decoders();
  const auto found = std::ranges::find(decoders, codec, &AVCodec::id);
  return found == decoders.end() ? nullptr : *found;
}

const char* demuxer_name(Container container) noexcept {
  return kDemuxers[static_cast<std::size_t>(container)];
}

const AVInputFormat* demuxer_of(Container container) noexcept {
  static const auto demuxers = [] {
    std::array<const AVInputFormat*, kDemuxers.size()> found{};
    std::ranges::transform(kDemuxers, found.begin(), av_find_input_format);
    return found;
  }();
  return demuxers[static_cast<std::size_t>(container)];
}

}  // namespace kadenza::services::media
