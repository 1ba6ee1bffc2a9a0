// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/importing/history.hpp"
#include "rules/importing/input.hpp"

namespace kadenza::rules::importing {

/// Adds the Library.xml of iTunes or Apple Music. False for a property list that is no library. It is
/// streamed, because a tree of 100,000 tracks would take 400 MB.
core::Result<bool> read_itunes(Input& file, History& history);

}  // namespace kadenza::rules::importing
