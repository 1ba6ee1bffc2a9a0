// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>
#include <vector>

#include "views/problem_source.hpp"
#include "views/router.hpp"

namespace kadenza::views {

/// The routes of the admin's safety page: findings, problems, and a folder's changed files.
std::vector<Route> safety_routes();

/// Prometheus text. Pure.
std::string problem_metrics(std::span<const ProblemGauge> problems);

}  // namespace kadenza::views
