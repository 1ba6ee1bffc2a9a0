// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/puller.hpp"

#include <chrono>
#include <deque>
#include <memory>
#include <span>
#include <utility>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/experimental/channel.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "distributed/replication/read_window.hpp"
#include "distributed/streaming/verify_chunks.hpp"

namespace kadenza::distributed::replication {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::Result;
using Bytes = std::vector<std::uint8_t>;

/// The window keeps reads far shorter than this on any working link.
constexpr auto kReadTimeout = std::chrono::seconds(30);

/// A piece on its way, shared by the puller and the coroutine that fetches it.
struct Piece {
  Piece(const asio::any_io_executor& executor, std::unique_ptr<ReadWindow::Slot> granted)
      : slot(std::move(granted)), done(executor, 1) {}

  const std::unique_ptr<ReadWindow::Slot> slot;
  asio::experimental::channel<void(boost::system::error_code, Result<Bytes>)> done;
  asio::cancellation_signal cancel;
};

/// The pieces on their way from one source, in order.
struct Pipeline {
  ~Pipeline() {
    for (const auto& piece : pieces) piece->cancel.emit(asio::cancellation_type::terminal);
  }

  std::deque<std::shared_ptr<Piece>> pieces;
};

std::unexpected<core::Error> wrong_bytes() {
  return core::fail(Errc::kCorrupted, "the source's bytes do not match the record");
}

}  // namespace

core::Task<Result<void>> Puller::audio(const std::vector<kademlia::Contact>& sources) {
  Result<void> result = core::fail(Errc::kUnavailable, "no source was given for the song");
  while (true) {
    const auto before = transfer_.verified;
    for (const auto& source : sources) {
      result = co_await audio_from(source);
      if (result || !transfer_.writable) co_return result;
    }
    if (transfer_.verified == before) co_return result;
  }
}

core::Task<Result<void>> Puller::audio_from(kademlia::Contact source) {
  const auto executor = co_await asio::this_coro::executor;
  const auto window = replicas_.window(source.id, clock_.now());
  const auto size = record_.song.size;
  Pipeline pipeline;
  std::uint64_t requested = transfer_.verified;
  const auto request = [&](std::unique_ptr<ReadWindow::Slot> slot) {
    const core::ByteRange range{requested, slot->bytes()};
    requested += range.length;
    const auto piece = pipeline.pieces.emplace_back(std::make_shared<Piece>(executor, std::move(slot)));
    auto fetch = [piece, &replicas = replicas_, &clock = clock_, &timers = timers_, song = record_.song,
                  source, range]() -> core::Task<void> {
      const auto began = clock.now();
      auto bytes = co_await replicas.read_audio(source, song, range, began + kReadTimeout);
      if (bytes) {
        const auto backoff = piece->slot->delivered(bytes->size(), clock.now() - began);
        if (backoff > core::Duration()) co_await timers.sleep_until(clock.now() + backoff);
      }
      if (!bytes && bytes.error().code == Errc::kDeadlineExceeded) piece->slot->timed_out();
      piece->done.try_send(boost::system::error_code(), std::move(bytes));
    };
    core::spawn(executor, std::move(fetch), {}, piece->cancel.slot());
  };

  Bytes unverified;
  while (transfer_.verified < size) {
    if (pipeline.pieces.empty()) {
      auto slot = co_await window->acquire(size - requested);
      request(std::move(slot));
    }
    while (requested < size) {
      auto slot = window->try_acquire(size - requested);
      if (!slot) break;
      request(std::move(slot));
    }
    const auto piece = pipeline.pieces.front();
    auto [cancelled, bytes] = co_await piece->done.async_receive(core::kAwaitTuple);
    if (cancelled) co_return core::fail(Errc::kCancelled, "the copy was cancelled");
    pipeline.pieces.pop_front();
    if (!bytes) co_return std::unexpected(std::move(bytes).error());
    if (bytes->size() != piece->slot->bytes()) co_return wrong_bytes();
    transfer_.received += bytes->size();
    if (unverified.empty()) {
      unverified = std::move(*bytes);
    } else {
      unverified.insert(unverified.end(), bytes->begin(), bytes->end());
    }
    KADENZA_CO_TRY_VOID(co_await write_chunks(unverified));
  }
  co_return Result<void>();
}

core::Task<Result<void>> Puller::write_chunks(Bytes& bytes) {
  const auto offset = transfer_.verified;
  const bool last = offset + bytes.size() == record_.song.size;
  const auto length = last ? bytes.size() : bytes.size() / core::kChunkBytes * core::kChunkBytes;
  if (length == 0) co_return Result<void>();
  const auto whole = std::span<const std::uint8_t>(bytes).first(length);
  if (!streaming::verify_chunks(record_, offset, whole)) co_return wrong_bytes();
  const auto digests =
      std::span(record_.chunks)
          .subspan(offset / core::kChunkBytes, (length + core::kChunkBytes - 1) / core::kChunkBytes);
  transfer_.writable = false;
  KADENZA_CO_TRY_VOID(co_await transfer_.file->write_verified(whole, digests, core::Deadline::max()));
  transfer_.writable = true;
  transfer_.verified += length;
  bytes.erase(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(length));
  co_return Result<void>();
}

core::Task<Result<std::optional<core::Image>>> Puller::cover(const std::vector<kademlia::Contact>& sources) {
  if (!record_.song.cover) co_return std::nullopt;
  core::Error last{Errc::kUnavailable, "no source was given for the cover"};
  for (const auto& source : sources) {
    auto image = co_await cover_from(source);
    if (image && core::sha256(image->bytes) == *record_.song.cover) co_return std::move(*image);
    last = image ? core::Error{Errc::kCorrupted, "the source's cover does not match the record"}
                 : std::move(image).error();
  }
  co_return std::unexpected(std::move(last));
}

core::Task<Result<core::Image>> Puller::cover_from(kademlia::Contact source) {
  const auto window = replicas_.window(source.id, clock_.now());
  const auto& song = record_.song;
  core::Image image;
  for (bool more = true; more;) {
    const auto slot = co_await window->acquire(peers::kPieceBytes);
    const auto began = clock_.now();
    const auto before = image.bytes.size();
    KADENZA_CO_TRY(more, co_await replicas_.read_cover(source, song.id, song.audio, slot->bytes(), image,
                                                       began + kReadTimeout));
    const auto backoff = slot->delivered(image.bytes.size() - before, clock_.now() - began);
    if (backoff > core::Duration()) co_await timers_.sleep_until(clock_.now() + backoff);
    transfer_.received += image.bytes.size() - before;
  }
  co_return image;
}

}  // namespace kadenza::distributed::replication
