// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>

#include "services/listeners/store.hpp"

/// Records who added each entry of a playlist, in the playlist's document. Does no I/O.
///
/// A field for each entry would not fit a full playlist. But an entry's id is a stamp, and one writer's
/// stamps ascend, so a marker says "from this stamp on, this writer's entries are that user's". Entries
/// before a writer's first marker, such as those of older releases, have no known author.
namespace kadenza::services::listeners {

/// Empty if unknown.
std::string entry_author(const Document& playlist, crdt::Stamp entry);
/// Records the authors of the entries that the current edit has added.
void set_entry_authors(Document& playlist, const std::map<crdt::Stamp, std::string>& authors,
                       const NextStamp& next);

}  // namespace kadenza::services::listeners
