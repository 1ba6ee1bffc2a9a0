// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <vector>

namespace kadenza::services::media {

/// A valid WAV file with one second of silence. A failure to parse it is a failure of the host.
std::vector<std::uint8_t> reference_file();

}  // namespace kadenza::services::media
