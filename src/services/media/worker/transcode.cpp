// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/transcode.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include <unistd.h>

#include "services/media/worker/decoder.hpp"
#include "services/media/worker/encoder.hpp"

namespace kadenza::services::media {
namespace {

/// Fetches the song from the node, and sends it the output.
class NodeChannel {
 public:
  NodeChannel(std::uint64_t file_bytes, int socket, void (*send)(std::span<const std::uint8_t>))
      : file_bytes_(file_bytes), socket_(socket), send_(send) {}

  /// The range lies inside the file.
  void read(std::uint64_t offset, std::span<std::uint8_t> out) {
    while (!out.empty()) {
      const auto rest = block(static_cast<std::uint32_t>(offset / kTranscodeBlockBytes))
                            .subspan(offset % kTranscodeBlockBytes);
      const std::size_t count = std::min(rest.size(), out.size());
      std::copy_n(rest.begin(), count, out.begin());
      out = out.subspan(count);
      offset += count;
    }
  }

  /// The first messages are small, for latency.
  void write(std::span<const std::uint8_t> bytes) {
    constexpr std::size_t kMessageBytesMax = 32 << 10;
    output_.insert(output_.end(), bytes.begin(), bytes.end());
    if (output_.size() < flush_at_) return;
    flush();
    flush_at_ = std::min(2 * flush_at_, kMessageBytesMax);
  }

  void flush() {
    if (output_.size() > 1) send_(output_);
    output_.resize(1);
  }

 private:
  struct Block {
    std::optional<std::uint32_t> number;
    std::vector<std::uint8_t> bytes;
  };

  std::span<const std::uint8_t> block(std::uint32_t number) {
    if (newest_.number != number) std::swap(newest_, previous_);
    if (newest_.number == number) return newest_.bytes;
    std::array<std::uint8_t, 1 + sizeof number> request{std::to_underlying(TranscodeMessage::kInput)};
    std::memcpy(&request[1], &number, sizeof number);
    send_(request);
    newest_.number = number;
    newest_.bytes.resize(std::min<std::uint64_t>(kTranscodeBlockBytes,
                                                 file_bytes_ - std::uint64_t{number} * kTranscodeBlockBytes));
    for (std::span rest(newest_.bytes); !rest.empty();) {
      const auto got = ::read(socket_, rest.data(), rest.size());
      if (got < 0 && errno == EINTR) continue;
      if (got <= 0) ::_exit(0);  // the listener has left
      rest = rest.subspan(static_cast<std::size_t>(got));
    }
    return newest_.bytes;
  }

  std::uint64_t file_bytes_;
  int socket_;
  void (*send_)(std::span<const std::uint8_t>);
  Block newest_, previous_;
  std::vector<std::uint8_t> output_{std::to_underlying(TranscodeMessage::kOutput)};
  std::size_t flush_at_ = 1024;
};

/// Decodes from the offset on, and encodes. Positions count samples at the rate of the first frame.
class Transcoding {
 public:
  Transcoding(const TranscodeJob& job, AudioFile& file, Decoder& decoder, NodeChannel& channel)
      : job_(job), file_(file), decoder_(decoder), channel_(channel) {}

  core::Result<void> run() {
    const Packet packet(av_packet_alloc());
    if (!packet) throw std::bad_alloc();
    const Decoder::OnFrame on_frame = [this](const AVFrame& frame) {
      if (status_) status_ = take(frame);
    };
    bool may_seek = true;
    for (bool more = true; more;) {
      KADENZA_TRY(more, file_.next(*packet));
      decoder_.decode(more ? packet.get() : nullptr, on_frame);
      KADENZA_TRY_VOID(status_);
      if (encoder_ && more && std::exchange(may_seek, false)) seek();
    }
    if (!encoder_)
      return core::fail(core::Errc::kDamagedMedia,
                        core::message("audio_not_decodable", "the song's audio cannot be decoded"));
    return encoder_->finish();
  }

 private:
  AVRational sample_time() const { return {1, rate_}; }
  std::int64_t samples_of(std::uint64_t milliseconds) const {
    return av_rescale(static_cast<std::int64_t>(milliseconds), rate_, 1000);
  }

  /// The container's length if it counts samples and agrees with the measured one, which has whole
  /// milliseconds; else 0.
  std::int64_t exact_length() const {
    const AVStream& stream = file_.stream();
    if (stream.duration <= 0 || av_cmp_q(stream.time_base, sample_time()) > 0) return 0;
    const std::int64_t stated = av_rescale_q(stream.duration, stream.time_base, sample_time());
    return std::abs(stated - samples_of(job_.duration_ms)) <= samples_of(1) ? stated : 0;
  }

  core::Result<void> begin(const AVFrame& first) {
    rate_ = first.sample_rate;
    start_ = samples_of(job_.offset_ms);
    origin_ = first.best_effort_timestamp;
    const bool deep = av_get_bytes_per_sample(static_cast<AVSampleFormat>(first.format)) > 2;
    const bool lossless = file_.is_lossless() || file_.format() == core::AudioFormat::kDsf;
    // Lossy decoders add and drop samples at both ends.
    const std::int64_t samples = lossless ? std::max<std::int64_t>(exact_length() - start_, 0) : 0;
    const Encoder::Options options{&core::kEncodings.at(job_.encoding), job_.kbit, deep && lossless, samples};
    KADENZA_TRY(encoder_, Encoder::open(first, options, [this](auto bytes) { channel_.write(bytes); }));
    return {};
  }

  /// Lands a little early, so that the decoder has settled by the offset. A short way is decoded instead.
  void seek() {
    const std::int64_t target = start_ - rate_ / 2;
    if (origin_ == AV_NOPTS_VALUE || target - position_ < 2 * std::int64_t{rate_}) return;
    // FFmpeg seeks in a WAV by its stated bit rate, which holds only for PCM.
    if (file_.format() == core::AudioFormat::kWav && !file_.is_lossless()) return;
    if (!file_.seek(av_sat_add64(origin_, av_rescale_q(target, sample_time(), file_.stream().time_base))))
      return;
    decoder_.restart();
    position_ = target;
    after_seek_ = true;
  }

  core::Result<void> take(const AVFrame& frame) {
    if (frame.sample_rate <= 0 || frame.nb_samples <= 0) return {};
    if (!encoder_) KADENZA_TRY_VOID(begin(frame));
    if (std::exchange(after_seek_, false) && frame.best_effort_timestamp != AV_NOPTS_VALUE) {
      const auto elapsed = av_sat_sub64(frame.best_effort_timestamp, origin_);
      position_ =
          std::clamp<std::int64_t>(av_rescale_q(elapsed, file_.stream().time_base, sample_time()), 0, start_);
    }
    const auto skip = std::clamp<std::int64_t>(start_ - position_, 0, frame.nb_samples);
    position_ += frame.nb_samples;
    if (skip == frame.nb_samples) return {};
    return encoder_->add(frame, static_cast<int>(skip));
  }

  const TranscodeJob& job_;
  AudioFile& file_;
  Decoder& decoder_;
  NodeChannel& channel_;
  std::unique_ptr<Encoder> encoder_;
  core::Result<void> status_;
  int rate_ = 1;
  std::int64_t origin_ = AV_NOPTS_VALUE;  ///< the timestamp of the first sample
  std::int64_t start_ = 0, position_ = 0;
  bool after_seek_ = false;
};

}  // namespace

core::Result<void> transcode(const TranscodeJob& job, std::uint64_t file_bytes, int socket,
                             void (*send)(std::span<const std::uint8_t>)) {
  NodeChannel channel(file_bytes, socket, send);
  FileSource source(file_bytes,
                    [&](std::uint64_t offset, std::span<std::uint8_t> out) { channel.read(offset, out); });
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  KADENZA_TRY(auto decoder, Decoder::open(*file));
  KADENZA_TRY_VOID(Transcoding(job, *file, decoder, channel).run());
  channel.flush();
  return {};
}

}  // namespace kadenza::services::media
