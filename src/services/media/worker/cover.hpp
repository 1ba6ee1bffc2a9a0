// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <span>
#include <string>

#include <taglib/aifffile.h>
#include <taglib/apefile.h>
#include <taglib/asffile.h>
#include <taglib/flacfile.h>
#include <taglib/mp4file.h>
#include <taglib/mpcfile.h>
#include <taglib/mpegfile.h>
#include <taglib/opusfile.h>
#include <taglib/vorbisfile.h>
#include <taglib/wavfile.h>
#include <taglib/wavpackfile.h>

#include "core/music_library.hpp"
#include "services/media/worker/ffmpeg.hpp"

namespace kadenza::services::media {

/// The content type of a JPEG, PNG, GIF, BMP or WebP by its first bytes; null for anything else.
const char* image_content_type(std::span<const std::uint8_t> bytes) noexcept;

inline constexpr std::uint64_t kCoverPixelsMax = 80'000'000;

/// `bytes` as they are, or scaled down if they exceed kPictureBytesMax. kUnsupportedMedia if they are no
/// picture, kTooLarge above kCoverPixelsMax.
core::Result<core::Image> fit_cover(std::span<const std::uint8_t> bytes);

struct EmbeddedCover {
  std::optional<core::Image> image;
  core::Message warning;  ///< why a picture was left out
};

/// The front cover among the pictures of a file, or else the first one. Pictures that are no images do not
/// count.
EmbeddedCover read_cover(TagLib::MPEG::File& file);
EmbeddedCover read_cover(TagLib::FLAC::File& file);
EmbeddedCover read_cover(TagLib::Ogg::Vorbis::File& file);
EmbeddedCover read_cover(TagLib::Ogg::Opus::File& file);
EmbeddedCover read_cover(TagLib::MP4::File& file);
EmbeddedCover read_cover(TagLib::RIFF::WAV::File& file);
EmbeddedCover read_cover(TagLib::RIFF::AIFF::File& file);
EmbeddedCover read_cover(TagLib::APE::File& file);
EmbeddedCover read_cover(TagLib::WavPack::File& file);
EmbeddedCover read_cover(TagLib::MPC::File& file);
EmbeddedCover read_cover(TagLib::ASF::File& file);
EmbeddedCover read_cover(const AVFormatContext& file);

}  // namespace kadenza::services::media
