// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/song.hpp"

/// Attachments are files that are stored, repaired and handed off as hidden songs: covers, lyrics
/// (docs/design/decisions/consistency.md) and holds (core/holds.hpp). Pure functions.
namespace kadenza::core {

/// The id under which the cover or lyrics with this hash are stored.
SongId attachment_id(const Digest& content);

/// The ids of the covers and lyrics that the row uses, or would use after a restore or under another id.
std::set<SongId> attachments_of(const Song& row);

/// The file that a song had before a replacement.
struct PreviousAudio {
  Digest audio;
  std::uint64_t size = 0;
  std::uint64_t stamp = 0;  ///< of its record

  /// From the amendment kPreviousAudioField.
  static std::optional<PreviousAudio> of(const Song& row);
  /// The value of that amendment.
  std::string text() const;
};

}  // namespace kadenza::core
