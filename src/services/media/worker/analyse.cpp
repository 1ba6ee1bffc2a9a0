// SPDX-License-Identifier: AGPL-3.0-or-later
#include <cmath>
#include <memory>
#include <new>
#include <optional>
#include <span>

#include <ebur128.h>
#include <fmt/format.h>

#include "services/media/worker/decoder.hpp"
#include "services/media/worker/flac_checksum.hpp"
#include "services/media/worker/jobs.hpp"
#include "services/media/worker/peak.hpp"
#include "services/media/worker/sound.hpp"
#include "services/media/worker/waveform.hpp"

namespace kadenza::services::media {
namespace {

struct FreeMeter {
  void operator()(ebur128_state* meter) const noexcept { ebur128_destroy(&meter); }
};
using Meter = std::unique_ptr<ebur128_state, FreeMeter>;

/// Measures decoded audio: EBU R128 loudness, the waveform and the sound vector. Whatever the frames' sample
/// format, and should they change in the middle, they are converted to float in the layout of the first one.
/// One owner.
class Measurement {
 public:
  void add(const AVFrame& frame) {
    if (frame.sample_rate <= 0 || frame.ch_layout.nb_channels <= 0 || frame.nb_samples <= 0) return;
    if (!meter_) start(frame);
    if (!resampler_ || frame.format != input_format_ || frame.sample_rate != input_rate_ ||
        frame.ch_layout.nb_channels != input_channels_) {
      connect(frame);
    }
    const int room = swr_get_out_samples(resampler_.get(), frame.nb_samples);
    if (room <= 0) return;
    samples_.resize(static_cast<std::size_t>(room) * channels_);
    auto* out = reinterpret_cast<std::uint8_t*>(samples_.data());
    const int got = swr_convert(resampler_.get(), &out, room,
                                const_cast<const std::uint8_t**>(frame.extended_data), frame.nb_samples);
    if (got > 0) measure(static_cast<std::size_t>(got));
  }

  core::Analysis facts() {
    core::Analysis facts;
    if (sound_) facts.sound = sound_->finish();
    facts.waveform = waveform_.points();
    core::Loudness loudness;
    if (!meter_ || ebur128_loudness_global(meter_.get(), &loudness.integrated_lufs) != EBUR128_SUCCESS ||
        ebur128_loudness_range(meter_.get(), &loudness.range_lu) != EBUR128_SUCCESS ||
        !std::isfinite(loudness.integrated_lufs)) {
      return facts;
    }
    loudness.true_peak = true_peak_->value();
    facts.loudness = loudness;
    return facts;
  }

 private:
  void start(const AVFrame& frame) {
    rate_ = frame.sample_rate;
    channels_ = static_cast<unsigned>(frame.ch_layout.nb_channels);
    meter_.reset(
        ebur128_init(channels_, static_cast<unsigned long>(rate_), EBUR128_MODE_I | EBUR128_MODE_LRA));
    if (!meter_) throw std::bad_alloc();
    true_peak_.emplace(rate_, channels_);
    sound_.emplace(rate_, channels_);
  }

  void connect(const AVFrame& frame) {
    AVChannelLayout out_layout{};
    av_channel_layout_default(&out_layout, static_cast<int>(channels_));
    AVChannelLayout in_layout{};
    av_channel_layout_default(&in_layout, frame.ch_layout.nb_channels);
    SwrContext* raw = nullptr;
    const int made =
        swr_alloc_set_opts2(&raw, &out_layout, AV_SAMPLE_FMT_FLT, rate_, &in_layout,
                            static_cast<AVSampleFormat>(frame.format), frame.sample_rate, 0, nullptr);
    resampler_.reset(raw);
    if (made < 0 || swr_init(resampler_.get()) < 0) throw std::bad_alloc();
    input_format_ = frame.format;
    input_rate_ = frame.sample_rate;
    input_channels_ = frame.ch_layout.nb_channels;
  }

  void measure(std::size_t frames) {
    const auto samples = std::span(samples_).first(frames * channels_);
    for (auto& sample : samples) {
      if (!std::isfinite(sample)) sample = 0;
    }
    waveform_.add(samples, channels_);
    true_peak_->add(samples);
    sound_->add(samples);
    ebur128_add_frames_float(meter_.get(), samples_.data(), frames);
  }

  Meter meter_;
  std::optional<TruePeak> true_peak_;
  std::optional<SoundMeter> sound_;
  Resampler resampler_;
  std::vector<float> samples_;
  Waveform waveform_;
  int rate_ = 0, input_format_ = -1, input_rate_ = 0, input_channels_ = 0;
  unsigned channels_ = 0;
};

/// Decodes everything; gives why the file is damaged, if it is.
core::Result<void> decode_all(AudioFile& file, Decoder& decoder, const Decoder::OnFrame& measure) {
  const Packet packet(av_packet_alloc());
  if (!packet) throw std::bad_alloc();
  double first_failure = 0;
  for (;;) {
    const auto seconds = file.seconds_read();
    const auto failures = decoder.failures();
    KADENZA_TRY(const bool more, file.next(*packet));
    decoder.decode(more ? packet.get() : nullptr, measure);
    if (failures == 0 && decoder.failures() > 0) first_failure = seconds;
    if (!more) break;
  }
  KADENZA_TRY_VOID(file.check_complete());
  if (decoder.is_damaged()) {
    return core::fail(core::Errc::kDamagedMedia,
                      fmt::format("{} of {} packets cannot be decoded, the first at {:.1f} s",
                                  decoder.failures(), decoder.packets(), first_failure));
  }
  return {};
}

}  // namespace

core::Result<core::Analysis> analyse(FileSource& source) {
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  KADENZA_TRY(auto decoder, Decoder::open(*file, true));
  Measurement measurement;
  const auto decoded = decode_all(*file, decoder, [&](const AVFrame& frame) { measurement.add(frame); });
  auto facts = measurement.facts();
  if (!decoded) facts.damaged = decoded.error().detail;
  return facts;
}

core::Result<core::Analysis> verify(FileSource& source) {
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  KADENZA_TRY(auto decoder, Decoder::open(*file, true));
  FlacChecksum checksum(*file->stream().codecpar);
  const auto hash = [&](const AVFrame& frame) { checksum.add(frame, decoder.context().bits_per_raw_sample); };
  KADENZA_TRY_VOID(decode_all(*file, decoder, hash));
  if (!checksum.matches()) {
    return core::fail(
        core::Errc::kDamagedMedia,
        core::message("audio_checksum_mismatch", "its audio does not match the MD5 in its header"));
  }
  return core::Analysis();
}

}  // namespace kadenza::services::media
