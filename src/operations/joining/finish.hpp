// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"

namespace kadenza::services::library {
class LocalLibrary;
}

namespace kadenza::operations {

class ClusterAccess;

/// Completes a pending join at startup, if the data folder has a marker file of pending.hpp. `cluster` is
/// open and serves nothing yet. Each step can be repeated, and after an error the node must not start. Blocks
/// its thread on small files.
core::Task<core::Result<void>> finish_join(std::filesystem::path data,
                                           services::library::LocalLibrary& library, ClusterAccess& cluster,
                                           const core::Clock& clock);

}  // namespace kadenza::operations
