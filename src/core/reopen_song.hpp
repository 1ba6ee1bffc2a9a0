// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <memory>

#include "core/clock.hpp"
#include "core/music_library.hpp"
#include "core/system_timers.hpp"

namespace kadenza::core {

/// MusicLibrary::open() for a response that has begun. open() fails at once if the song's nodes are offline,
/// but now an error could only break the connection, so kUnavailable is retried until the deadline. `clock`
/// is the system's; it and `library` outlive the call.
inline Task<Result<std::unique_ptr<AudioStream>>> reopen_song(MusicLibrary& library, const Clock& clock,
                                                              SongId id, Digest audio, ByteRange range,
                                                              Deadline deadline) {
  constexpr auto kRetryDelay = std::chrono::milliseconds(250);
  SystemTimers timers;
  while (true) {
    auto stream = co_await library.open(id, audio, range, deadline);
    const auto retry_at = clock.now() + kRetryDelay;
    if (stream || stream.error().code != Errc::kUnavailable || retry_at >= deadline) co_return stream;
    co_await timers.sleep_until(retry_at);
  }
}

}  // namespace kadenza::core
