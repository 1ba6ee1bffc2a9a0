// SPDX-License-Identifier: AGPL-3.0-or-later
// Other nodes' sound vectors, of which only the size is checked: any values give distances that can be
// sorted.
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/check.hpp"
#include "services/radio/sound_space.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace radio = kadenza::services::radio;
  using kadenza::core::kSoundBytes;
  std::vector<kadenza::core::SoundVector> vectors;
  for (std::size_t at = 0; at + kSoundBytes <= size; at += kSoundBytes)
    vectors.emplace_back(data + at, data + at + kSoundBytes);
  if (vectors.empty()) return 0;
  // The first one arrives after the sample was taken.
  const auto sample = std::span(vectors).subspan(1);
  const radio::SoundSpace space(sample);
  std::vector<radio::Point> points;
  for (const auto& vector : vectors) {
    const auto point = points.emplace_back(space.place(vector));
    const float apart = radio::distance(point, points.front());
    KADENZA_CHECK(apart >= 0 && apart < 2.1F && apart == radio::distance(points.front(), point));
    KADENZA_CHECK(std::isfinite(apart / space.radius(radio::interpolate(point, points.front(), 0.5F))));
  }
  KADENZA_CHECK(radio::medoid(points) < points.size());
  return 0;
}
