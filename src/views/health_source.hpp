// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

#include "core/error.hpp"
#include "core/health.hpp"
#include "core/task.hpp"

namespace kadenza::views {

/// The HTTP server's interface to health checks of the library and of this node's audio disk. Thread-safe.
class HealthSource {
 public:
  virtual ~HealthSource() = default;

  /// Runs a check and returns the JSON of GET /api/v1/health.
  virtual core::Task<core::Result<std::string>> report() = 0;
  /// The last check; null before the first. Starts another in the background if it is old. Never blocks.
  virtual std::shared_ptr<const core::LibraryHealth> recent() = 0;
  /// Never blocks.
  virtual core::DiskStatus disk() const = 0;
};

}  // namespace kadenza::views
