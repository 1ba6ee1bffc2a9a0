// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "services/folders/folder_state.hpp"

/// Keeps a folder's holds consistent with its file list (docs/design/decisions/holds.md). A scan lists files
/// and queues them in FolderState::unheld; their holds are created afterwards. Only an explicit event
/// releases a hold: a newer version, a prune, or forgetting the folder. A missing list entry never does,
/// because the list may be incomplete. Runs on the context's strand.
namespace kadenza::services::folders {

core::SongId hold_id(const FolderState& folder, const library::FileSong& file);
/// The row of that hold, even if it is released or expired.
core::Task<core::Result<std::optional<core::Song>>> find_hold(const FolderState& folder,
                                                              library::FileSong file);
/// As held_file(), but the damaged version of a suspect file.
std::optional<library::FileSong> file_on_disk(const rules::ingest::KnownFile& file);
/// The results of held_file() and file_on_disk().
std::vector<library::FileSong> holds_of(const rules::ingest::KnownFile& file);

/// Lists a present file and queues its hold. The list must be loaded.
void list_file(FolderState& folder, const std::string& path, rules::ingest::KnownFile file,
               core::WallTime now);
/// Hashes a file that is no song's audio. kConflict if it no longer has `stamp`.
core::Task<core::Result<core::Digest>> hash_file(FolderState& folder, std::string path,
                                                 rules::ingest::FileStamp stamp);
/// Drops the references to a listed file, except the one with the hash `kept`.
core::Task<core::Result<void>> forget_references(FolderState& folder, std::string path,
                                                 rules::ingest::KnownFile file, core::Digest kept = {});

/// Whether an entry other than `path`, present, deleted or an original, needs the same hold.
bool is_listed_elsewhere(const rules::ingest::KnownFiles& known, const std::string& path,
                         const library::FileSong& file);

/// Marks as missing those of these deleted files that no node has, now or once all nodes are online. Deleting
/// one does that too, but a restart ends its retries.
core::Task<core::Result<void>> mark_lost_files(FolderState& folder,
                                               std::multimap<std::string, library::FileSong> deleted);

/// Queues every present file of the saved list. False if parts of the list may be missing, or if another
/// node has taken the folder over.
core::Task<core::Result<bool>> queue_all_holds(FolderState& folder);
/// For an offline folder, whose files cannot be queued: takes them out of the trash and lists the folder
/// again if another node has forgotten it. The backup may be their only copy.
core::Task<core::Result<void>> keep_offline_folder(FolderState& folder, bool is_listed);
/// Creates one batch of queued holds. The batch leaves the queue even on failure.
core::Task<core::Result<void>> take_holds(FolderState& folder);

/// Call it before a song gets the bytes `now` that `path` has. Scans come before holds, so the version that
/// they overwrite may still lack its hold. A replica would then keep it as an alternate of the song, which
/// neither a prune nor an erasure of the path frees. If this fails, that is what happens.
core::Task<void> hold_before_overwrite(FolderState& folder, std::string path, core::Digest now);

/// Files that were listed before 0.6.0 have no holds. Creates them for those of all folders that this node
/// stores, since a folder's own node may be dead. Then calls Context::on_held. Does that work once for a data
/// folder.
core::Task<void> hold_listed_files(const Context& context);

}  // namespace kadenza::services::folders
