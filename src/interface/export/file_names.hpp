// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "interface/export/track.hpp"

/// Names for exported files and folders. They are made from tags, which may contain any character. Pure
/// functions; ExportDestination resolves collisions.
namespace kadenza::interface {

/// `text` as one visible path component that is valid on Linux, macOS, Windows and FAT. Never empty.
std::string portable_name(std::string_view text);

/// "NN Title.ext", or "D-NN Title.ext" with the disc. Attempt 0 is the plain name; each later attempt gives
/// another name, for collisions.
std::string track_file_name(const ExportTrack& track, bool with_disc, unsigned attempt);

}  // namespace kadenza::interface
