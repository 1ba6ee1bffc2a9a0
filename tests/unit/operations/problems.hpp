// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "operations/doctor/checks.hpp"

namespace kadenza::operations {

/// The findings that need attention, in order: "error ID, warning ID".
inline std::string problems_in(const std::vector<Finding>& findings) {
  std::string text;
  for (const Finding& finding : findings) {
    if (!finding.is_problem()) continue;
    if (!text.empty()) text += ", ";
    text += finding.severity == Finding::Severity::kError ? "error " : "warning ";
    text += finding.detail.id();
  }
  return text;
}

}  // namespace kadenza::operations
