// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "services/media/media_service.hpp"

namespace kadenza::services::media {

/// Decodes the legacy text of a probe and clears placeholder tags. Without an `encoding`, it is detected from
/// this file alone; in doubt the text stays Western and the probe gets a warning. Pure.
void interpret(Probe& probe, std::string encoding = {});

}  // namespace kadenza::services::media
