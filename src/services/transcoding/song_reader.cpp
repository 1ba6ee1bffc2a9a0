// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/song_reader.hpp"

#include <algorithm>
#include <utility>

#include "core/reopen_song.hpp"

namespace kadenza::services::transcoding {

core::Task<core::Result<void>> SongReader::read(std::uint64_t offset, std::span<std::uint8_t> out,
                                                core::Deadline deadline) {
  constexpr std::uint64_t kWindowBytesMax = 4 << 20;
  bool may_retry = true;
  while (!out.empty()) {
    if (!stream_ || left_.offset != offset || left_.length == 0) {
      // A demuxer's jumps fetch little; sequential reading earns read-ahead.
      window_ = left_.offset == offset ? std::min(4 * window_, kWindowBytesMax) : 0;
      window_ = std::max<std::uint64_t>(window_, out.size());
      left_ = {offset, std::min(window_, size_ - offset)};
      stream_.reset();
      auto opening = retries_ ? core::reopen_song(library_, clock_, id_, audio_, left_, deadline)
                              : library_.open(id_, audio_, left_, deadline);
      KADENZA_CO_TRY(stream_, co_await std::move(opening));
    }
    auto got = co_await stream_->read(out, deadline);
    if (got && *got == 0)
      got = core::fail(core::Errc::kCorrupted, "The stored copy of the song is too short.");
    if (!got) {
      stream_.reset();
      if (got.error().code != core::Errc::kCancelled && std::exchange(may_retry, false)) continue;
      co_return std::unexpected(std::move(got).error());
    }
    out = out.subspan(*got);
    offset += *got;
    left_ = {offset, left_.length - *got};
  }
  co_return core::Result<void>();
}

}  // namespace kadenza::services::transcoding
