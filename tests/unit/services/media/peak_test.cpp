// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/peak.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <random>
#include <span>
#include <vector>

#include <ebur128.h>
#include <gtest/gtest.h>

#include "core/song.hpp"
#include "services/media/worker/waveform.hpp"

namespace kadenza::services::media {
namespace {

double peak_of_libebur128(std::span<const float> samples, int rate, unsigned channels) {
  auto* meter = ebur128_init(channels, rate, EBUR128_MODE_TRUE_PEAK);
  ebur128_add_frames_float(meter, samples.data(), samples.size() / channels);
  double largest = 0;
  for (unsigned channel = 0; channel < channels; ++channel) {
    double peak = 0;
    ebur128_true_peak(meter, channel, &peak);
    largest = std::max(largest, peak);
  }
  ebur128_destroy(&meter);
  return largest;
}

TEST(TruePeak, EqualsLibebur128ForAnyRateChannelsAndPacketSize) {
  for (unsigned seed = 0; seed < 120; ++seed) {
    std::mt19937 random(seed);
    const int rate = std::vector{8'000, 44'100, 88'200, 96'000, 176'400, 192'000}[seed % 6];
    const unsigned channels = 1 + random() % 6;
    TruePeak peak(rate, channels);
    std::vector<float> all;
    for (int packet = 0; packet < 8; ++packet) {
      // Noise of any level, which the loudest packets clip.
      std::normal_distribution<float> noise(0, std::pow(0.7F, static_cast<float>(random() % 16)));
      std::vector<float> samples(channels * (random() % (packet % 2 == 0 ? 700 : 12)));
      for (auto& sample : samples) sample = std::clamp(noise(random), -1.0F, 1.0F);
      peak.add(samples);
      all.insert(all.end(), samples.begin(), samples.end());
    }
    EXPECT_NEAR(peak.value() / peak_of_libebur128(all, rate, channels), 1, 1e-5) << "seed " << seed;
  }
}

TEST(TruePeak, IsFoundBetweenSamplesThatAreQuieterThanAnEarlierOne) {
  // At every position in a block, and across its end.
  for (std::size_t start = 200; start < 600; ++start) {
    std::vector<float> samples(701);
    samples[0] = 0.9F;
    // A full-scale sine at a quarter of the sample rate, whose crests lie between the samples.
    for (std::size_t i = 0; i < 14; ++i)
      samples[start + i] = (i % 4 < 2 ? 1.0F : -1.0F) / std::numbers::sqrt2_v<float>;
    TruePeak peak(48'000, 1);
    peak.add(samples);
    ASSERT_NEAR(peak.value(), 1, 0.02) << start;
  }
}

TEST(TruePeak, StaysFinite) {
  TruePeak peak(48'000, 1);
  peak.add(std::vector(50, 3.3e38F));
  EXPECT_TRUE(std::isfinite(peak.value()));
  EXPECT_GE(peak.value(), 3.3e38F);
}

TEST(Waveform, ShowsTheLoudestChannelWhateverThePacketSize) {
  constexpr std::size_t kFramesPerPoint = 1024;  // enough that bins are merged
  std::vector<float> samples(2 * kFramesPerPoint * core::kWaveformPoints);
  std::vector<std::uint8_t> expected;
  for (std::size_t point = 0; point < core::kWaveformPoints; ++point) {
    expected.push_back(static_cast<std::uint8_t>(point * 7));
    samples[2 * kFramesPerPoint * point + point * 37 % (2 * kFramesPerPoint)] =
        static_cast<float>(expected.back()) / -255;
  }
  for (const std::size_t frames : {5, 1152, 100'000}) {
    Waveform waveform;
    for (std::size_t at = 0; at < samples.size(); at += 2 * frames)
      waveform.add(std::span(samples).subspan(at, std::min(2 * frames, samples.size() - at)), 2);
    EXPECT_EQ(waveform.points(), expected) << frames;
  }
}

}  // namespace
}  // namespace kadenza::services::media
