// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/scrobbling.hpp"

namespace kadenza::views {

/// This node's scrobbling queues in the text format of Prometheus.
std::string scrobbling_metrics(const core::Scrobbling& scrobbling);

}  // namespace kadenza::views
