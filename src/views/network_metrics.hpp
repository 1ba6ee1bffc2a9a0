// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/health.hpp"
#include "core/network.hpp"

namespace kadenza::views {

/// The network's measurements in the text format of Prometheus. They are counted where they happen, so the
/// registry does not count them again. Pure.
std::string metrics_text(const core::NetworkSnapshot& snapshot);
/// The same of this node's disk and, unless it is null, of a health check.
std::string metrics_text(const core::DiskStatus& disk, const core::LibraryHealth* health);

}  // namespace kadenza::views
