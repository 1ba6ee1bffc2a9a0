// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string_view>

// What the name of a file or folder says about it. Pure.
namespace kadenza::core::ingest {

inline constexpr std::string_view kManifestName = "kadenza.json";

enum class FileRole : std::uint8_t { kAudio, kCueSheet, kLyrics, kManifest, kPicture };

/// kAudio for any name that is no sidecar's.
FileRole role_of(std::string_view path);

/// Whether a folder of this name is planned together with its parent: "CD2", "Album (Disc 2)", "Scans".
bool joins_parent(std::string_view name);

/// The folder of a file, or that folder's parent if it joins it.
std::string_view album_folder_of(std::string_view path);

}  // namespace kadenza::core::ingest
