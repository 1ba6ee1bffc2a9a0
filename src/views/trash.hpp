// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "core/trash.hpp"
#include "views/router.hpp"

/// The REST API of core::Trash. The trash is for administrators only, while any user may list a song's
/// alternates.
namespace kadenza::views {

/// The routes of the trash and of alternates. None of them serves file contents.
std::vector<Route> trash_routes();

/// The body of GET /api/v1/trash, which the control socket returns too. Threading and errors as for
/// Trash::list(); `trash` must outlive the task.
core::Task<core::Result<std::string>> trash_page_json(core::Trash& trash, core::Principal by,
                                                      core::PageRequest page, core::Deadline deadline);

}  // namespace kadenza::views
