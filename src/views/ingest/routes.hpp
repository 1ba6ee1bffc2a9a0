// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "rules/ingest/media_reader.hpp"
#include "views/router.hpp"

/// The routes under /api/v1/uploads, through which a client inspects a folder's files, gets an upload plan
/// and sends the planned songs (docs/reference/folder-uploads.md). Handlers return errors as problem
/// responses.
namespace kadenza::views {

std::vector<Route> ingest_routes();

core::Task<Response> post_inspect(Environment& environment, Request& request);
core::Task<Response> post_plan(Environment& environment, Request& request);

/// The server's media reader. kNotFound if it has none.
core::Result<rules::ingest::MediaReader*> media_reader(const Environment& environment);

/// Whether sending the same bytes again would fail again.
bool is_fault_of_file(const core::Error& error);

}  // namespace kadenza::views
