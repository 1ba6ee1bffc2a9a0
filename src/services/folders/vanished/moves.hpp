// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "rules/ingest/known_files.hpp"

/// Tells moves from deletions by the file list alone, so it does not matter which scan saw which end. Pure.
namespace kadenza::services::folders {

/// Whether `target` came into the folder after the deleted `source`, and within a day of its disappearance.
bool arrived_in_place_of(const rules::ingest::KnownFile& target, const rules::ingest::KnownFile& source);

struct Move {
  std::string from, to;
};

/// Pairs deleted entries with present files. `now` is the time of the running scan.
///
/// A target has the source's bytes or audio, and arrived_in_place_of() it. Pairs are one to one: the latest
/// disappearance chooses first, and takes the file that looks most like it. A target that may be a mere copy,
/// because it existed beside the source or has an older twin, does not count if most of the source's album is
/// gone without trace. That album was deleted, and must come back whole.
///
/// Two FLAC files count if they state the same MD5, so the caller must still get the proof.
std::vector<Move> find_moves(const rules::ingest::KnownFiles& known, core::WallTime now);

/// The other entries that have, or claim to have, the bytes or the audio of the one at `key`.
std::vector<std::string> twins_of(const rules::ingest::KnownFiles& known, const std::string& key);

}  // namespace kadenza::services::folders
