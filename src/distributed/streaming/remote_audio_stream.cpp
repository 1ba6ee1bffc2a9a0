// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/streaming/remote_audio_stream.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

#include "core/planted_bugs.hpp"

namespace kadenza::distributed::streaming {

RemoteAudioStream::~RemoteAudioStream() {
  songs_->downloader().close(*cursor_);
}

core::Task<core::Result<std::size_t>> RemoteAudioStream::read(std::span<std::uint8_t> out,
                                                              core::Deadline deadline) {
  if (left_.length == 0 || out.empty()) co_return std::size_t{0};
  if (!current_) {
    KADENZA_CO_TRY(current_, co_await next_chunk(deadline));
  }
  auto filled = take(out);
  // Fewer and larger writes to a fast client: add what is there already.
  while (filled < out.size() && left_.length > 0) {
    auto more = co_await songs_->downloader().wait(cursor_, core::Instant{});
    if (!more || !*more) break;
    current_ = std::move(*more);
    filled += take(out.subspan(filled));
  }
  co_return filled;
}

core::Task<core::Result<Chunk>> RemoteAudioStream::next_chunk(core::Deadline deadline) {
  constexpr auto kLookupInterval = std::chrono::seconds(1);
  auto& downloader = songs_->downloader();
  const auto& clock = songs_->clock();
  if (core::planted(core::PlantedBug::kEndlessFetch)) deadline = core::Deadline::max();
  while (true) {
    auto chunk = co_await downloader.wait(cursor_, std::min(deadline, clock.now() + kLookupInterval));
    if (!chunk && chunk.error().code == core::Errc::kCorrupted) songs_->note_corrupt(id_);
    if (!chunk) co_return std::unexpected(std::move(chunk).error());
    if (*chunk) co_return std::move(**chunk);
    if (clock.now() >= deadline) co_return std::unexpected(downloader.last_error(*cursor_));
    // The song may have moved, or a node may have come back at another address.
    const auto sources = co_await songs_->sources(id_, std::min(deadline, clock.now() + kLookupInterval));
    downloader.add_sources(*cursor_, sources);
  }
}

std::size_t RemoteAudioStream::take(std::span<std::uint8_t> out) {
  const auto rest = current_->bytes.subspan(left_.offset % core::kChunkBytes);
  const auto size = std::min<std::uint64_t>({out.size(), left_.length, rest.size()});
  std::memcpy(out.data(), rest.data(), size);
  left_.offset += size;
  left_.length -= size;
  if (size == rest.size()) current_.reset();
  songs_->downloader().advance(*cursor_, size);
  return size;
}

}  // namespace kadenza::distributed::streaming
