// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/remote_audio_stream.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/experimental/channel.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/spawn.hpp"
#include "distributed/streaming/verify_chunks.hpp"

namespace kadenza::distributed::streaming {

namespace asio = boost::asio;
using core::Result;

/// A piece on its way, shared by the stream and the coroutine that fetches it.
struct RemoteAudioStream::Pending {
  Pending(const asio::any_io_executor& executor, std::shared_ptr<RemoteSongs> source, core::ByteRange what,
          core::Deadline by)
      : songs(std::move(source)), range(what), deadline(by), done(executor, 1) {
    songs->read_ahead() += range.length;
  }
  ~Pending() { songs->read_ahead() -= range.length; }

  const std::shared_ptr<RemoteSongs> songs;
  const core::ByteRange range;
  const core::Deadline deadline;
  core::Duration took{};
  asio::experimental::channel<void(boost::system::error_code, Result<Piece>)> done;
  asio::cancellation_signal cancel;
};

RemoteAudioStream::RemoteAudioStream(std::shared_ptr<RemoteSongs> songs,
                                     std::shared_ptr<const core::SongRecord> record, core::ByteRange range,
                                     std::optional<Piece> first)
    : songs_(std::move(songs)),
      record_(std::move(record)),
      begin_(range.offset),
      left_(range),
      next_fetch_(range.offset / core::kChunkBytes * core::kChunkBytes),
      current_(std::move(first)) {
  if (current_) next_fetch_ = current_->offset + current_->bytes.size();
}

RemoteAudioStream::~RemoteAudioStream() {
  reset_read_ahead();
}

core::Task<Result<std::size_t>> RemoteAudioStream::read(std::span<std::uint8_t> out,
                                                        core::Deadline deadline) {
  if (left_.length == 0 || out.empty()) co_return std::size_t{0};
  const auto executor = co_await asio::this_coro::executor;
  fetch_ahead(executor, deadline);
  while (!current_) {
    const auto pending = pending_.front();
    Result<Piece> piece = co_await pending->done.async_receive(asio::use_awaitable);
    pending_.pop_front();
    if (piece) {
      adapt_to(*pending);
      current_ = std::move(*piece);
      break;
    }
    reset_read_ahead();
    // Read-ahead has the deadline of the read that started it, and may have failed during a pause. Only a
    // fetch that had all of this read's time ends the stream.
    if (pending->deadline >= deadline) co_return std::unexpected(std::move(piece).error());
    fetch_ahead(executor, deadline);
  }
  co_return take(out);
}

void RemoteAudioStream::fetch_ahead(const asio::any_io_executor& executor, core::Deadline deadline) {
  while (ahead() < ahead_allowed() && next_fetch_ < left_.offset + left_.length) {
    if (songs_->read_ahead() >= kAheadBudget) {
      if (current_ || !pending_.empty()) break;
      piece_size_ = core::kChunkBytes;
    }
    const auto wanted = std::min({piece_size_, link_limit_ / 4, left_.offset + left_.length - next_fetch_});
    const auto range = whole_chunks({next_fetch_, wanted}, record_->song.size);
    auto& pending = pending_.emplace_back(std::make_shared<Pending>(executor, songs_, range, deadline));
    auto fetch = [pending, songs = songs_, record = record_, range, deadline]() -> core::Task<void> {
      const auto began = songs->clock().now();
      auto piece = co_await songs->fetch(record, range, deadline);
      pending->took = songs->clock().now() - began;
      pending->done.try_send(boost::system::error_code(), std::move(piece));
    };
    core::spawn(executor, std::move(fetch), {}, pending->cancel.slot());
    next_fetch_ += range.length;
    piece_size_ = std::min(piece_size_ * 2, kPieceMax);
  }
}

void RemoteAudioStream::reset_read_ahead() {
  for (const auto& pending : std::exchange(pending_, {}))
    pending->cancel.emit(asio::cancellation_type::terminal);
  next_fetch_ = left_.offset / core::kChunkBytes * core::kChunkBytes;
  link_limit_ = kAheadMin;
}

std::uint64_t RemoteAudioStream::ahead() const {
  return next_fetch_ > left_.offset ? next_fetch_ - left_.offset : 0;
}

std::uint64_t RemoteAudioStream::ahead_allowed() const {
  return std::min(link_limit_, kAheadAtFirst + 2 * (left_.offset - begin_));
}

/// On a slow link, read-ahead only queues up in front of other calls until they, and its own, time out.
void RemoteAudioStream::adapt_to(const Pending& fetched) {
  constexpr auto kSlowFetch = std::chrono::milliseconds(1500);
  const auto limit = fetched.took > kSlowFetch ? ahead_allowed() / 2 : link_limit_ + fetched.range.length;
  link_limit_ = std::clamp<std::uint64_t>(limit, kAheadMin, kAheadMax);
}

std::size_t RemoteAudioStream::take(std::span<std::uint8_t> out) {
  const auto inside = left_.offset - current_->offset;
  const auto size = std::min<std::uint64_t>({out.size(), left_.length, current_->bytes.size() - inside});
  std::memcpy(out.data(), current_->bytes.data() + inside, size);
  left_.offset += size;
  left_.length -= size;
  if (left_.offset == current_->offset + current_->bytes.size()) current_.reset();
  return size;
}

}  // namespace kadenza::distributed::streaming
