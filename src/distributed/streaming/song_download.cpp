// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/song_download.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "distributed/streaming/verify_chunks.hpp"

namespace kadenza::distributed::streaming {
namespace {

using namespace std::chrono_literals;
using core::kChunkBytes;

/// For files without a duration, such as those of a backup.
constexpr double kAssumedBytesPerSecond = 125'000;
constexpr double kBufferedSeconds = 3;
constexpr core::Duration kBufferingMax = 5s, kUnansweredListenerTime = 1200ms;

double mean_rate(const core::Song& song) {
  const std::chrono::duration<double> duration = song.properties.duration;
  return duration.count() > 0 ? static_cast<double>(song.size) / duration.count() : kAssumedBytesPerSecond;
}

core::Duration playing_time(std::uint64_t bytes, double rate) {
  const std::chrono::duration<double> seconds(static_cast<double>(bytes) / rate);
  return std::chrono::duration_cast<core::Duration>(seconds);
}

std::uint64_t round_up(std::uint64_t value, std::uint64_t unit) {
  return (value + unit - 1) / unit * unit;
}

bool needs_chunk(const Reader& reader, std::uint64_t chunk) {
  return reader.position < reader.window_end && chunk >= reader.position / kChunkBytes &&
         chunk * kChunkBytes < reader.window_end;
}

}  // namespace

std::uint64_t Reader::read_ahead() const {
  return window_end - std::min(window_end, round_up(position + 1, kChunkBytes));
}

SongDownload::SongDownload(std::shared_ptr<const core::SongRecord> of)
    : record(std::move(of)), bytes_per_second_(mean_rate(record->song)) {}

void SongDownload::extend_window(Reader& reader, bool may_read_ahead) {
  const auto ahead =
      sharing ? kAheadMax : std::min(kAheadMax, kAheadAtFirst + 2 * (reader.position - reader.begin));
  // In steps of the largest request, or a fast source would be asked for one chunk at a time.
  const auto wanted = may_read_ahead ? round_up(reader.position + ahead, kRequestBytesMax)
                                     : round_up(reader.position + 1, kChunkBytes);
  const auto from = std::max(reader.window_end, reader.position);
  reader.window_end = std::min(std::max(from, wanted), reader.end);
  if (from >= reader.window_end) return;
  for (auto chunk = from / kChunkBytes; chunk * kChunkBytes < reader.window_end; ++chunk) {
    const auto [entry, is_new] = chunks.try_emplace(chunk);
    if (!is_new) continue;
    entry->second.done = is_cached && is_cached(chunk);
    if (!entry->second.done) reset(chunk);
  }
}

void SongDownload::trim() {
  std::erase_if(chunks, [this](const auto& entry) {
    return std::ranges::none_of(readers, [&](const auto& one) { return needs_chunk(one, entry.first); });
  });
}

void SongDownload::advance(Reader& reader, std::uint64_t bytes, core::Instant now) const {
  reader.position += bytes;
  reader.dry_at = std::max(reader.dry_at, now) + playing_time(bytes, bytes_per_second_);
}

std::optional<std::uint64_t> SongDownload::first_missing(const Reader& reader) const {
  auto entry = chunks.lower_bound(reader.position / kChunkBytes);
  for (; entry != chunks.end() && needs_chunk(reader, entry->first); ++entry) {
    if (!entry->second.done) return entry->first;
  }
  return std::nullopt;
}

core::Instant SongDownload::due(const Reader& reader, std::uint64_t chunk, core::Instant now) const {
  if (!needs_chunk(reader, chunk)) return core::Instant::max();
  const auto distance = std::max(chunk * kChunkBytes, reader.position) - reader.position;
  return std::max(reader.dry_at, now) + playing_time(distance, bytes_per_second_);
}

bool SongDownload::is_crowded(core::Instant now) const {
  const bool is_new = !readers.empty() && now - readers.back().opened < kUnansweredListenerTime;
  return std::ranges::any_of(sources.all(), [is_new](const SourceState& source) {
    return source.is_listener() &&
           (source.status == SourceState::Status::kUnknown ? is_new : source.cached.fetching != 0);
  });
}

bool SongDownload::is_buffering(const Reader& reader, core::Instant now) const {
  if (reader.has_started() || now - reader.opened >= kBufferingMax || !is_crowded(now)) return false;
  const auto missing = first_missing(reader);
  const auto wanted =
      std::min(static_cast<std::uint64_t>(kBufferedSeconds * bytes_per_second_), kAheadMax / 2);
  return missing && *missing * kChunkBytes < reader.position + wanted;
}

std::optional<Chunk> SongDownload::add_blocks(std::uint64_t offset, std::span<const std::uint8_t> bytes) {
  const auto index = offset / kChunkBytes;
  const auto found = chunks.find(index);
  if (found == chunks.end() || found->second.done) return std::nullopt;
  auto& state = found->second;
  const auto range = range_of(index);
  state.partial.resize(range.length);
  const auto inside = offset - range.offset;
  std::ranges::copy(bytes, std::span(state.partial).subspan(inside).begin());
  for (auto at = inside; at < inside + bytes.size(); at += kBlockBytes)
    state.missing &= ~(1U << (at / kBlockBytes));
  if (state.missing != 0) return std::nullopt;
  if (!verify_chunks(*record, range.offset, state.partial)) {
    whole_chunks = true;
    reset(index);
    return std::nullopt;
  }
  auto buffer = std::make_shared<const std::vector<std::uint8_t>>(std::move(state.partial));
  Chunk chunk{index, buffer, *buffer};
  add_chunk(chunk);
  return chunk;
}

void SongDownload::add_chunk(Chunk chunk) {
  const auto found = chunks.find(chunk.index);
  if (found != chunks.end()) found->second = {.done = true, .chunk = std::move(chunk)};
}

void SongDownload::reset(std::uint64_t chunk) {
  const auto found = chunks.find(chunk);
  if (found == chunks.end()) return;
  found->second.done = false;
  found->second.missing = (1U << (round_up(range_of(chunk).length, kBlockBytes) / kBlockBytes)) - 1;
}

core::ByteRange SongDownload::range_of(std::uint64_t chunk) const {
  const auto offset = chunk * kChunkBytes;
  return {offset, std::min<std::uint64_t>(kChunkBytes, record->song.size - offset)};
}

}  // namespace kadenza::distributed::streaming
