// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "core/ids.hpp"

namespace kadenza::services::media {

/// Identifies the audio that was really read from a file. Unlike Song::stream, it trusts no header's MD5.
struct PacketHash {
  core::Digest hash = {};         ///< 128 bits over the packets and their format; stored in file lists
  std::uint64_t bytes = 0;        ///< of the packets
  bool has_bad_checksum = false;  ///< in a FLAC frame. Only a full decode confirms the damage
};

}  // namespace kadenza::services::media
