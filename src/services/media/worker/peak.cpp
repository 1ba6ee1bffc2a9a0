// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/peak.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <numbers>

namespace kadenza::services::media {
namespace {

/// A register of SSE or NEON.
using Floats [[gnu::vector_size(16)]] = float;
constexpr std::size_t kLanes = sizeof(Floats) / sizeof(float);

/// The length of the filter, in oversampled frames.
constexpr int kFilterLength = 48;
/// Samples that are oversampled or skipped together.
constexpr std::size_t kPeakBlock = 256;
/// -200 dBFS. Quieter blocks are skipped, because arithmetic on subnormal numbers is slow.
constexpr float kInaudible = 1e-10F;

Floats load_floats(const float* from) {
  Floats values;
  std::memcpy(&values, from, sizeof values);
  return values;
}

Floats larger_magnitudes(Floats peaks, Floats values) {
  const Floats magnitudes = values > -values ? values : -values;
  return magnitudes > peaks ? magnitudes : peaks;
}

float largest_lane(Floats values) {
  return std::max({values[0], values[1], values[2], values[3]});
}

/// The largest magnitude that the filter gives at the positions where `samples` has all of its input.
float filtered_peak(std::span<const float> samples, std::span<const float> weights, std::size_t channels) {
  const auto count = samples.size() - (weights.size() - 1) * channels;
  Floats peaks{};
  std::size_t at = 0;
  for (; at + 2 * kLanes <= count; at += 2 * kLanes) {
    Floats first{}, second{};
    auto tap = at;
    for (const float weight : weights) {
      first += weight * load_floats(samples.data() + tap);
      second += weight * load_floats(samples.data() + tap + kLanes);
      tap += channels;
    }
    peaks = larger_magnitudes(larger_magnitudes(peaks, first), second);
  }
  float peak = largest_lane(peaks);
  for (; at < count; ++at) {
    float sum = 0;
    for (std::size_t i = 0; i < weights.size(); ++i) sum += weights[i] * samples[at + i * channels];
    peak = std::max(peak, std::abs(sum));
  }
  return peak;
}

}  // namespace

float sample_peak(std::span<const float> samples) {
  Floats peaks{};
  std::size_t at = 0;
  for (; at + kLanes <= samples.size(); at += kLanes)
    peaks = larger_magnitudes(peaks, load_floats(samples.data() + at));
  float peak = largest_lane(peaks);
  for (const float sample : samples.subspan(at)) peak = std::max(peak, std::abs(sample));
  return peak;
}

TruePeak::TruePeak(int sample_rate, std::size_t channels) : channels_(channels) {
  if (sample_rate >= 192'000) return;
  const int factor = sample_rate < 96'000 ? 4 : 2;
  for (int phase = 1; phase < factor; ++phase) {
    auto& weights = phases_.emplace_back();
    float gain = 0;
    for (int offset = phase - kFilterLength / 2; offset < kFilterLength / 2; offset += factor) {
      const double angle = std::numbers::pi * offset / factor;
      const double window = std::pow(std::cos(std::numbers::pi * offset / kFilterLength), 2);
      weights.push_back(static_cast<float>(window * std::sin(angle) / angle));
      gain += std::abs(weights.back());
    }
    max_gain_ = std::max(max_gain_, gain);
  }
  buffer_.resize((phases_.front().size() - 1) * channels_);
}

void TruePeak::add(std::span<const float> samples) {
  const auto overlap = buffer_.size();
  buffer_.insert(buffer_.end(), samples.begin(), samples.end());
  for (std::size_t at = 0; at < samples.size(); at += kPeakBlock) {
    const auto block = std::span(buffer_).subspan(at, overlap + std::min(kPeakBlock, samples.size() - at));
    const float loudest = sample_peak(block);
    peak_ = std::max(peak_, loudest);
    if (loudest < kInaudible || loudest * max_gain_ <= peak_) continue;
    for (const auto& weights : phases_) peak_ = std::max(peak_, filtered_peak(block, weights, channels_));
  }
  peak_ = std::min(peak_, std::numeric_limits<float>::max());  // a sum of huge samples may overflow
  buffer_.erase(buffer_.begin(), buffer_.end() - static_cast<std::ptrdiff_t>(overlap));
}

}  // namespace kadenza::services::media
