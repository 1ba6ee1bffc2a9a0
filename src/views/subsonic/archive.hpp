// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/listeners.hpp"
#include "views/subsonic/call.hpp"

namespace kadenza::views::subsonic {

/// Sets `call.binary` to a streamed ZIP file with the original files of an album or playlist, or of
/// `call.directory` if that is set. The response has no length and supports no ranges. kNotFound for an
/// artist.
Outcome send_archive(Call& call, core::ItemRef item);

}  // namespace kadenza::views::subsonic
