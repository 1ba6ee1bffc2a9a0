// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/transcode_stream.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "core/await_tuple.hpp"
#include "services/media/messages.hpp"
#include "services/media/transcode_messages.hpp"
#include "services/transcoding/mp3_frames.hpp"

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
      exact_(parts.exact),
      slot_(std::move(parts.slot)),
      clock_(parts.clock) {}

core::Task<core::Result<std::span<const std::uint8_t>>> TranscodeStream::at(std::uint64_t position) {
  while (position >= piece_at_ + piece_.size()) {
    piece_at_ += std::exchange(piece_, {}).size();
    KADENZA_CO_TRY_VOID(co_await next_piece());
    if (piece_.empty()) co_return piece_;
  }
  co_return piece_.subspan(position - piece_at_);
}

void TranscodeStream::stop() {
  boost::system::error_code ignored;
  worker_->close(ignored);
  slot_.reset();
}

core::Task<core::Result<void>> TranscodeStream::next_piece() {
  if (piece_at_ > 0) song_.enable_retries();
  const core::Deadline deadline = clock_.now() + kTimeout;
  asio::steady_timer timeout(worker_->get_executor(), kTimeout);
  timeout.async_wait([weak = std::weak_ptr(worker_)](boost::system::error_code error) {
    if (const auto worker = weak.lock(); worker && !error) worker->close(error);
  });
  while (piece_.empty() && !ended_) KADENZA_CO_TRY_VOID(co_await receive(deadline));
  if (exact_) {
    if (piece_at_ == 0 && piece_.size() >= first_header_.size())
      std::copy_n(piece_.begin(), first_header_.size(), first_header_.begin());
    const std::uint64_t missing = exact_->size - piece_at_;
    if (piece_.empty()) {
      message_ = silent_mp3_frames(first_header_, exact_->kbit, missing);
      piece_ = message_;
    } else if (piece_.size() >= missing) {
      piece_ = piece_.first(missing);
      ended_ = true;
    }
  }
  if (ended_) stop();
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
    piece_ = std::span(message_).subspan(1);
  } else if (kind == TranscodeMessage::kEnd) {
    ended_ = true;
  } else {
    co_return worker_failure(message_);
  }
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

}  // namespace kadenza::services::transcoding
