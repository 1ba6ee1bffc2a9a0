// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>

#include "core/error.hpp"
#include "core/task.hpp"

namespace kadenza::services::listeners {

using IndexedJob = std::function<core::Task<core::Result<void>>(std::size_t index)>;

/// Runs job(0) to job(count - 1), a few at a time, on the caller's strand. Starts none after a failure, and
/// returns the first failure once all have ended, even if the caller is cancelled.
core::Task<core::Result<void>> in_parallel(std::size_t count, IndexedJob job);

}  // namespace kadenza::services::listeners
