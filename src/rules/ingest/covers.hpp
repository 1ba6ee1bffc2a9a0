// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/ingest/folder_plan.hpp"

/// Chooses covers and artist pictures among the image files of a folder, without opening them. The choices
/// are written to the plan as file indices; a song without a suitable picture gets none.
namespace kadenza::rules::ingest {

/// Gives each song without an embedded cover the best picture of its folder, by name. Pure.
void choose_covers(const Folder& folder, FolderPlan& plan);

/// Gives the first song of each album the nearest artist.jpg that shows its album artist. Pure.
void choose_artist_pictures(const Folder& folder, FolderPlan& plan);

}  // namespace kadenza::rules::ingest
