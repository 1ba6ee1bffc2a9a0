// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "core/task.hpp"
#include "middleware/client.hpp"

/// The part of `kadenza export` that saves a user's playlists and listening data. It runs after the songs are
/// written, because playlists refer to their files.
namespace kadenza::interface {

inline constexpr std::string_view kPersonalDataFile = "personal-data.json";

/// The exported file of each song id.
using ExportedFiles = std::map<std::string, std::filesystem::path>;

/// Writes the logged-in user's data and playlists to `root`/kadenza-USER, replacing files of the same names,
/// and returns that folder. Writes nothing and returns an empty path if the user has no data.
/// `files` outlives the call.
core::Task<core::Result<std::filesystem::path>> export_personal_data(middleware::Client& client,
                                                                     std::filesystem::path root,
                                                                     const ExportedFiles& files);

}  // namespace kadenza::interface
