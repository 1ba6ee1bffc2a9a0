// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/transcode_stream.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <utility>

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "core/await_tuple.hpp"
#include "core/blocking.hpp"
#include "services/media/messages.hpp"

namespace kadenza::services::transcoding {
namespace {

namespace asio = boost::asio;
using core::Errc;
using media::TranscodeMessage;

std::unexpected<core::Error> worker_lost() {
  return core::fail(Errc::kUnavailable,
                    core::message("transcoder_stopped", "The transcoder stopped or timed out. Try again."));
}

std::unexpected<core::Error> worker_failure(std::span<const std::uint8_t> message) {
  const auto decoded = media::decode_facts(message);  // failures are the same for all jobs
  if (decoded) return worker_lost();
  core::Error error = decoded.error();
  if (error.code == media::kParserFailed) error.code = Errc::kDamagedMedia;
  return std::unexpected(std::move(error));
}

}  // namespace

TranscodeStream::TranscodeStream(Parts parts)
    : worker_(std::make_shared<Socket>(std::move(parts.worker))),
      song_(std::move(parts.song)),
      cache_(std::move(parts.cache)),
      slot_(std::move(parts.slot)),
      clock_(parts.clock),
      blocking_(std::move(parts.blocking)) {}

core::Task<core::Result<std::size_t>> TranscodeStream::read(std::span<std::uint8_t> out,
                                                            core::Deadline deadline) {
  song_.enable_retries();
  KADENZA_CO_TRY_VOID(co_await fill(deadline));
  const std::size_t count = std::min(out.size(), unread_.size());
  std::copy_n(unread_.begin(), count, out.begin());
  unread_ = unread_.subspan(count);
  co_return count;
}

core::Task<core::Result<void>> TranscodeStream::fill(core::Deadline deadline) {
  if (!unread_.empty() || ended_) co_return core::Result<void>();
  const auto now = clock_.now();
  asio::steady_timer timeout(worker_->get_executor(), std::min(deadline, now + std::chrono::hours(1)) - now);
  timeout.async_wait([weak = std::weak_ptr(worker_)](boost::system::error_code error) {
    if (const auto worker = weak.lock(); worker && !error) worker->close(error);
  });
  while (unread_.empty() && !ended_) KADENZA_CO_TRY_VOID(co_await receive(deadline));
  co_return core::Result<void>();
}

core::Task<core::Result<void>> TranscodeStream::receive(core::Deadline deadline) {
  constexpr std::size_t kMessageBytesMax = 1 << 20;
  std::array<std::uint8_t, media::kReplyHeaderBytes> header{};
  const auto header_buffer = asio::buffer(header);
  const auto got_header = co_await asio::async_read(*worker_, header_buffer, core::kAwaitTuple);
  const std::size_t length = media::decode_header(header).value_or(0);
  if (std::get<0>(got_header) || length == 0 || length > kMessageBytesMax) co_return worker_lost();
  message_.resize(length);
  const auto body_buffer = asio::buffer(message_);
  const auto got_body = co_await asio::async_read(*worker_, body_buffer, core::kAwaitTuple);
  if (std::get<0>(got_body)) co_return worker_lost();

  const TranscodeMessage kind{message_.front()};
  if (kind == TranscodeMessage::kInput) co_return co_await send_block(deadline);
  if (kind == TranscodeMessage::kOutput) {
    unread_ = std::span(message_).subspan(1);
  } else if (kind == TranscodeMessage::kEnd) {
    ended_ = true;
    slot_.reset();
  } else {
    co_return worker_failure(message_);
  }
  if (cache_) co_await cache_output();
  co_return core::Result<void>();
}

core::Task<core::Result<void>> TranscodeStream::send_block(core::Deadline deadline) {
  std::uint32_t number = 0;
  if (message_.size() != 1 + sizeof number) co_return worker_lost();
  std::memcpy(&number, &message_[1], sizeof number);
  const std::uint64_t offset = std::uint64_t{number} * media::kTranscodeBlockBytes;
  if (offset >= song_.size()) co_return worker_lost();
  block_.resize(std::min<std::uint64_t>(media::kTranscodeBlockBytes, song_.size() - offset));
  KADENZA_CO_TRY_VOID(co_await song_.read(offset, block_, deadline));
  const auto buffer = asio::buffer(block_);
  const auto sent = co_await asio::async_write(*worker_, buffer, core::kAwaitTuple);
  if (std::get<0>(sent)) co_return worker_lost();
  co_return core::Result<void>();
}

core::Task<void> TranscodeStream::cache_output() {
  co_await core::run_on(blocking_, [this] {
    if (ended_) cache_->commit();
    if (ended_ || !cache_->append(unread_)) cache_.reset();
  });
}

}  // namespace kadenza::services::transcoding
