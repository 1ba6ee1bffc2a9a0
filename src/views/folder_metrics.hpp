// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>

#include "views/folder_source.hpp"

namespace kadenza::views {

/// This node's library folders in the text format of Prometheus. They are labelled by id, since paths are
/// private.
std::string folder_metrics(std::span<const FolderGauges> folders);

}  // namespace kadenza::views
