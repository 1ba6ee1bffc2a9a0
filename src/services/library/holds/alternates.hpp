// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/holds.hpp"
#include "services/library/editing/editing.hpp"

/// The holds of songs. Threading and lifetimes as in editing.hpp. Amended rows are returned unpublished.
namespace kadenza::services::library {

/// The song or hold in the trash. Without a `release`, the hold is active again.
core::Song with_release(const Editing& editing, const core::Song& row,
                        const std::optional<core::Release>& release);

/// Active, released and expired ones.
core::Task<core::Result<std::vector<core::Song>>> holds_of(const Editing& editing, core::SongId song);
/// The row that the song's hold on the file of `record` has, or will have once a replica displaces it.
core::Task<core::Result<core::Song>> hold_of(const Editing& editing, core::Song record);
/// The alternates that went to the trash with the song, active again.
core::Task<core::Result<std::vector<core::Song>>> restored_alternates(const Editing& editing,
                                                                      core::SongId song);

/// Where a song's audio goes when other audio takes its place.
enum class Displaced : std::uint8_t { kTrash, kAlternate };
/// An ordinary replacement with the file of the hold `kept`, which also restores an expired song. kConflict
/// if no node has that file, or if the song's audio has changed meanwhile; otherwise fails as an upload does.
core::Task<core::Result<core::Song>> replace_with_kept_file(const Editing& editing, core::Song song,
                                                            core::Song kept, core::Principal by,
                                                            Displaced displaced, core::Deadline deadline);

}  // namespace kadenza::services::library
