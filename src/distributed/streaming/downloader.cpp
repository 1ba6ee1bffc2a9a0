// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/downloader.hpp"

#include <algorithm>
#include <chrono>

#include <boost/asio/experimental/concurrent_channel.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/spawn.hpp"
#include "distributed/streaming/song_cache.hpp"
#include "distributed/streaming/verify_chunks.hpp"
#include "services/blobs/blob_store.hpp"

namespace kadenza::distributed::streaming {
namespace {

/// Only ends a read that a live connection never answers. No listener waits that long for one.
constexpr auto kScheduledReadTimeout = std::chrono::seconds(30);
/// What a slow disk may leave waiting in memory to be cached; with more under way, chunks are not kept.
constexpr std::size_t kKeepingMax = 16U << 20U;
constexpr std::size_t kShownSourcesMax = 64;

std::shared_ptr<CachedSong> find_cached(SongCache& cache, const core::Song& song) {
  auto cached = cache.find(song.id);
  return cached && cached->record()->song.audio == song.audio ? cached : nullptr;
}

}  // namespace

struct Downloader::Cursor {
  explicit Cursor(const boost::asio::any_io_executor& executor) : woken(executor, 1) {}

  std::shared_ptr<SongDownload> download;
  Reader* reader = nullptr;
  core::Instant wake_at{};
  boost::asio::experimental::concurrent_channel<void(boost::system::error_code)> woken;
};

std::shared_ptr<Downloader::Cursor> Downloader::open(const Piece& first, const std::vector<Source>& sources,
                                                     core::ByteRange range,
                                                     const boost::asio::any_io_executor& executor) {
  auto all = sources;
  for (const auto& reader : first.readers) all.push_back(parts_.listener(reader));
  auto cursor = std::make_shared<Cursor>(executor);
  std::unique_lock lock(mutex_);
  cursor->download = scheduler_.download(first.record, parts_.clock.now());
  auto& download = *cursor->download;
  if (parts_.cache != nullptr && !download.is_cached) {
    download.is_cached = [cache = parts_.cache, record = first.record](std::uint64_t chunk) {
      const auto cached = find_cached(*cache, record->song);
      return cached && cached->marks()->test(chunk);
    };
  }
  for (const auto& source : all) scheduler_.add_source(download, source);
  if (auto* answered = download.sources.find(first.source.id, false)) {
    answered->status = SourceState::Status::kServing;
    answered->cache_only = first.cached;
  }
  cursor->reader = &scheduler_.open(download, range, parts_.clock.now());
  if (!first.chunk.bytes.empty()) download.add_chunk(first.chunk);
  proceed(std::move(lock));
  return cursor;
}

void Downloader::add_sources(Cursor& cursor, const std::vector<Source>& sources) {
  std::unique_lock lock(mutex_);
  for (const auto& source : sources) scheduler_.add_source(*cursor.download, source);
  proceed(std::move(lock));
}

std::optional<core::Result<Chunk>> Downloader::chunk_at(const Cursor& cursor) const {
  const auto& download = *cursor.download;
  const auto index = cursor.reader->position / core::kChunkBytes;
  const auto& state = download.chunks.at(index);
  if (state.done) {
    if (download.is_buffering(*cursor.reader, parts_.clock.now())) return std::nullopt;
    return Chunk{index, state.chunk.buffer, state.chunk.bytes};
  }
  if (auto error = download.sources.final_error(index, state.corrupt_on))
    return std::unexpected(std::move(*error));
  return std::nullopt;
}

core::Task<core::Result<std::optional<Chunk>>> Downloader::wait(std::shared_ptr<Cursor> cursor,
                                                                core::Instant until) {
  auto& download = *cursor->download;
  while (true) {
    std::optional<core::Result<Chunk>> there;
    {
      std::unique_lock lock(mutex_);
      there = chunk_at(*cursor);
      if (!there && parts_.clock.now() >= until) co_return std::nullopt;
      if (!there && !std::ranges::contains(waiting_, cursor.get())) waiting_.push_back(cursor.get());
      cursor->wake_at = until;
      if (!there && until < timer_at_) proceed(std::move(lock));
    }
    if (!there) {
      co_await cursor->woken.async_receive(boost::asio::use_awaitable);
      continue;
    }
    if (!*there) co_return std::unexpected(std::move(*there).error());
    const Chunk& chunk = **there;
    if (!chunk.bytes.empty()) co_return chunk;
    auto cached = co_await read_cached(download.record, download.range_of(chunk.index));
    if (cached) co_return cached;
    std::unique_lock lock(mutex_);
    download.reset(chunk.index);
    proceed(std::move(lock));
  }
}

core::Task<std::optional<Chunk>> Downloader::read_cached(std::shared_ptr<const core::SongRecord> record,
                                                         core::ByteRange range) {
  const auto song = find_cached(*parts_.cache, record->song);
  if (!song || !song->holds(range)) co_return std::nullopt;
  auto read = co_await core::run_on(parts_.blocking, [this, song, range] {
    auto bytes = services::blobs::read_range(song->file()->get(), range);
    if (bytes && !verify_chunks(*song->record(), range.offset, *bytes))
      bytes = core::fail(core::Errc::kCorrupted);
    if (!bytes) parts_.cache->remove(song->record()->song.id, song->record()->song.audio);
    return bytes;
  });
  if (!read) co_return std::nullopt;
  const auto buffer = std::make_shared<const std::vector<std::uint8_t>>(std::move(*read));
  co_return Chunk{range.offset / core::kChunkBytes, buffer, *buffer};
}

core::Error Downloader::last_error(const Cursor& cursor) const {
  const std::lock_guard lock(mutex_);
  return cursor.download->sources.last_error();
}

void Downloader::advance(Cursor& cursor, std::uint64_t bytes) {
  std::unique_lock lock(mutex_);
  const auto window_end = cursor.reader->window_end;
  scheduler_.advance(*cursor.download, *cursor.reader, bytes, parts_.clock.now());
  if (cursor.reader->window_end != window_end) proceed(std::move(lock));
}

void Downloader::close(Cursor& cursor) {
  const std::lock_guard lock(mutex_);
  std::erase(waiting_, &cursor);
  scheduler_.close(*cursor.download, *std::exchange(cursor.reader, nullptr));
}

void Downloader::proceed(std::unique_lock<std::mutex> lock) {
  const auto now = parts_.clock.now();
  auto reads = scheduler_.plan(now);
  auto next = scheduler_.next_plan(now).value_or(core::Instant::max());
  std::erase_if(waiting_, [&](Cursor* cursor) {
    if (now < cursor->wake_at && !chunk_at(*cursor)) {
      next = std::min(next, cursor->wake_at);
      return false;
    }
    cursor->woken.try_send(boost::system::error_code());
    return true;
  });
  const bool needs_timer = next < timer_at_;
  if (needs_timer) timer_at_ = next;
  lock.unlock();
  const auto self = shared_from_this();
  for (auto& read : reads)
    core::spawn(parts_.executor,
                [self, one = std::move(read)]() mutable { return self->fetch(std::move(one)); });
  if (needs_timer) core::spawn(parts_.executor, [self, next] { return self->proceed_at(next); });
}

core::Task<void> Downloader::proceed_at(core::Instant when) {
  co_await parts_.timers.sleep_until(when);
  std::unique_lock lock(mutex_);
  if (timer_at_ != when) co_return;  // an earlier timer has taken over
  timer_at_ = core::Instant::max();
  proceed(std::move(lock));
}

core::Task<void> Downloader::fetch(ScheduledRead read) {
  // Replicas remember a reader for minutes, so it need not say so with every read.
  read.request.shares = read.request.with_readers && parts_.shares();
  const auto deadline = parts_.clock.now() + kScheduledReadTimeout;
  auto piece = co_await parts_.replicas.read(read.contact, read.request, deadline);
  if (!piece) {
    std::unique_lock lock(mutex_);
    scheduler_.failed(read, piece.error(), parts_.clock.now());
    proceed(std::move(lock));
    co_return;
  }
  std::vector<Source> listeners;
  for (const auto& reader : piece->readers) listeners.push_back(parts_.listener(reader));
  const CheckedReply reply(read, std::move(*piece));
  if (!reply.corrupt.empty()) {
    core::log::warn("node {} returned corrupt data for song {}; failing over to another replica",
                    read.contact.id.text(), read.request.song.text());
  }
  std::unique_lock lock(mutex_);
  auto completed = scheduler_.answered(read, reply, parts_.clock.now());
  for (const auto& listener : listeners) scheduler_.add_source(*read.download, listener);
  // Under the lock, so that the disk has been told before a stream ends.
  if (!completed.empty()) keep(read.download->record, std::move(completed));
  proceed(std::move(lock));
}

void Downloader::keep(std::shared_ptr<const core::SongRecord> record, std::vector<Chunk> chunks) {
  if (parts_.cache == nullptr || keeping_ >= kKeepingMax) return;
  // A restore reads each byte once, and no listener asks for a folder's hold. Only the record is needed
  // again.
  if (const auto hold = core::Hold::of(record->song); hold && !hold->folder.empty()) {
    if (parts_.cache->find(record->song.id)) return;
    chunks.clear();
  }
  const auto bytes = chunks.size() * core::kChunkBytes;
  keeping_ += bytes;
  auto write = [self = shared_from_this(), of = std::move(record), all = std::move(chunks), bytes] {
    if (const auto song = self->parts_.cache->entry(of)) {
      for (const auto& chunk : all) song->put(chunk.index * core::kChunkBytes, chunk.bytes);
    }
    self->keeping_ -= bytes;
  };
  boost::asio::post(parts_.blocking, std::move(write));
}

void Downloader::count(const StreamingCounters& more) {
  const std::lock_guard lock(mutex_);
  auto& counters = scheduler_.counters();
  counters.pieces += more.pieces;
  counters.bytes += more.bytes;
  counters.hedged += more.hedged;
  counters.corrupt += more.corrupt;
}

StreamingCounters Downloader::counters() {
  const std::lock_guard lock(mutex_);
  return scheduler_.counters();
}

std::uint64_t Downloader::read_ahead() const {
  const std::lock_guard lock(mutex_);
  return scheduler_.read_ahead();
}

std::uint64_t Downloader::fetching(const core::SongId& song, std::uint64_t first) const {
  const std::lock_guard lock(mutex_);
  const auto* download = scheduler_.find(song);
  if (download == nullptr) return 0;
  CachedChunks chunks{.first = first};
  // Also beyond the window, or whoever is slightly ahead would fetch every chunk from the replicas.
  for (const auto& reader : download->readers) {
    const auto end = std::min(reader.window_end + SongDownload::kAheadMax, reader.end);
    for (auto chunk = reader.position / core::kChunkBytes; chunk * core::kChunkBytes < end; ++chunk)
      chunks.fetching |= chunks.bit(chunk);
  }
  return chunks.fetching;
}

core::SongSources Downloader::sources_of(const core::SongId& song) const {
  core::SongSources result;
  const std::lock_guard lock(mutex_);
  const auto now = parts_.clock.now();
  const auto* download = scheduler_.find(song);
  if (download == nullptr) return result;
  const auto supply = download->sources.supply(true, now);
  const auto is_fetching = [download](const Reader& one) { return download->first_missing(one).has_value(); };
  result.waiting =
      supply && *supply < download->bytes_per_second() && std::ranges::any_of(download->readers, is_fetching);
  for (const auto& state : download->sources.all()) {
    if (state.bytes == 0) continue;
    result.sources.push_back({.node = state.source.contact.id,
                              .replica = !state.is_listener() && !state.cache_only,
                              .bytes = state.bytes,
                              .bytes_per_second = static_cast<std::uint64_t>(state.recent_rate(now))});
  }
  std::ranges::stable_sort(result.sources, std::greater(), &core::SongSource::bytes_per_second);
  result.sources.resize(std::min(result.sources.size(), kShownSourcesMax));
  return result;
}

}  // namespace kadenza::distributed::streaming
