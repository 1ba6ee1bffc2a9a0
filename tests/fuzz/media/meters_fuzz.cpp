// SPDX-License-Identifier: AGPL-3.0-or-later
// The samples of a float file, which may have any finite value: the peak and the sound vector stay valid.
// The first two bytes choose the sample rate and the number of channels.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "core/check.hpp"
#include "services/media/worker/peak.hpp"
#include "services/media/worker/sound.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace media = kadenza::services::media;
  constexpr std::array kRates{4000, 16, 44'100, 96'000, 192'000};
  constexpr std::size_t kFrames = 13'000;  // enough for a vector at the first rate
  if (size < 2) return 0;
  const int rate = kRates[data[0] % kRates.size()];
  const unsigned channels = 1 + data[1] % 8U;
  const std::size_t frames = (size - 2) / sizeof(float) / channels;
  if (frames == 0) return 0;
  std::vector<float> samples(frames * channels);
  std::memcpy(samples.data(), data + 2, samples.size() * sizeof(float));
  std::ranges::replace_if(
      samples, [](float sample) { return !std::isfinite(sample); }, 0.0F);

  media::TruePeak peak(rate, channels);
  media::SoundMeter meter(rate, channels);
  for (std::size_t done = 0; done < kFrames; done += frames) {
    peak.add(samples);
    meter.add(samples);
  }
  KADENZA_CHECK(std::isfinite(peak.value()) && peak.value() >= media::sample_peak(samples));
  const auto vector = meter.finish();
  KADENZA_CHECK(vector.empty() || vector.size() == kadenza::core::kSoundBytes);
  return 0;
}
