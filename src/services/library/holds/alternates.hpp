// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/holds.hpp"
#include "services/library/editing/editing.hpp"

/// Manages a song's holds: the hidden rows that keep its other audio files, as alternates or in the trash
/// (docs/design/decisions/holds.md). Threading and lifetimes as in editing.hpp. Amended rows are returned
/// unpublished.
namespace kadenza::services::library {

/// Returns the song or hold, amended to be in the trash. Without a `release`, the hold is active again.
core::Song with_release(const Editing& editing, const core::Song& row,
                        const std::optional<core::Release>& release);

/// Returns all holds of the song: active, released and expired.
core::Task<core::Result<std::vector<core::Song>>> holds_of(const Editing& editing, core::SongId song);
/// The row that the song's hold on the file of `record` has, or will have once a replica displaces it.
core::Task<core::Result<core::Song>> hold_of(const Editing& editing, core::Song record);
/// Returns the alternates that went to the trash with the song, amended to be active again.
core::Task<core::Result<std::vector<core::Song>>> restored_alternates(const Editing& editing,
                                                                      core::SongId song);
/// The records of an active hold may all have been lost with a disk. Stores one again if another record keeps
/// its file on this node.
core::Task<core::Result<void>> restore_hold_record(const Editing& editing, core::Song hold);

/// Where a song's audio goes when other audio takes its place.
enum class Displaced : std::uint8_t { kTrash, kAlternate };
/// Replaces the song's audio with the file of the hold `kept`, which also restores an expired song. kConflict
/// if no node has that file, or if the song's audio has changed meanwhile; otherwise fails as an upload does.
core::Task<core::Result<core::Song>> replace_with_kept_file(const Editing& editing, core::Song song,
                                                            core::Song kept, core::Principal by,
                                                            Displaced displaced, core::Deadline deadline);

}  // namespace kadenza::services::library
