// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

/// Splits a list of paths into the groups that plan_folder() handles one at a time. Uploads and library
/// folders both use it, so the same files produce the same albums. It looks only at names.
namespace kadenza::rules::ingest {

/// Files that are planned together: one folder with its disc and artwork folders.
struct FileGroup {
  std::string_view folder;         ///< a prefix of the path of every audio file
  std::vector<std::size_t> audio;  ///< indices
  /// Indices. Also pictures up to two folders further up, which may be the album's cover or show its artist.
  std::vector<std::size_t> sidecars;
};

/// `sidecars` are the files whose role_of() is not kAudio. Groups with lossless files come first, so that
/// they are stored before their lossy copies; otherwise the order is that of `audio`. A folder with more
/// files than one plan takes becomes several groups. The result refers to the paths. Pure.
std::vector<FileGroup> group_files(std::span<const std::string_view> audio,
                                   std::span<const std::string_view> sidecars);

}  // namespace kadenza::rules::ingest
