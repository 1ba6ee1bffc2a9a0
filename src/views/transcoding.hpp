// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/song.hpp"
#include "core/transcoder.hpp"
#include "views/router.hpp"

/// Serves transcoded audio from core::Transcoder, for both REST and Subsonic.
namespace kadenza::views {

/// Responds with the song in another format. An MP3 or a cached transcode has a length, an ETag and byte
/// ranges; for any other, Range is ignored. With `estimate_length`, a lossy stream gets a length too and is
/// padded with zeros to reach it. Encoder slots are allocated per `request.principal`, or per source for
/// anonymous requests.
core::Task<core::Result<Response>> transcoded_response(Environment& environment, Request& request,
                                                       const core::Song& song, core::TranscodeRequest wanted,
                                                       bool estimate_length = false);

/// Transcodes the song whose id is `request.argument`, with the parameters format, bitrate and offset_ms.
core::Task<Response> get_transcode(Environment& environment, Request& request);

std::vector<Route> transcoding_routes();

}  // namespace kadenza::views
