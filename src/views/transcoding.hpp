// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/song.hpp"
#include "core/transcoder.hpp"
#include "views/router.hpp"

namespace kadenza::views {

/// The song in another format. A cached transcode has a length, an ETag and byte ranges; any other is
/// streamed while it is encoded, and Range is ignored. With `estimate_length` a lossy one gets a length too,
/// and is padded with zeros to reach it. Slots are shared out by `request.principal`, or by source without
/// one.
core::Task<core::Result<Response>> transcoded_response(Environment& environment, Request& request,
                                                       const core::Song& song, core::TranscodeRequest wanted,
                                                       bool estimate_length = false);

/// For the song whose id is `request.argument`, with the parameters format, bitrate and offset_ms.
core::Task<Response> get_transcode(Environment& environment, Request& request);

std::vector<Route> transcoding_routes();

}  // namespace kadenza::views
