// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>

#include "core/error.hpp"
#include "core/song.hpp"

namespace kadenza::operations {

/// Visits the songs and holds that an audio folder has sidecars of, for `kadenza rescue`. Blocking; only
/// reads.
core::Result<void> visit_stored_songs(const std::filesystem::path& audio_folder,
                                      const std::function<void(const core::Song&)>& visit);

}  // namespace kadenza::operations
