// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/sound.hpp"

/// Distances between sound vectors. Pure.
namespace kadenza::services::radio {

/// A standardised vector of unit length, in fixed point.
using Point = std::array<std::int8_t, core::kSoundBytes>;

/// The cosine distance: 0 for equal points, about 1 for unrelated ones.
float distance(const Point& a, const Point& b);
/// `share` of the way from `from` to `to`.
Point interpolate(const Point& from, const Point& to, float share);
/// The index of the point that is nearest to all others. `points` is not empty.
std::size_t medoid(std::span<const Point> points);

/// Gives each feature a mean of 0 and a deviation of 1 over a library, and each feature group the same
/// weight.
class SoundSpace {
 public:
  SoundSpace() = default;
  /// Vectors must not be empty, here and in place().
  explicit SoundSpace(std::span<const core::SoundVector> sample);

  Point place(const core::SoundVector& vector) const;
  /// The mean distance to the ten nearest of the sample. Dividing distances by it keeps songs in crowded
  /// regions from being everybody's neighbours.
  float radius(const Point& point) const;

 private:
  std::array<float, core::kSoundBytes> means_{}, deviations_{};
  std::vector<Point> sample_;
};

}  // namespace kadenza::services::radio
