// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/listeners/stars_and_plays.hpp"
#include "core/random.hpp"

/// Scores how well a song fits a radio's seed songs. Pure.
///
/// A song needs evidence: a genre, an artist or a credit in common, a playlist that it shares with a seed, or
/// repeated plays next to one. Its year and the listener's star or rating only rank songs that have such
/// evidence. Placeholders such as "Unknown Artist" are no evidence. Spoken word and songs rated 1 never fit.
namespace kadenza::services::listeners {

/// For each normalised name, the share of the seeds that have it.
using NameShares = std::map<std::string, double>;

struct SeedProfile {
  NameShares genres, artists;
  NameShares credits;  ///< composers, conductors and performers
  std::set<core::SongId> songs;
  int year = 0;  ///< the median; 0 = unknown
};
SeedProfile profile_of(const std::vector<core::Song>& seeds);
/// The most frequent names, with ties broken at random.
std::vector<std::string> main_names(const NameShares& shares, std::size_t count, core::Random& random);

/// Detects spoken word by its genre, or by a title such as "Chapter 3": many audiobooks have a genre like
/// Vocal or Blues.
bool is_spoken_word(const core::Tags& tags);

/// How strongly plays and playlists tie each song to the seeds.
std::map<core::SongId, double> song_ties(const SeedProfile& profile, const std::vector<core::Play>& history,
                                         const std::vector<std::vector<core::SongId>>& playlists);

/// Returns the song's score, or 0 if it does not fit the seeds.
double similarity(const core::Song& song, const SeedProfile& profile, double tie,
                  const core::Annotation& mine);

/// Picks up to `limit` songs, roughly best first. Scores are jittered, and each song of an artist lowers the
/// score of that artist's next song. Of several releases of a song, it takes one.
std::vector<core::Song> varied(std::vector<std::pair<double, core::Song>> scored, std::size_t limit,
                               core::Random& random);

}  // namespace kadenza::services::listeners
