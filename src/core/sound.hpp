// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/song.hpp"

/// What a recording sounds like (docs/design/decisions/radio.md).
namespace kadenza::core {

inline constexpr std::size_t kSoundBytes = 120;
/// How many numbers each feature group has, in the order of the vector.
inline constexpr std::array<std::size_t, 8> kSoundGroups{12, 12, 12, 14, 32, 12, 12, 14};
/// Vectors of different versions cannot be compared.
inline constexpr std::uint32_t kSoundVersion = 1;

/// kSoundBytes values, or empty for audio that is silent or too short.
using SoundVector = std::vector<std::uint8_t>;
using SoundKey = std::uint64_t;

template <class Tag>
std::uint64_t prefix_of(const Id<Tag>& id) {
  std::uint64_t prefix = 0;
  for (std::size_t i = 0; i < sizeof(prefix); ++i) prefix = prefix << 8U | id.bytes[i];
  return prefix;
}

/// A retag leaves it unchanged.
inline SoundKey sound_key(const Song& song) {
  return prefix_of(song.stream.value_or(song.audio));
}

/// All that one decode yields.
struct Analysis : DerivedFacts {
  SoundVector sound;
};

}  // namespace kadenza::core
