// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/ingest/folder_plan.hpp"

/// Tag rules that need all songs of an album: disc and track numbers, the album artist, and the qualifiers
/// that separate editions with the same artist and title. The caller supplies the releases that the library
/// already has. The functions do no I/O and change only their arguments.
namespace kadenza::rules::ingest {

/// Takes missing disc and track numbers and album versions from the paths, and "(Disc 2)" out of album
/// titles.
void number_songs(const Folder& folder, std::span<PlannedSong> songs);

/// Gives songs that share a folder and an album title one album artist, or marks them as a compilation.
void unify_album_artists(std::span<PlannedSong> songs);

/// Whether the last name of `folder` contains `name`, apart from case, punctuation and a leading "The".
bool is_named_after(std::string_view folder, std::string_view name);

/// What tells apart albums with the same artist and title.
struct Release {
  struct Track {
    std::string title;
    std::uint16_t year = 0;
    AudioTraits audio;
    std::optional<core::SongId> song{};  ///< if it is stored
  };

  core::AlbumId name;  ///< the id without a qualifier
  std::string qualifier, musicbrainz, version;
  std::uint16_t year = 0;
  std::map<std::uint32_t, Track> tracks;  ///< by disc and track
  std::set<core::SongId> songs;           ///< the stored songs that it has, or that its files became

  /// Of two songs at one position, the first counts.
  void add(const core::Tags& tags, AudioTraits audio, std::optional<core::SongId> song = std::nullopt);
  /// Whether the track at the position of `tags` has their title.
  bool has_track(const core::Tags& tags) const;
};

/// The qualifiers that `release` may get, the preferred one first. After them come the numbered ones.
std::vector<std::string> possible_qualifiers(const Release& release);
/// The qualifier of a numbered edition. Numbers start at 2.
std::string edition_qualifier(std::size_t number);

/// For a release without disc numbers in `folder`: its disc number within the unqualified album of the same
/// name, if its titles differ from those of the earlier discs. Otherwise 0. `known` are the releases with its
/// name.
std::uint16_t choose_disc(const Release& release, const core::Tags& names, std::string_view folder,
                          std::span<const Release> known);

struct Edition {
  std::string qualifier;     ///< empty unless it differs from the release that has the plain name
  bool is_distinct = false;  ///< it is no copy of the others, even if it shares audio with them
};

/// `known` are the releases with its name.
Edition choose_edition(const Release& release, std::span<const Release> known);

}  // namespace kadenza::rules::ingest
