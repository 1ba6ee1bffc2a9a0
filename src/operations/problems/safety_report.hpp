// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "operations/doctor/checks.hpp"
#include "operations/problems/problem_list.hpp"

namespace kadenza::operations {

/// The JSON of GET /api/v1/safety, without its `findings`. `folders` are LibraryFolders::cards(), and `node`
/// is this node's name. Pure.
boost::json::object safety_report(const NodeFacts& facts, std::span<const Problem> problems,
                                  boost::json::array folders, const std::string& node);

}  // namespace kadenza::operations
