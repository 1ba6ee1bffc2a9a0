// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>

#include <boost/json/object.hpp>

#include "operations/folders/folder_findings.hpp"
#include "operations/folders/restore_tests.hpp"

/// Each node publishes a summary of its folders in one replicated document, so that any node can show them
/// all (docs/reference/formats/folders.md). A summary has the fields of FolderCard from `updated` on, and
/// names no file. Errors are those of the store.
namespace kadenza::operations {

/// Pure.
boost::json::object folder_summary(const ExaminedFolder& folder, const BackupRecord& record,
                                   core::WallTime now);
/// Whether they differ in more than their times and less than a percent of progress. Pure.
bool summaries_differ(boost::json::object a, boost::json::object b);

/// None removes it.
core::Task<core::Result<void>> publish_summary(const services::folders::Context& context, std::string id,
                                               std::optional<boost::json::object> summary);
/// By the folder's id, as parse_summary() returns them.
core::Task<core::Result<std::map<std::string, boost::json::object>>> read_summaries(
    const services::folders::Context& context);

}  // namespace kadenza::operations
