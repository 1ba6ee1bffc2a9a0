// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>

#include "core/error.hpp"
#include "services/media/worker/file_source.hpp"

namespace kadenza::services::media {

enum class Container : std::uint8_t {
  kMpeg,
  kFlac,
  kOgg,
  kMp4,
  kWav,
  kAiff,
  kMp2,
  kAdts,
  kWavPack,
  kApe,
  kAsf,
  kMusepack7,
  kMusepack8,
  kDsf,
  kWebM,
  kMatroska
};

/// What a file is by its first bytes, whatever its name: kUnsupportedMedia when it is none of these. MPEG
/// audio must show consecutive frames, since random bytes contain plenty of single frame headers.
core::Result<Container> recognise(FileSource& source);

}  // namespace kadenza::services::media
