// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/audio_stream.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"

namespace kadenza::views {

/// A few seconds of a song's stored bytes from a frame on, after a line of JSON that tells a decoder about
/// them (docs/reference/segments.md).
struct AudioSegment {
  static constexpr std::string_view kContentType = "application/vnd.kadenza.segment";

  std::string head;
  core::ByteRange audio;
  std::string etag;  ///< equal on nodes whose bodies may be joined
};

/// For a request with `at_ms` or `at_byte`. kNotFound if the song has no seek table now, or no such point.
core::Task<core::Result<AudioSegment>> audio_segment(Environment& environment, const Request& request,
                                                     const core::Song& song);

}  // namespace kadenza::views
