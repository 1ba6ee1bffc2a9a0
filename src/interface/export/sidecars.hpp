// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <span>

#include "interface/export/track.hpp"

/// The files that an export writes beside the audio. Audio is exported unchanged, so corrections are
/// preserved only in these files. The client and the tracks must outlive the call.
namespace kadenza::interface {

struct ExportedFile {
  const ExportTrack* track = nullptr;
  std::filesystem::path file;
};

/// Writes the covers and lyrics of songs that share a folder. If uploading the folder would not give the same
/// songs, also writes kadenza.json with their tags. No other file is ever replaced. Errors are the client's
/// and those of write_error().
core::Task<core::Result<void>> export_sidecars(middleware::Client& client,
                                               std::span<const ExportedFile> songs);

}  // namespace kadenza::interface
