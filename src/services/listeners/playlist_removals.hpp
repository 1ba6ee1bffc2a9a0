// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "services/listeners/playlist_document.hpp"

/// Logs the entries removed from a playlist in a separate document, so that they can be restored. Does no
/// I/O.
///
/// A removal is logged before it is applied, with the number of copies that the playlist had of each song. An
/// entry counts as missing only while the playlist has fewer. So the record of an edit that failed is
/// harmless, and so is restoring twice, or after somebody has added the song again.
namespace kadenza::services::listeners {

/// What has expired is hidden at once but erased only at this age, so that a clock that is weeks ahead for a
/// moment destroys nothing.
inline constexpr auto kPlaylistErasureAge = core::kPlaylistRetention + std::chrono::days(90);

/// In a restored playlist, the name of the log that it had before its deletion.
inline constexpr std::string_view kRemovalLogField = "removals";
std::string removal_log(const core::PlaylistId& id, const Document& playlist);

struct LoggedRemoval {
  std::string id;
  v1::PlaylistRemoval removal;
};

/// The entries of `before` whose songs `after` has less often.
v1::PlaylistRemoval removal_between(const Document& before, const Document& after,
                                    const EditContext& context);
/// Returns the removals within the retention time, newest first.
std::vector<LoggedRemoval> logged_removals(const Document& log, core::WallTime now);
/// Adds a removal. If the log is full, a removal by the owner evicts the oldest records; other users get
/// kTooLarge, so they cannot flush the log.
core::Result<void> log_removal(Document& log, const LoggedRemoval& added, const Document& playlist,
                               bool by_owner, const NextStamp& next);
void expire_removals(Document& log, core::WallTime now, const NextStamp& next);

using SongCopies = std::map<std::string, std::uint32_t>;
SongCopies song_copies(const Document& playlist);
/// The entries that restoring would add; counts them into `copies`.
std::vector<v1::PlaylistRemoval::Entry> missing_entries(const v1::PlaylistRemoval& removal,
                                                        SongCopies& copies);
core::Result<void> restore_entries(Document& playlist, const v1::PlaylistRemoval& removal,
                                   const NextStamp& next);

}  // namespace kadenza::services::listeners
