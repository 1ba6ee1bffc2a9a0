// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "interface/upload/folder_scan.hpp"

/// Splits the files of a scan into the groups that the node plans together. The groups point into the scan's
/// vectors, which must stay alive and unchanged. No I/O.
namespace kadenza::interface {

/// Files that are planned together: one folder with its disc and artwork folders. Refers to the scan's files.
struct FolderGroup {
  std::string_view folder;  ///< a prefix of the path of every audio file
  std::vector<const UploadFile*> audio, sidecars;
};

/// As rules::ingest::group_files(). Pure.
std::vector<FolderGroup> group_by_folder(std::span<const UploadFile> audio,
                                         std::span<const UploadFile> sidecars);

}  // namespace kadenza::interface
