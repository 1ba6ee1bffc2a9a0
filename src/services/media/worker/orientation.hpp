// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>

/// Reads the EXIF orientation of a picture, so that covers can be turned upright. Pure; the input is
/// untrusted.
namespace kadenza::services::media {

/// Where a pixel of the upright picture lies in the stored one: swap x and y, then mirror.
struct Orientation {
  bool transposed = false;
  bool mirrored_x = false;
  bool mirrored_y = false;

  bool is_upright() const { return !transposed && !mirrored_x && !mirrored_y; }
};

/// From the EXIF block of a JPEG, PNG or WebP picture; upright if there is none or it is malformed.
Orientation exif_orientation(std::span<const std::uint8_t> picture);

}  // namespace kadenza::services::media
