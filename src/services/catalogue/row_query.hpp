// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "core/song.hpp"

namespace kadenza::services::catalogue {

/// Selects rows, those of removed songs included, by something other than their id. A plain value, which
/// find_rows() runs against the catalogue.
struct RowQuery {
  enum class By : std::uint8_t {
    kAudio,          ///< `key` is the hash of the file
    kStream,         ///< the hash of its audio packets
    kAlias,          ///< core::alias_of() the current tags
    kAlbum,          ///< the current album id
    kRemoved,        ///< removed songs, the latest removal first; only those of `owner` unless that is empty
    kAttachment,     ///< the songs that use the attachment with this id
    kReplacedAudio,  ///< the holds of the song with this id
    kPreviousAudio,  ///< the songs that had this file before their last replacement
    kTrash,  ///< hidden rows, among them all that the trash lists; those that this node learnt of last first
    kAlternates,   ///< the active holds of all songs
    kFolderHolds,  ///< the holds of the library folder whose id has this SHA-256
  };

  template <class Tag>
  static RowQuery of(By by, const core::Id<Tag>& id, std::uint32_t limit = 64) {
    return {by, id.bytes, limit};
  }

  bool matches(const core::Song& row) const;

  By by = By::kAudio;
  std::array<std::uint8_t, 32> key{};
  std::uint32_t limit = 0;
  std::uint64_t offset = 0;  ///< for kRemoved, kTrash, kAlternates and kFolderHolds
  std::string owner;
};

}  // namespace kadenza::services::catalogue
