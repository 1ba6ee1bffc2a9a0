// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <vector>

namespace kadenza::services::media {

/// Returns a valid WAV file with one second of silence, for testing the media worker. If parsing it fails,
/// the fault lies with the host and not with a user's file.
std::vector<std::uint8_t> reference_file();

}  // namespace kadenza::services::media
