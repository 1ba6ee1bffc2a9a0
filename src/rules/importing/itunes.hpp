// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/importing/history.hpp"
#include "rules/importing/input.hpp"

namespace kadenza::rules::importing {

/// Adds the tracks and playlists in the Library.xml of iTunes or Apple Music to `history`. Returns false if
/// the property list is not a library. The XML is streamed, because a tree of 100,000 tracks would take 400
/// MB. It blocks, and fails with kInvalidArgument or kTooLarge.
core::Result<bool> read_itunes(Input& file, History& history);

}  // namespace kadenza::rules::importing
