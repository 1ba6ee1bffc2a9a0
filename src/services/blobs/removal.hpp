// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kadenza::services::blobs {

/// Why a file leaves the blob store (docs/design/decisions/holds.md).
enum class Removal : std::uint8_t {
  kGivenUp,    ///< a library folder's file has left the trash
  kOldTags,    ///< likewise, and a later version has its audio
  kExpired,    ///< any other file has left the trash
  kSurplus,    ///< other nodes have promised to keep it
  kDuplicate,  ///< a library folder of this node has the same bytes
  kAbandoned,  ///< the write that created it was refused or abandoned
};

/// For the log.
constexpr std::string_view name_of(Removal reason) {
  constexpr std::array kNames{"given_up", "old_tags", "expired", "surplus", "duplicate", "abandoned"};
  return kNames.at(static_cast<std::size_t>(reason));
}

}  // namespace kadenza::services::blobs
