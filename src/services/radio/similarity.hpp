// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/listeners/stars_and_plays.hpp"

/// What tags, plays and playlists say about how well a song fits a radio. Pure.
namespace kadenza::services::radio {

struct NameShare {
  std::string name;
  double share = 0;  ///< of the seeds that have it
};
/// By folded name.
using NameShares = std::map<std::string, NameShare>;

struct SeedProfile {
  NameShares genres, artists;
  NameShares credits;  ///< composers, conductors and performers
  std::set<core::SongId> songs;
  int year = 0;  ///< the median; 0 = unknown
};
SeedProfile profile_of(const std::vector<core::Song>& seeds);
/// The most frequent names.
std::vector<std::string> main_names(const NameShares& shares, std::size_t count);

/// Detects spoken word by its genre, or by a title such as "Chapter 3": many audiobooks have a genre like
/// Vocal or Blues.
bool is_spoken_word(const core::Tags& tags);

/// How strongly plays and playlists tie each song to the seeds.
std::map<core::SongId, double> song_ties(const SeedProfile& profile, const std::vector<core::Play>& history,
                                         const std::vector<std::vector<core::SongId>>& playlists);

/// Up to 4 for a genre in common, 2 each for an artist and a credit, and 4 for the tie. Placeholders such as
/// "Unknown Artist" are no evidence.
double tag_evidence(const core::Song& song, const SeedProfile& profile, double tie);
/// 1 for the seeds' year, down to 0 for ten years apart.
double era_match(const core::Song& song, const SeedProfile& profile);

/// What decides whether a song is eligible. Few are distinct in a library.
struct Style {
  bool spoken = false;
  std::string genres = {};  ///< each as " its words |itswords|"
  friend auto operator<=>(const Style&, const Style&) = default;
};
Style style_of(const core::Tags& tags);

/// Matches any spelling and whole words: "metal" covers "Heavy Metal", but "rap" does not cover "Trap".
class GenreList {
 public:
  explicit GenreList(const std::vector<std::string>& genres);
  bool matches(const Style& style) const;

 private:
  std::vector<std::string> patterns_;
};

/// Equal for the spellings of an artist. Songs by an unknown artist all differ.
std::string artist_key(const core::Song& song);
/// Equal for an artist's studio, live and remixed versions of a song.
std::string version_key(const core::Song& song);

}  // namespace kadenza::services::radio
