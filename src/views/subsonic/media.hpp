// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "core/song.hpp"
#include "core/transcoder.hpp"
#include "views/subsonic/call.hpp"

/// Helpers for the Subsonic endpoints that send audio or describe how it will be sent.
namespace kadenza::views::subsonic {

/// The encoding that `stream` uses by default if phones and browsers cannot play the song's format; otherwise
/// null.
const core::Encoding* default_encoding(const Call& call, const core::Song& song);

/// Sets `call.binary` to the file as it was uploaded, or to the requested range of it.
Outcome send_original(Call& call, core::SongId song);

/// The song's bit rate in kbit/s, the unit that Subsonic uses.
inline std::uint32_t kbit_of(const core::Song& song) {
  return (song.properties.bit_rate + 500) / 1000;
}

}  // namespace kadenza::views::subsonic
