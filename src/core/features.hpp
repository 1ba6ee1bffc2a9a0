// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/feature_level.hpp"

/// What each feature level adds. Include this from .cpp files only: it changes with every release, and a
/// header that includes it makes most of the program recompile.
namespace kadenza::core {

/// Unknown fields survive, and HTTPS certificates may have an intermediate.
inline constexpr FeatureLevel kExtensibleFormats = 2;
/// Writes made during a partition or a long absence merge without loss.
inline constexpr FeatureLevel kPartitionTolerance = 3;
/// The cluster document may hold a domain and its sealed secrets.
inline constexpr FeatureLevel kClusterDomain = 4;
/// A song may have its only copy in a library folder, and carries further credits.
inline constexpr FeatureLevel kLibraryFolders = 5;
/// Nodes answer searches for each other, so a node may index only some songs.
inline constexpr FeatureLevel kDistributedSearch = 6;
/// Base play counts, dates added, smart playlists and scrobbling connections.
inline constexpr FeatureLevel kImportedHistory = 7;
/// Holds keep alternates and the files of library folders, and a removal names its file.
inline constexpr FeatureLevel kHolds = 8;
/// The highest level that this program supports.
inline constexpr FeatureLevel kFeatureLevel = kHolds;

}  // namespace kadenza::core
