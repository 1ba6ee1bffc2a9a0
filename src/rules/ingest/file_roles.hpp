// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

/// Classifies files and folders by name: which files are sidecars (pictures, lyrics, CUE sheets, manifests),
/// and which folders are discs or artwork of the album above them. The functions are pure and thread-safe.
/// Returned views point into the argument.
namespace kadenza::rules::ingest {

inline constexpr std::string_view kManifestName = "kadenza.json";

enum class FileRole : std::uint8_t { kAudio, kCueSheet, kLyrics, kManifest, kPicture };

/// Returns kAudio for any name that is not a sidecar, even one that is not audio; see file_kind().
FileRole role_of(std::string_view path);

/// Whether a folder of this name is planned together with its parent: "CD2", "Album (Disc 2)", "Scans".
bool joins_parent(std::string_view name);

/// The folder of a file, or that folder's parent if it joins it.
std::string_view album_folder_of(std::string_view path);

/// A folder such as "Vol. 2", "Disc Two" or "02 - Live". Only its songs tell whether it is a disc or an
/// album.
struct NumberedFolder {
  std::uint16_t number = 0;
  bool has_keyword = false;  ///< "Vol.", "Part" and the like
};
std::optional<NumberedFolder> numbered_folder(std::string_view name);

/// album_folder_of(), or that folder's parent if it is numbered.
std::string_view group_folder_of(std::string_view path);

}  // namespace kadenza::rules::ingest
