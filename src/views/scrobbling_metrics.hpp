// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/scrobbling.hpp"

namespace kadenza::views {

/// Formats the metrics of this node's scrobbling queues as Prometheus text.
std::string scrobbling_metrics(const core::Scrobbling& scrobbling);

}  // namespace kadenza::views
