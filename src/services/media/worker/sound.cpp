// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/sound.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <numbers>
#include <numeric>
#include <span>
#include <vector>

#include "services/media/worker/ffmpeg.hpp"

namespace kadenza::services::media {
namespace {

constexpr int kSoundRate = 22'050;
constexpr std::size_t kWindow = 1024, kHop = 512, kBins = kWindow / 2, kMels = 40, kCepstra = 13,
                      kPitches = 12;
constexpr std::size_t kBlockFrames = 256, kSoundFramesMin = 128, kChromaLag = 8;
/// After so many blocks, about six minutes, ever fewer are measured.
constexpr std::size_t kDenseBlocks = 64;
constexpr float kSilentPower = 1e-7F;  // -70 dBFS
constexpr float kTurn = 2 * std::numbers::pi_v<float>;
constexpr float kBinHz = float{kSoundRate} / kWindow;
// Edges of ranges: in mel bands, FFT bins, modulation bins and frames.
constexpr std::array<std::size_t, 5> kWideBands{0, 3, 12, 26, 40};
constexpr std::array<std::size_t, 8> kOctaves{1, 9, 19, 37, 74, 149, 297, 464};
constexpr std::array<std::size_t, 9> kModulations{2, 4, 6, 10, 16, 27, 45, 76, 128};
constexpr std::array<std::size_t, 4> kLags{5, 14, 40, 128};
constexpr std::size_t kChromaFirstBin = 5, kChromaLastBin = 190;

struct Moments {
  void add(double value) {
    count += 1;
    sum += value;
    squares += value * value;
    cubes += value * value * value;
  }
  double mean() const { return sum / std::max(count, 1.0); }
  double deviation() const {
    return std::sqrt(std::max(squares / std::max(count, 1.0) - mean() * mean(), 1e-12));
  }
  double skew() const {
    const double m = mean(), d = deviation();
    return (cubes / std::max(count, 1.0) - 3 * m * d * d - m * m * m) / (d * d * d);
  }

  double count = 0, sum = 0, squares = 0, cubes = 0;
};

/// The power spectrum of N values under a Hann window.
template <std::size_t N>
class PowerSpectrum {
 public:
  PowerSpectrum() {
    const float scale = 1;
    if (av_tx_init(&context_, &transform_, AV_TX_FLOAT_FFT, 0, N, &scale, 0) < 0) throw std::bad_alloc();
    for (std::size_t i = 0; i < N; ++i) window_[i] = (1 - std::cos(kTurn * static_cast<float>(i) / N)) / N;
  }
  ~PowerSpectrum() { av_tx_uninit(&context_); }
  PowerSpectrum(const PowerSpectrum&) = delete;
  PowerSpectrum& operator=(const PowerSpectrum&) = delete;

  std::array<float, N / 2> of(const float* values) {
    for (std::size_t i = 0; i < N; ++i) in_[i] = {values[i] * window_[i], 0};
    transform_(context_, out_.data(), in_.data(), sizeof(AVComplexFloat));
    std::array<float, N / 2> power{};
    for (std::size_t i = 0; i < N / 2; ++i) power[i] = out_[i].re * out_[i].re + out_[i].im * out_[i].im;
    return power;
  }

 private:
  alignas(64) std::array<AVComplexFloat, N> in_{}, out_{};
  std::array<float, N> window_{};
  AVTXContext* context_ = nullptr;
  av_tx_fn transform_ = nullptr;
};

float mean_between(std::span<const float> values, std::size_t from, std::size_t to) {
  return std::accumulate(values.data() + from, values.data() + to, 0.0F) / static_cast<float>(to - from);
}

/// Subtracts the mean, and pads with zeros to a block.
void centre_block(std::vector<float>& values) {
  const float mean = mean_between(values, 0, values.size());
  for (float& value : values) value -= mean;
  values.resize(kBlockFrames);
}

/// How the level of one wide band moves.
struct Rhythm {
  void end_block(PowerSpectrum<kBlockFrames>& spectrum) {
    centre_block(levels);
    centre_block(rises);
    const auto power = spectrum.of(levels.data());
    for (std::size_t i = 0; i < fluctuation.size(); ++i)
      fluctuation[i].add(std::sqrt(mean_between(power, kModulations[i], kModulations[i + 1])));
    for (std::size_t lag = 0; lag < correlation.size(); ++lag) {
      correlation[lag] +=
          std::inner_product(rises.data() + lag, rises.data() + kBlockFrames, rises.data(), 0.0F) /
          static_cast<float>(kBlockFrames - lag);
    }
    levels.clear();
    rises.clear();
  }
  double pulse(std::size_t range) const {
    return *std::max_element(correlation.data() + kLags[range], correlation.data() + kLags[range + 1]) /
           (correlation[0] + 1e-9F);
  }

  std::vector<float> levels, rises;  // of the current block
  std::array<Moments, kModulations.size() - 1> fluctuation{};
  std::array<float, kLags.back()> correlation{};
  Moments onsets;
};

using Chroma = std::array<float, kPitches>;
using BinPowers = std::array<float, kBins>;

}  // namespace

struct SoundMeter::State {
  State();
  void add_frame(const float* samples);
  void add_timbre(const BinPowers& power);
  void add_contrast(BinPowers magnitudes);
  void add_harmony(const BinPowers& magnitudes);
  /// A magnitude of the chroma's DFT, which is the same in every key.
  float interval(const Chroma& chroma, std::size_t k) const;

  PowerSpectrum<kWindow> spectrum;
  PowerSpectrum<kBlockFrames> modulation;
  std::array<float, kBins> mel_position{};  // band n peaks at n + 1
  std::array<std::size_t, kChromaLastBin> pitch{};
  std::array<std::array<float, kMels>, kCepstra> cosines{};
  Chroma pitch_cosines{}, pitch_sines{};

  Resampler resampler;
  unsigned channels = 1;
  std::vector<float> mono, pending;
  std::size_t audible = 0, frames = 0;

  std::array<float, kMels> last_mels{};
  std::array<float, kCepstra> last_cepstra{};
  std::array<Chroma, kChromaLag> last_chromas{};
  Chroma chroma_sum{};
  std::array<Moments, kCepstra> timbre{}, movement{};
  std::array<Moments, kOctaves.size() - 1> contrast{};
  std::array<Rhythm, kWideBands.size() - 1> rhythms{};
  std::array<Moments, kPitches / 2> intervals{};
  std::array<Moments, 2> chord_changes{};
};

SoundMeter::State::State() {
  const auto mel = [](float hz) { return std::log(1 + hz / 700); };
  for (std::size_t bin = 1; bin < kBins; ++bin) {
    const float hz = static_cast<float>(bin) * kBinHz;
    mel_position[bin] = std::clamp((mel(hz) - mel(30)) / (mel(10'000) - mel(30)), 0.0F, 1.0F) * (kMels + 1);
    if (bin < pitch.size())
      pitch[bin] = static_cast<std::size_t>(std::lround(kPitches * std::log2(hz / 13.75F))) % kPitches;
  }
  for (std::size_t k = 0; k < kCepstra; ++k) {
    for (std::size_t i = 0; i < kMels; ++i)
      cosines[k][i] =
          std::cos(kTurn * static_cast<float>(k * (2 * i + 1)) / (4 * kMels)) * std::sqrt(2.0F / kMels);
  }
  for (std::size_t i = 0; i < kPitches; ++i) {
    pitch_cosines[i] = std::cos(kTurn * static_cast<float>(i) / kPitches);
    pitch_sines[i] = std::sin(kTurn * static_cast<float>(i) / kPitches);
  }
}

void SoundMeter::State::add_frame(const float* samples) {
  if (std::inner_product(samples, samples + kWindow, samples, 0.0F) < kSilentPower * kWindow) return;
  if (const auto block = audible++ / kBlockFrames; block % (1 + block / kDenseBlocks) != 0) return;
  auto bins = spectrum.of(samples);
  add_timbre(bins);
  for (float& bin : bins) bin = std::sqrt(bin);
  if (frames % 4 == 0) add_contrast(bins);  // the costliest feature
  add_harmony(bins);
  if (++frames % kBlockFrames != 0) return;
  for (auto& rhythm : rhythms) rhythm.end_block(modulation);
}

void SoundMeter::State::add_timbre(const BinPowers& power) {
  std::array<float, kMels + 3> sums{};
  for (std::size_t bin = 0; bin < kBins; ++bin) {
    const auto below = static_cast<std::size_t>(mel_position[bin]);
    const float share = mel_position[bin] - static_cast<float>(below);
    sums[below] += power[bin] * (1 - share);
    sums[below + 1] += power[bin] * share;
  }
  // The floor hides what lossy codecs leave out.
  const float floor = mean_between(sums, 1, kMels + 1) * 1e-6F + 1e-20F;
  std::array<float, kMels> mels{}, rises{};
  for (std::size_t i = 0; i < kMels; ++i) {
    mels[i] = std::log(sums[i + 1] + floor);
    if (frames > 0) rises[i] = std::max(0.0F, mels[i] - last_mels[i]);
  }
  last_mels = mels;
  for (std::size_t k = 0; k < kCepstra; ++k) {
    const float value = std::inner_product(mels.begin(), mels.end(), cosines[k].begin(), 0.0F);
    timbre[k].add(value);
    if (frames > 0) movement[k].add(value - last_cepstra[k]);
    last_cepstra[k] = value;
  }
  for (std::size_t i = 0; i < rhythms.size(); ++i) {
    rhythms[i].levels.push_back(mean_between(mels, kWideBands[i], kWideBands[i + 1]));
    rhythms[i].rises.push_back(mean_between(rises, kWideBands[i], kWideBands[i + 1]));
    rhythms[i].onsets.add(rhythms[i].rises.back());
  }
}

void SoundMeter::State::add_contrast(BinPowers magnitudes) {
  const float floor = mean_between(magnitudes, 0, kBins) * 1e-3F + 1e-12F;
  float* const bins = magnitudes.data();
  for (std::size_t i = 0; i < contrast.size(); ++i) {
    const auto from = kOctaves[i], to = kOctaves[i + 1], fifth = (to - from + 2) / 5;
    std::nth_element(bins + from, bins + from + fifth, bins + to);
    std::nth_element(bins + from + fifth, bins + to - fifth, bins + to);
    contrast[i].add(std::log((mean_between(magnitudes, to - fifth, to) + floor) /
                             (mean_between(magnitudes, from, from + fifth) + floor)));
  }
}

float SoundMeter::State::interval(const Chroma& chroma, std::size_t k) const {
  float real = 0, imaginary = 0;
  for (std::size_t i = 0; i < kPitches; ++i) {
    real += chroma[i] * pitch_cosines[i * k % kPitches];
    imaginary += chroma[i] * pitch_sines[i * k % kPitches];
  }
  return std::sqrt(real * real + imaginary * imaginary);
}

void SoundMeter::State::add_harmony(const BinPowers& magnitudes) {
  Chroma chroma{};
  for (auto bin = kChromaFirstBin; bin < kChromaLastBin; ++bin) chroma[pitch[bin]] += magnitudes[bin];
  const float total = std::accumulate(chroma.begin(), chroma.end(), 1e-12F);
  for (std::size_t i = 0; i < kPitches; ++i) {
    chroma[i] /= total;
    chroma_sum[i] += chroma[i];
  }
  for (std::size_t k = 0; k < intervals.size(); ++k) intervals[k].add(interval(chroma, k + 1));
  const auto change = [&](std::size_t lag) {
    float sum = 0;
    for (std::size_t i = 0; i < kPitches; ++i)
      sum += std::abs(chroma[i] - last_chromas[(frames - lag) % kChromaLag][i]);
    return sum;
  };
  if (frames >= kChromaLag) {
    chord_changes[0].add(change(1));
    chord_changes[1].add(change(kChromaLag));
  }
  last_chromas[frames % kChromaLag] = chroma;
}

SoundMeter::SoundMeter(int rate, unsigned channels) : state_(std::make_unique<State>()) {
  constexpr int kLowestRate = 4000;
  AVChannelLayout mono{};
  av_channel_layout_default(&mono, 1);
  SwrContext* raw = nullptr;
  const int made = swr_alloc_set_opts2(&raw, &mono, AV_SAMPLE_FMT_FLT, kSoundRate, &mono, AV_SAMPLE_FMT_FLT,
                                       rate, 0, nullptr);
  state_->resampler.reset(raw);
  state_->channels = channels;
  if (made < 0 || rate < kLowestRate || swr_init(raw) < 0) state_->resampler.reset();
}

SoundMeter::~SoundMeter() = default;

void SoundMeter::add(std::span<const float> samples) {
  constexpr float kLoudest = 1000;  // float files have no limit, and squares must not overflow
  auto& state = *state_;
  if (!state.resampler) return;
  state.mono.resize(samples.size() / state.channels);
  for (std::size_t i = 0; i < state.mono.size(); ++i)
    state.mono[i] =
        std::clamp(mean_between(samples, i * state.channels, (i + 1) * state.channels), -kLoudest, kLoudest);
  const auto count = static_cast<int>(state.mono.size());
  const int room = std::max(0, swr_get_out_samples(state.resampler.get(), count));
  const auto before = state.pending.size();
  state.pending.resize(before + static_cast<std::size_t>(room));
  auto* out = reinterpret_cast<std::uint8_t*>(state.pending.data() + before);
  const auto* in = reinterpret_cast<const std::uint8_t*>(state.mono.data());
  const int got = std::max(0, swr_convert(state.resampler.get(), &out, room, &in, count));
  state.pending.resize(before + static_cast<std::size_t>(got));
  std::size_t used = 0;
  for (; used + kWindow <= state.pending.size(); used += kHop) state.add_frame(state.pending.data() + used);
  state.pending.erase(state.pending.begin(), state.pending.begin() + static_cast<std::ptrdiff_t>(used));
}

core::SoundVector SoundMeter::finish() {
  auto& state = *state_;
  core::SoundVector vector;
  if (state.frames < kSoundFramesMin) return vector;
  const auto put = [&](double value, double lowest, double highest) {
    vector.push_back(static_cast<std::uint8_t>(
        std::lround(255 * std::clamp((value - lowest) / (highest - lowest), 0.0, 1.0))));
  };
  const auto put_log = [&](double value, double lowest, double highest) {
    put(std::log(std::max(value, 1e-9)), lowest, highest);
  };
  for (std::size_t k = 1; k < kCepstra; ++k) {
    const double range = 4 + 36 / static_cast<double>(k);
    put(state.timbre[k].mean(), -range, range);
  }
  for (std::size_t k = 0; k + 1 < kCepstra; ++k) put_log(state.timbre[k].deviation(), -1.5, 4);
  for (std::size_t k = 0; k + 1 < kCepstra; ++k) put_log(state.movement[k].deviation(), -2, 3.5);
  for (const auto& octave : state.contrast) {
    put_log(octave.mean(), -1, 2);
    put_log(octave.deviation(), -3, 1);
  }
  for (auto& rhythm : state.rhythms) {
    if (state.frames < kBlockFrames) rhythm.end_block(state.modulation);
    for (const auto& band : rhythm.fluctuation) put_log(band.mean(), -7, 1);
  }
  for (const auto& rhythm : state.rhythms) {
    for (std::size_t range = 0; range + 1 < kLags.size(); ++range) put(rhythm.pulse(range), -0.1, 1);
  }
  for (const auto& rhythm : state.rhythms) {
    put_log(rhythm.onsets.mean(), -4.5, 1);
    put_log(rhythm.onsets.deviation() / (rhythm.onsets.mean() + 1e-9), -1.5, 2.5);
    put(std::asinh(rhythm.onsets.skew()), -0.5, 4.5);
  }
  for (std::size_t k = 0; k < state.intervals.size(); ++k) {
    put(state.intervals[k].mean(), 0, 0.7);
    put(state.interval(state.chroma_sum, k + 1) / static_cast<float>(state.frames), 0, 0.5);
  }
  for (const auto& change : state.chord_changes) put(change.mean(), 0, 1.2);
  return vector;
}

}  // namespace kadenza::services::media
