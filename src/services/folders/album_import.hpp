// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>

#include "core/background.hpp"
#include "services/folders/scan_progress.hpp"

namespace kadenza::services::folders {

/// Imports every album that the walk found changed, with checkpoints on the way. On the strand of `workers`.
/// They share `scan`, because they may outlast a call that is cancelled.
core::Task<core::Result<void>> import_albums(std::shared_ptr<ScanProgress> scan, core::Background& workers);

}  // namespace kadenza::services::folders
