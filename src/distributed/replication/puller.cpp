// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/puller.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <span>
#include <utility>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/experimental/channel.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "distributed/replication/read_window.hpp"
#include "distributed/streaming/verify_chunks.hpp"
#include "distributed/transfer/basis.hpp"
#include "distributed/transfer/local_covers.hpp"

namespace kadenza::distributed::replication {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::Result;
using Bytes = std::vector<std::uint8_t>;

/// The window keeps reads far shorter than this on any working link.
constexpr auto kReadTimeout = std::chrono::seconds(30);
constexpr std::uint64_t kLocalReadBytes = 16 * core::kChunkBytes;
/// Deltas are not pipelined, so they end after this much without a match, beyond a new cover and what the
/// file has grown by.
constexpr std::uint64_t kUnmatchedBytesMax = 4U << 20U;
/// The first read of a cover is for its size.
constexpr std::uint64_t kCoverProbeBytes = 512;
/// A smaller cover is sent faster than it is extracted.
constexpr std::uint64_t kLargeCoverBytes = 16U << 10U;
/// A smaller file is sent faster than the replicas agree on who reads it.
constexpr std::uint64_t kSourceTurnBytesMin = 32U << 10U;
constexpr auto kCoverClaimPoll = std::chrono::milliseconds(20);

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

bool is_congestion(const core::Error& error) {
  return error.code == Errc::kDeadlineExceeded || error.code == Errc::kTooManyRequests;
}

bool is_lost(const core::Error& error) {
  return error.code == Errc::kNotFound || error.code == Errc::kCorrupted;
}

/// Chunks that all equal those of the basis, as after an edit within the tags' padding, or that all differ.
struct ChunkRun {
  bool equal = false;
  std::uint64_t end = 0;
};

/// The run that begins at `offset`, up to the size of a segment.
ChunkRun chunk_run(const core::SongRecord& record, const core::SongRecord& basis, std::uint64_t offset) {
  const auto is_equal = [&](std::uint64_t at) {
    const auto chunk = at / core::kChunkBytes;
    return chunk < std::min(record.chunks.size(), basis.chunks.size()) &&
           record.chunks[chunk] == basis.chunks[chunk];
  };
  const auto last = std::min<std::uint64_t>(record.song.size, offset + transfer::kSegmentBytesMax);
  ChunkRun run{is_equal(offset), offset};
  while (run.end < last && is_equal(run.end) == run.equal)
    run.end = std::min(last, run.end + core::kChunkBytes);
  return run;
}

}  // namespace

core::Task<Result<std::optional<core::Image>>> Puller::pull(const std::vector<kademlia::Contact>& sources,
                                                            const std::vector<kademlia::Contact>& all_nodes) {
  if (parts_.traffic != Traffic::kForeground) {  // the cover may come with the audio
    const auto& song = record_.song;
    const bool may_be_cover = song.attachment && !song.cover && song.size >= kLargeCoverBytes &&
                              song.size <= transfer::kCoverBytesMax;
    if (may_be_cover) co_await claim_cover(song.audio);
    KADENZA_CO_TRY_VOID(co_await audio(sources));
    auto image = co_await cover(sources);
    if (image || !is_lost(image.error())) co_return image;
    auto own = co_await parts_.songs.cover_of(song.id);  // only the audio may be corrupt
    if (own && core::sha256(own->bytes) == song.cover) co_return std::move(*own);
    auto embedded = co_await transfer::embedded_cover(*transfer_.file, song, parts_.clock);
    transfer_.writable = false;  // examining it has ended the writing
    if (embedded) co_return embedded;
    if (all_nodes.empty()) co_return image;
    image = co_await cover(all_nodes);
    if (!image && is_lost(image.error())) co_return std::nullopt;
    co_return image;
  }
  using asio::experimental::awaitable_operators::operator&&;
  auto both = cover(sources) && audio(sources);
  auto [image, written] = co_await std::move(both);
  if (!written) co_return std::unexpected(std::move(written).error());
  co_return std::move(image);
}

core::Task<Result<void>> Puller::audio(const std::vector<kademlia::Contact>& sources) {
  auto result = co_await copy_local(record_.song.audio, record_.song.size);
  if (result || !transfer_.writable) co_return result;
  co_await await_source_turn(sources);
  const auto basis = co_await transfer::find_basis(parts_.songs, parts_.rows, record_.song);
  result = core::fail(Errc::kUnavailable, "no source was given for the song");
  while (true) {
    const auto before = transfer_.verified;
    for (const auto& source : sources) {
      if (basis) {
        result = co_await patch_from(source, *basis);
        if (!transfer_.writable) co_return result;
        // A source that spares its uplink is not asked for the whole file instead.
        if (!result && result.error().code == Errc::kTooManyRequests) continue;
      }
      result = co_await audio_from(source);
      if (result || !transfer_.writable) co_return result;
    }
    if (transfer_.verified == before) co_return result;
  }
}

core::Task<void> Puller::await_source_turn(std::vector<kademlia::Contact> sources) {
  const auto& song = record_.song;
  if (!parts_.source_turn || parts_.traffic != Traffic::kBackground || song.size < kSourceTurnBytesMin ||
      sources.empty() || song.source != sources.back().id)
    co_return;
  sources.pop_back();
  co_await parts_.source_turn->wait(transfer_, std::move(sources));
}

core::Task<Result<void>> Puller::copy_local(core::Digest file, std::uint64_t end) {
  while (transfer_.verified < end) {
    const core::ByteRange range{transfer_.verified, std::min(end - transfer_.verified, kLocalReadBytes)};
    KADENZA_CO_TRY(auto bytes, co_await parts_.songs.read_file(file, range));
    KADENZA_CO_TRY_VOID(co_await write_chunks(bytes));
    transfer_.received += range.length;
  }
  co_return Result<void>();
}

struct Puller::Patched {
  Bytes bytes;  ///< the start of the segment, not verified
  std::uint64_t delta_bytes = 0;
  bool near_limit = false;  ///< so a much longer segment would not have fitted
};

core::Task<Result<void>> Puller::patch_from(kademlia::Contact source, const core::SongRecord& basis) {
  const auto size = record_.song.size;
  const std::uint64_t new_cover = record_.song.cover != basis.song.cover ? transfer::kCoverBytesMax : 0;
  const auto unmatched_max = kUnmatchedBytesMax + new_cover + size - std::min(size, basis.song.size);
  std::uint64_t unmatched = 0, length = transfer::kSegmentBytesMax;
  Bytes unverified;
  while (transfer_.verified < size && unmatched <= unmatched_max) {
    const auto run = chunk_run(record_, basis, transfer_.verified);
    if (run.equal) {
      KADENZA_CO_TRY_VOID(co_await copy_local(basis.song.audio, run.end));
      continue;
    }
    const auto offset = transfer_.verified + unverified.size();
    const core::ByteRange segment{offset, std::min(length, run.end - offset)};
    KADENZA_CO_TRY(const auto patched, co_await patch_segment(source, basis.song, segment));
    const std::uint64_t got = patched.bytes.size();
    unmatched = patched.delta_bytes >= got ? unmatched + got : 0;
    length = transfer::kSegmentBytesMax;
    if (patched.near_limit) length = std::clamp<std::uint64_t>(2 * got, core::kChunkBytes, length);
    transfer_.received += got;
    unverified.insert(unverified.end(), patched.bytes.begin(), patched.bytes.end());
    KADENZA_CO_TRY_VOID(co_await write_chunks(unverified));
    unverified.shrink_to_fit();
  }
  co_return Result<void>();
}

core::Task<Result<Puller::Patched>> Puller::patch_segment(kademlia::Contact source, const core::Song& basis,
                                                          core::ByteRange segment) {
  // First, so that the window also bounds how many segments are in memory.
  const auto window = parts_.replicas.window(source.id, parts_.clock.now());
  const auto slot = co_await window->acquire(peers::kPieceBytes);
  KADENZA_CO_TRY(const auto old,
                 co_await transfer::read_basis(parts_.songs, basis, record_.song.size, segment));
  KADENZA_CO_TRY(const auto signature,
                 co_await core::run_on(parts_.blocking, [&old] { return transfer::make_signature(old); }));
  const auto began = parts_.clock.now();
  auto delta = co_await parts_.replicas.read_delta(source, record_.song, segment, signature, slot->bytes(),
                                                   began + kReadTimeout, parts_.traffic);
  if (!delta && is_congestion(delta.error())) slot->timed_out();
  if (!delta) co_return std::unexpected(std::move(delta).error());
  Patched patched{{}, delta->size(), delta->size() >= slot->bytes() / 2};
  if (patched.near_limit) {  // the time of a short reply says nothing about the link
    const auto backoff = slot->delivered(delta->size(), parts_.clock.now() - began);
    if (backoff > core::Duration()) co_await parts_.timers.sleep_until(parts_.clock.now() + backoff);
  }
  KADENZA_CO_TRY(patched.bytes, co_await core::run_on(parts_.blocking, [&] {
                   return transfer::apply_delta(old, *delta, segment.length);
                 }));
  if (patched.bytes.size() < std::min(segment.length, slot->bytes())) co_return wrong_bytes();
  co_return patched;
}

core::Task<Result<void>> Puller::audio_from(kademlia::Contact source) {
  const auto executor = co_await asio::this_coro::executor;
  const auto window = parts_.replicas.window(source.id, parts_.clock.now());
  const auto size = record_.song.size;
  Pipeline pipeline;
  std::uint64_t requested = transfer_.verified;
  const auto request = [&](std::unique_ptr<ReadWindow::Slot> slot) {
    const core::ByteRange range{requested, slot->bytes()};
    requested += range.length;
    const auto piece = pipeline.pieces.emplace_back(std::make_shared<Piece>(executor, std::move(slot)));
    auto fetch = [piece, &replicas = parts_.replicas, &clock = parts_.clock, &timers = parts_.timers,
                  song = record_.song, traffic = parts_.traffic, source, range]() -> core::Task<void> {
      const auto began = clock.now();
      auto bytes = co_await replicas.read_audio(source, song, range, began + kReadTimeout, traffic);
      if (bytes) {
        const auto backoff = piece->slot->delivered(bytes->size(), clock.now() - began);
        if (backoff > core::Duration()) co_await timers.sleep_until(clock.now() + backoff);
      }
      if (!bytes && is_congestion(bytes.error())) piece->slot->timed_out();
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
    if (record_.song.source != source.id) transfer_.wants_source = false;  // the others can read there too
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
  core::Error last{Errc::kNotFound, "no source was given for the cover"};
  for (const auto& source : sources) {
    auto image = co_await cover_from(source);
    if (image && core::sha256(image->bytes) == *record_.song.cover) co_return std::move(*image);
    if (!is_lost(last)) continue;  // an earlier source may still have it
    last = image ? core::Error{Errc::kCorrupted, "the source's cover does not match the record"}
                 : std::move(image).error();
  }
  co_return std::unexpected(std::move(last));
}

core::Task<Result<core::Image>> Puller::cover_from(kademlia::Contact source) {
  const auto window = parts_.replicas.window(source.id, parts_.clock.now());
  const auto& song = record_.song;
  PartialCover partial;
  const auto& bytes = partial.image.bytes;
  while (partial.more) {
    auto slot = co_await window->acquire(peers::kPieceBytes);
    const auto began = parts_.clock.now();
    const auto before = bytes.size();
    const auto length = before == 0 ? kCoverProbeBytes : slot->bytes();
    KADENZA_CO_TRY_VOID(co_await parts_.replicas.read_cover(source, song.id, song.audio, length, partial,
                                                            began + kReadTimeout, parts_.traffic));
    const auto backoff = slot->delivered(bytes.size() - before, parts_.clock.now() - began);
    if (backoff > core::Duration()) co_await parts_.timers.sleep_until(parts_.clock.now() + backoff);
    transfer_.received += bytes.size() - before;
    slot.reset();
    if (before > 0 || !partial.more) continue;
    auto local = co_await local_cover(partial.size);
    if (local) co_return core::Image{partial.image.content_type, std::move(local->bytes)};
  }
  co_return std::move(partial.image);
}

core::Task<std::optional<core::Image>> Puller::local_cover(std::uint64_t size) {
  const auto hash = *record_.song.cover;
  auto image = co_await transfer::stored_cover(parts_.songs, hash, size);
  if (image || parts_.traffic == Traffic::kForeground || size < kLargeCoverBytes || cover_claim_)
    co_return image;
  // The songs of an album arrive together. One gets the cover, and the others find it in the store.
  co_await claim_cover(hash);
  image = co_await transfer::stored_cover(parts_.songs, hash, size);
  if (!image) co_return co_await transfer::embedded_cover(*transfer_.file, record_.song, parts_.clock);
  cover_claim_.reset();
  co_return image;
}

core::Task<void> Puller::claim_cover(core::Digest hash) {
  while (true) {
    cover_claim_ = parts_.transfers.claim_cover(hash);
    if (cover_claim_) co_return;
    co_await parts_.timers.sleep_until(parts_.clock.now() + kCoverClaimPoll);
  }
}

}  // namespace kadenza::distributed::replication
