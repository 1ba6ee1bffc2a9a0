// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/ingest/folder_plan.hpp"

// Rules that look at all songs of an album. Pure.
namespace kadenza::core::ingest {

/// Takes missing disc and track numbers from the paths, and "(Disc 2)" out of album titles.
void number_songs(const Folder& folder, std::span<PlannedSong> songs);

/// Gives songs that share a folder and an album title one album artist, or marks them as a compilation.
void unify_album_artists(const Folder& folder, std::span<PlannedSong> songs);

/// What tells apart albums with the same artist and title.
struct Release {
  AlbumId name;  ///< the id without a qualifier
  std::string qualifier, musicbrainz;
  std::uint16_t year = 0;
  std::map<std::uint32_t, std::string> titles;  ///< by disc and track; may lack the titles
};

/// `songs` is not empty and belongs to one album.
Release release_of(std::span<const Tags* const> songs);

/// The qualifiers that `release` may get, the preferred one first.
std::vector<std::string> possible_qualifiers(const Release& release);

/// Empty unless `release` differs from the known release that has the plain name. A known release without
/// titles is from another folder of this upload, so any shared track number is a clash.
std::string choose_qualifier(const Release& release, std::span<const Release> known);

}  // namespace kadenza::core::ingest
