// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/listeners.hpp"
#include "views/subsonic/call.hpp"

namespace kadenza::views::subsonic {

/// Sets `call.binary` to a ZIP file with the originals of an album or playlist.
Outcome send_archive(Call& call, core::ItemRef item);

}  // namespace kadenza::views::subsonic
