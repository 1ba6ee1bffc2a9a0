// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/radio/sound_space.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

namespace kadenza::services::radio {
namespace {

/// Components over a half are rare in a unit vector this long, and are clipped.
constexpr float kUnit = 254;
constexpr float kDeviationsMax = 4;
constexpr std::size_t kRadiusNeighbours = 10;
/// Anything nearer is the same recording.
constexpr float kSameSound = 0.01F;

using Features = std::array<float, core::kSoundBytes>;

Point unit_point(const Features& features) {
  const float scale =
      kUnit / std::sqrt(std::inner_product(features.begin(), features.end(), features.begin(), 1e-9F));
  Point point{};
  for (std::size_t i = 0; i < point.size(); ++i)
    point[i] = static_cast<std::int8_t>(std::lround(std::clamp(features[i] * scale, -127.0F, 127.0F)));
  return point;
}

/// Of the components from `kFrom` to `kTo`.
template <std::size_t kFrom, std::size_t kTo>
int squared_difference(const Point& a, const Point& b) {
  int sum = 0;
  for (auto i = kFrom; i < kTo; ++i) {
    const auto difference = static_cast<std::int16_t>(a[i] - b[i]);
    sum += difference * difference;
  }
  return sum;
}

}  // namespace

float distance(const Point& a, const Point& b) {
  // At -O2, GCC vectorises only loops without a remainder.
  constexpr auto kWhole = core::kSoundBytes / 16 * 16;
  return static_cast<float>(squared_difference<0, kWhole>(a, b) +
                            squared_difference<kWhole, core::kSoundBytes>(a, b)) /
         (2 * kUnit * kUnit);
}

Point interpolate(const Point& from, const Point& to, float share) {
  Features features{};
  for (std::size_t i = 0; i < features.size(); ++i)
    features[i] = std::lerp(static_cast<float>(from[i]), static_cast<float>(to[i]), share);
  return unit_point(features);
}

std::size_t medoid(std::span<const Point> points) {
  std::vector<float> sums(points.size());
  for (std::size_t i = 0; i < points.size(); ++i) {
    for (const auto& other : points) sums[i] += distance(points[i], other);
  }
  return static_cast<std::size_t>(std::ranges::min_element(sums) - sums.begin());
}

SoundSpace::SoundSpace(std::span<const core::SoundVector> sample) {
  const auto count = static_cast<float>(std::max<std::size_t>(sample.size(), 1));
  for (std::size_t i = 0; i < core::kSoundBytes; ++i) {
    for (const auto& vector : sample) means_[i] += static_cast<float>(vector[i]) / count;
    float variance = 1;  // a feature that hardly varies must not be amplified to noise
    for (const auto& vector : sample) {
      const float offset = static_cast<float>(vector[i]) - means_[i];
      variance += offset * offset / count;
    }
    deviations_[i] = std::sqrt(variance);
  }
  for (const auto& vector : sample) sample_.push_back(place(vector));
}

Point SoundSpace::place(const core::SoundVector& vector) const {
  Features features{};
  std::size_t i = 0;
  for (const auto size : core::kSoundGroups) {
    const float weight = 1 / std::sqrt(static_cast<float>(size));
    for (const auto end = i + size; i < end; ++i)
      features[i] =
          weight * std::clamp((static_cast<float>(vector[i]) - means_[i]) / std::max(deviations_[i], 1.0F),
                              -kDeviationsMax, kDeviationsMax);
  }
  return unit_point(features);
}

float SoundSpace::radius(const Point& point) const {
  std::array<float, kRadiusNeighbours> nearest{};
  nearest.fill(1);
  for (const auto& other : sample_) {
    const float apart = distance(point, other);
    if (apart < kSameSound || apart >= nearest.back()) continue;
    nearest.back() = apart;
    std::ranges::sort(nearest);
  }
  return std::accumulate(nearest.begin(), nearest.end(), 0.0F) / kRadiusNeighbours;
}

}  // namespace kadenza::services::radio
