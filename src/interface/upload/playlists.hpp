// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string>

#include "core/error.hpp"
#include "core/task.hpp"
#include "interface/upload/file_memory.hpp"
#include "interface/upload/report.hpp"
#include "middleware/client.hpp"

/// Imports playlist files whose entries are paths on this machine. The node cannot see those paths, so the
/// client resolves them to song ids first. Runs on the client's thread; arguments passed by reference must
/// outlive the calls.
namespace kadenza::interface {

/// The text of the playlist, with the songs of the entries whose paths lead to an uploaded file. The node
/// looks for the others by name. Fails if the file is unreadable or too large.
core::Task<core::Result<std::string>> resolved_playlist(middleware::Client& client, FileMemory& memory,
                                                        std::string path);

/// Imports the playlists that a scan found, or updates those imported earlier. Problems become warnings.
core::Task<void> sync_playlists(middleware::Client& client, std::span<const UploadFile> playlists,
                                UploadReport& report);

}  // namespace kadenza::interface
