// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>

#include "views/folder_source.hpp"

namespace kadenza::views {

/// Formats the gauges of this node's library folders as Prometheus text. Folders are labelled by id, since
/// paths are private.
std::string folder_metrics(std::span<const FolderGauges> folders);

}  // namespace kadenza::views
