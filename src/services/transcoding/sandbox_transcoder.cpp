// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/sandbox_transcoder.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <random>
#include <span>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/change_signal.hpp"
#include "core/sha256.hpp"
#include "services/media/media_service.hpp"
#include "services/transcoding/mp3_frames.hpp"
#include "services/transcoding/transcode_cache.hpp"
#include "services/transcoding/transcode_stream.hpp"

namespace kadenza::services::transcoding {
namespace {

/// The song that plays, the next one, and a seek.
constexpr std::size_t kSlotsPerVisitorMax = 3;
/// A client that reads by ranges, as Safari does, closes one request before it opens the next. An encoder
/// waits this long for it, and a complete file that is not cached waits longer.
constexpr std::chrono::seconds kEncoderLinger{5}, kFileLinger{60};

bool is_mp3(const core::TranscodeRequest& request) {
  return request.encoding->name == "mp3";
}

std::string entity_tag(const core::TranscodeRequest& request, const core::Digest& digest) {
  return fmt::format("{}{}\"", is_mp3(request) ? core::kNodeTagPrefix : std::string_view("\""),
                     digest.text());
}

std::string random_salt() {
  std::random_device random;
  return fmt::format("{} {} {} {}", random(), random(), random(), random());
}

/// Fills `out`.
core::Task<core::Result<std::size_t>> read_transcode_file(boost::asio::any_io_executor blocking, int file,
                                                          std::uint64_t offset, std::span<std::uint8_t> out) {
  const auto got = co_await core::run_on(
      std::move(blocking), [&] { return ::pread(file, out.data(), out.size(), static_cast<off_t>(offset)); });
  if (std::cmp_not_equal(got, out.size()))
    co_return core::fail(core::Errc::kInternal, "Cannot read the transcode cache.");
  co_return out.size();
}

class CachedFile final : public core::Transcode {
 public:
  CachedFile(TranscodeCache::File file, std::string etag, boost::asio::any_io_executor blocking)
      : file_(std::move(file)),
        etag_(std::move(etag)),
        left_{0, file_.size},
        blocking_(std::move(blocking)) {}

  std::optional<Identity> identity() const override { return Identity{file_.size, etag_}; }
  std::optional<core::FileSlice> file() const override {
    return core::FileSlice{file_.descriptor.get(), left_};
  }

  core::Task<core::Result<void>> start(std::optional<core::ByteRange> range, std::string) override {
    left_ = range.value_or(left_);
    co_return core::Result<void>();
  }

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline) override {
    out = out.first(std::min<std::uint64_t>(out.size(), left_.length));
    KADENZA_CO_TRY_VOID(co_await read_transcode_file(blocking_, file_.descriptor.get(), left_.offset, out));
    left_ = {left_.offset + out.size(), left_.length - out.size()};
    co_return out.size();
  }

 private:
  TranscodeCache::File file_;
  std::string etag_;
  core::ByteRange left_;
  boost::asio::any_io_executor blocking_;
};

/// None for a transcode from an offset: it is not cached, because hardly anybody asks for it twice.
std::optional<core::Digest> cache_key(const core::Song& song, const core::TranscodeRequest& request) {
  if (request.offset.count() != 0) return std::nullopt;
  return core::sha256(fmt::format("{} {} {}", song.audio.text(), request.encoding->name,
                                  request.encoding->bit_rate(request.kbit)));
}

}  // namespace

/// What one listener has asked for.
struct SandboxTranscoder::Order {
  core::Song song;
  core::TranscodeRequest request;
  std::optional<TranscodeStream::ExactMp3> exact = {};
  core::Digest tag = {};  ///< equal for orders that give the same bytes
  std::string user = {};
};

/// An encoder and the file that it writes. On the strand.
struct SandboxTranscoder::Run {
  enum class State : std::uint8_t { kEncoding, kComplete, kNoRoom, kFailed };

  Run(SandboxTranscoder& owner, const Order& order, std::unique_ptr<TranscodeStream> started)
      : tag(order.tag),
        exact(order.exact),
        encoder(std::move(started)),
        file(owner.cache_, cache_key(order.song, order.request)),
        changed(owner.options_.strand, owner.timers_) {}

  /// Until the file has the byte at `position`, or will grow no more.
  core::Task<core::Result<void>> reach(std::uint64_t position, const core::Clock& clock) {
    while (position >= size && state == State::kEncoding) {
      const auto seen = changed.count();
      co_await changed.wait(seen, clock.now() + 2 * TranscodeStream::kTimeout);
      if (changed.count() == seen)
        co_return core::fail(core::Errc::kUnavailable, "The transcode cache's disk does not respond.");
    }
    if (position >= size && state == State::kFailed) co_return std::unexpected(error);
    co_return core::Result<void>();
  }

  const core::Digest tag;
  const std::optional<TranscodeStream::ExactMp3> exact;
  std::unique_ptr<TranscodeStream> encoder;  ///< after kNoRoom, for the first reader that needs it
  TranscodeCache::Writer file;
  core::ChangeSignal changed;  ///< `size` or `state`
  std::uint64_t size = 0;      ///< readable bytes of `file`
  State state = State::kEncoding;
  core::Error error;
  std::uint64_t readers = 0, joins = 0;
  bool read_by_range = false;
};

/// Reads a run's file, and goes on with an encoder of its own if the file had no room.
class SandboxTranscoder::Reader final : public core::Transcode {
 public:
  Reader(SandboxTranscoder& owner, Order order) : owner_(owner), order_(std::move(order)) {}
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() override {
    boost::asio::post(owner_.options_.strand,
                      [&owner = owner_, run = std::move(run_), paced = std::move(paced_)]() mutable {
                        paced.reset();
                        if (run) owner.leave(std::exchange(run, nullptr));
                      });
  }

  std::optional<Identity> identity() const override {
    if (!order_.exact) return std::nullopt;
    return Identity{order_.exact->size, entity_tag(order_.request, order_.tag)};
  }

  core::Task<core::Result<void>> start(std::optional<core::ByteRange> range, std::string user) override {
    order_.user = std::move(user);
    left_ = range.value_or(left_);
    return core::await_on(owner_.options_.strand,
                          [this, ranged = range.has_value()] { return join(ranged); });
  }

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline) override {
    out = out.first(std::min<std::uint64_t>(out.size(), left_.length));
    if (out.empty()) co_return std::size_t{0};
    KADENZA_CO_TRY(const auto count,
                   co_await core::await_on(owner_.options_.strand, [this, out] { return read_some(out); }));
    left_ = {left_.offset + count, left_.length - count};
    co_return count;
  }

 private:
  core::Task<core::Result<void>> join(bool ranged) {
    KADENZA_CO_TRY(run_, owner_.join(order_));
    if (ranged) run_->read_by_range = true;
    co_return co_await run_->reach(0, owner_.options_.clock);
  }

  core::Task<core::Result<std::size_t>> read_some(std::span<std::uint8_t> out) {
    if (!paced_) {
      KADENZA_CO_TRY_VOID(co_await run_->reach(left_.offset, owner_.options_.clock));
      if (left_.offset < run_->size) {
        out = out.first(std::min<std::uint64_t>(out.size(), run_->size - left_.offset));
        co_return co_await read_transcode_file(owner_.options_.blocking, run_->file.descriptor(),
                                               left_.offset, out);
      }
      if (run_->state == Run::State::kComplete) co_return std::size_t{0};
      paced_ = std::move(run_->encoder);
      if (!paced_) {
        KADENZA_CO_TRY(paced_, owner_.start_encoder(order_));
      }
      owner_.leave(std::exchange(run_, nullptr));
    }
    KADENZA_CO_TRY(const auto piece, co_await paced_->at(left_.offset));
    const std::size_t count = std::min(out.size(), piece.size());
    std::copy_n(piece.begin(), count, out.begin());
    co_return count;
  }

  SandboxTranscoder& owner_;
  Order order_;
  core::ByteRange left_{0, UINT64_MAX};
  // Used and destroyed on the strand:
  std::shared_ptr<Run> run_;
  std::unique_ptr<TranscodeStream> paced_;
};

SandboxTranscoder::SandboxTranscoder(Options options)
    : options_(std::move(options)),
      cache_(std::make_shared<TranscodeCache>(options_.cache_folder, options_.cache_bytes)),
      salt_(random_salt()),
      slots_(options_.slots),
      anonymous_slots_(std::max<std::size_t>(options_.slots / 2, 1), kSlotsPerVisitorMax),
      background_(options_.strand, core::Background::OnException::kLog) {}

void SandboxTranscoder::evict(const core::Digest& audio) {
  const core::Song song{.audio = audio};
  for (const core::Encoding& encoding : core::kEncodings) {
    for (auto kbit = encoding.kbit_min; kbit <= encoding.kbit_max; ++kbit)
      cache_->erase(*cache_key(song, {&encoding, kbit}));
  }
}

core::Result<std::unique_ptr<core::Transcode>> SandboxTranscoder::open(
    const core::Song& song, const core::TranscodeRequest& request) {
  const auto duration = song.properties.duration;
  if (request.offset.count() < 0 || (request.offset.count() > 0 && request.offset >= duration)) {
    return core::fail(
        core::Errc::kInvalidArgument,
        fmt::format("The offset must be within the song's duration of {} ms.", duration.count()));
  }
  const auto key = cache_key(song, request);
  if (auto file = key ? cache_->open(*key) : std::nullopt) {
    auto etag = entity_tag(request, file->digest);
    return std::make_unique<CachedFile>(std::move(*file), std::move(etag), options_.blocking);
  }
  Order order{song, request};
  const std::uint32_t kbit = request.encoding->bit_rate(request.kbit);
  if (is_mp3(request)) {
    const std::uint32_t standard = core::mp3_bit_rate(kbit);
    order.exact = {mp3_size(duration - request.offset, song.properties.sample_rate, standard), standard};
  }
  order.tag = core::sha256(fmt::format("{} {} {} {} {} {}", salt_, song.audio.text(), request.encoding->name,
                                       kbit, request.offset.count(), order.exact ? order.exact->size : 0));
  return std::make_unique<Reader>(*this, std::move(order));
}

core::Quota::Place SandboxTranscoder::take_slot(const Order& order) {
  auto slot = slots_.take(order.user);
  if (!slot || !order.request.anonymous) return slot;
  const auto part = anonymous_slots_.take(order.user);
  return part ? std::make_shared<std::pair<core::Quota::Place, core::Quota::Place>>(slot, part) : nullptr;
}

core::Result<std::unique_ptr<TranscodeStream>> SandboxTranscoder::start_encoder(const Order& order) {
  auto slot = take_slot(order);
  for (auto next = runs_.begin(); !slot && next != runs_.end();) {
    const auto run = (next++)->second;
    if (run->readers > 0 || run->state != Run::State::kEncoding) continue;
    abandon(*run);
    slot = take_slot(order);
  }
  if (!slot) {
    return core::fail(
        core::Errc::kTooManyRequests,
        core::message("too_many_transcodes",
                      "Too many songs are being transcoded. Try again in a moment, or play the original."));
  }
  const core::TranscodeRequest& request = order.request;
  const media::TranscodeJob job{static_cast<std::uint32_t>(request.encoding - core::kEncodings.data()),
                                request.encoding->bit_rate(request.kbit),
                                static_cast<std::uint64_t>(request.offset.count()),
                                static_cast<std::uint64_t>(order.song.properties.duration.count())};
  KADENZA_TRY(auto worker, options_.media.start_transcode(job, order.song.size));
  return std::make_unique<TranscodeStream>(TranscodeStream::Parts{
      .worker =
          TranscodeStream::Socket(options_.strand, boost::asio::local::stream_protocol(), worker.release()),
      .song = SongReader(options_.library, options_.clock, order.song),
      .exact = order.exact,
      .slot = std::move(slot),
      .clock = options_.clock});
}

core::Result<std::shared_ptr<SandboxTranscoder::Run>> SandboxTranscoder::join(const Order& order) {
  std::shared_ptr<Run> run;
  if (const auto found = runs_.find(order.tag); found != runs_.end()) {
    run = found->second;
  } else {
    KADENZA_TRY(auto encoder, start_encoder(order));
    run = runs_[order.tag] = std::make_shared<Run>(*this, order, std::move(encoder));
    background_.spawn([this, run] { return encode(run); });
  }
  ++run->readers;
  ++run->joins;
  return run;
}

core::Task<void> SandboxTranscoder::encode(std::shared_ptr<Run> run) {
  using enum Run::State;
  // Also when it is cancelled: the encoder's source must not outlive stop().
  struct AtTheEnd {
    Run& run;
    ~AtTheEnd() {
      if (run.state != kNoRoom) run.encoder.reset();
    }
  };
  const AtTheEnd at_the_end{*run};
  while (run->state == kEncoding) {
    const auto piece = co_await run->encoder->at(run->size);
    bool cached = false;
    if (piece) {
      // The last bytes are shown after the commit, so that whoever has read them finds the file cached.
      const bool last = run->exact ? run->size + piece->size() == run->exact->size : piece->empty();
      run->state = co_await core::run_on(options_.blocking, [&] {
        if (!piece->empty() && !run->file.append(*piece)) return kNoRoom;
        cached = last && run->file.commit(run->exact ? std::optional(run->tag) : std::nullopt);
        return last ? kComplete : kEncoding;
      });
      if (run->state != kNoRoom) run->size += piece->size();
    } else {
      run->state = kFailed;
      run->error = piece.error();
    }
    if (cached || run->state == kNoRoom || run->state == kFailed) unlist(*run);
    run->changed.raise();
  }
}

void SandboxTranscoder::leave(const std::shared_ptr<Run>& run) {
  if (--run->readers > 0) return;
  if (!run->read_by_range) return abandon(*run);
  background_.spawn([this, idle = std::weak_ptr(run), joins = run->joins] { return linger(idle, joins); });
}

core::Task<void> SandboxTranscoder::linger(std::weak_ptr<Run> idle, std::uint64_t joins) {
  const auto left_at = options_.clock.now();
  for (const auto wait : {kEncoderLinger, kFileLinger}) {
    co_await timers_.sleep_until(left_at + wait);
    const auto run = idle.lock();
    if (!run || run->joins != joins) co_return;
    if (wait == kFileLinger || run->state != Run::State::kComplete) abandon(*run);
  }
}

void SandboxTranscoder::unlist(const Run& run) {
  const auto found = runs_.find(run.tag);
  if (found != runs_.end() && found->second.get() == &run) runs_.erase(found);
}

void SandboxTranscoder::abandon(Run& run) {
  if (run.encoder) run.encoder->stop();
  unlist(run);
}

}  // namespace kadenza::services::transcoding
