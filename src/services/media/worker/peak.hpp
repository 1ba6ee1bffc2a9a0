// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace kadenza::services::media {

/// The largest magnitude among finite samples; 0 if there are none.
float sample_peak(std::span<const float> samples);

/// The true peak of ITU-R BS.1770: the largest magnitude of any channel, also between the samples. One owner.
///
/// It gives libebur128's result, so that the peaks of all releases are comparable: a sinc filter with a Hann
/// window oversamples four times below 96 kHz, and twice below 192 kHz. That library's own filter takes
/// longer than the rest of an analysis. This one computes four samples at once, and skips passages that are
/// too quiet to raise the peak.
class TruePeak {
 public:
  TruePeak(int sample_rate, std::size_t channels);

  /// Whole frames of interleaved, finite samples.
  void add(std::span<const float> samples);

  /// 1 is full scale.
  float value() const { return peak_; }

 private:
  std::size_t channels_;
  /// The filter's weights for each position between two samples.
  std::vector<std::vector<float>> phases_;
  /// No interpolated value exceeds the samples around it by more than this factor.
  float max_gain_ = 0;
  /// Between calls, the last frames, which the filter needs again.
  std::vector<float> buffer_;
  float peak_ = 0;
};

}  // namespace kadenza::services::media
