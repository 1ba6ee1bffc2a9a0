// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/task.hpp"

namespace kadenza::views {

struct ProblemGauge {
  std::string id;
  bool is_error = false;
  core::WallTime since{};
};

/// The HTTP server's interface to the node's list of problems. Thread-safe.
class ProblemSource {
 public:
  virtual ~ProblemSource() = default;

  /// Runs a check and returns the JSON of GET /api/v1/doctor.
  virtual core::Task<std::string> findings() = 0;
  /// Likewise for GET /api/v1/safety.
  virtual core::Task<std::string> safety() = 0;
  /// The JSON of GET /api/v1/problems. Never blocks.
  virtual std::string alerts() const = 0;
  /// The same problems. Never blocks.
  virtual std::vector<ProblemGauge> gauges() const = 0;
};

}  // namespace kadenza::views
