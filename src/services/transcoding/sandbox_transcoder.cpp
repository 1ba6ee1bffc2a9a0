// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/sandbox_transcoder.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "services/media/media_service.hpp"
#include "services/transcoding/transcode_stream.hpp"

namespace kadenza::services::transcoding {
namespace {

/// The song that plays, the next one, and a seek.
constexpr std::size_t kSlotsPerVisitorMax = 3;

class CachedFile final : public core::CachedTranscode {
 public:
  CachedFile(TranscodeCache::File file, boost::asio::any_io_executor blocking)
      : file_(std::move(file)), left_{0, file_.size}, blocking_(std::move(blocking)) {}

  std::uint64_t size() const override { return file_.size; }
  const core::Digest& digest() const override { return file_.digest; }
  void select(core::ByteRange range) override { left_ = range; }
  std::optional<core::FileSlice> file() const override {
    return core::FileSlice{file_.descriptor.get(), left_};
  }

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline) override {
    const std::size_t wanted = std::min<std::uint64_t>(out.size(), left_.length);
    const auto got = co_await core::run_on(blocking_, [&] {
      return ::pread(file_.descriptor.get(), out.data(), wanted, static_cast<off_t>(left_.offset));
    });
    if (std::cmp_not_equal(got, wanted))
      co_return core::fail(core::Errc::kInternal, "Cannot read the transcode cache.");
    left_ = {left_.offset + wanted, left_.length - wanted};
    co_return wanted;
  }

 private:
  TranscodeCache::File file_;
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

SandboxTranscoder::SandboxTranscoder(Options options)
    : options_(std::move(options)),
      cache_(std::make_shared<TranscodeCache>(options_.cache_folder, options_.cache_bytes)),
      slots_(options_.slots),
      anonymous_slots_(std::max<std::size_t>(options_.slots / 2, 1), kSlotsPerVisitorMax) {}

void SandboxTranscoder::evict(const core::Digest& audio) {
  const core::Song song{.audio = audio};
  for (const core::Encoding& encoding : core::kEncodings) {
    for (auto kbit = encoding.kbit_min; kbit <= encoding.kbit_max; ++kbit)
      cache_->erase(*cache_key(song, {&encoding, kbit}));
  }
}

std::unique_ptr<core::CachedTranscode> SandboxTranscoder::cached(const core::Song& song,
                                                                 const core::TranscodeRequest& request) {
  const auto key = cache_key(song, request);
  auto file = key ? cache_->open(*key) : std::nullopt;
  if (!file) return nullptr;
  return std::make_unique<CachedFile>(std::move(*file), options_.blocking);
}

core::Task<core::Result<std::unique_ptr<core::AudioStream>>> SandboxTranscoder::start(
    core::Song song, core::TranscodeRequest request, std::string user, core::Deadline deadline) {
  if (request.offset.count() < 0 ||
      (request.offset.count() > 0 && request.offset >= song.properties.duration)) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         fmt::format("The offset must be within the song's duration of {} ms.",
                                     song.properties.duration.count()));
  }
  auto slot = slots_.take(user);
  if (slot && request.anonymous) {
    const auto part = anonymous_slots_.take(user);
    slot = part ? std::make_shared<std::pair<core::Quota::Place, core::Quota::Place>>(slot, part) : nullptr;
  }
  if (!slot) {
    co_return core::fail(
        core::Errc::kTooManyRequests,
        core::message("too_many_transcodes",
                      "Too many songs are being transcoded. Try again in a moment, or play the original."));
  }
  const media::TranscodeJob job{static_cast<std::uint32_t>(request.encoding - core::kEncodings.data()),
                                request.encoding->bit_rate(request.kbit),
                                static_cast<std::uint64_t>(request.offset.count()),
                                static_cast<std::uint64_t>(song.properties.duration.count())};
  KADENZA_CO_TRY(auto worker, options_.media.start_transcode(job, song.size));
  const auto executor = co_await boost::asio::this_coro::executor;
  const auto key = cache_key(song, request);
  auto stream = std::make_unique<TranscodeStream>(TranscodeStream::Parts{
      .worker = TranscodeStream::Socket(executor, boost::asio::local::stream_protocol(), worker.release()),
      .song = SongReader(options_.library, options_.clock, song),
      .cache = key ? std::make_unique<TranscodeCache::Writer>(cache_, *key) : nullptr,
      .slot = std::move(slot),
      .clock = options_.clock,
      .blocking = options_.blocking});
  KADENZA_CO_TRY_VOID(co_await stream->fill(deadline));
  co_return std::move(stream);
}

}  // namespace kadenza::services::transcoding
