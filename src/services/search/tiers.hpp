// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

/// The ranking of search results. A tier combines a rewrite of the query, a kind of match and the fields
/// searched; a row gets the rank of the best tier that it matches.
namespace kadenza::services::search {

/// How the typed query is changed before it is looked up.
enum class Rewrite : std::uint8_t { kNone, kRespaced, kNoFillers, kAllPrefixes, kWordDropped };
inline constexpr std::size_t kRewrites = 5;

enum class MatchKind : std::uint8_t { kExact, kPrefix, kFuzzy };

/// The last field in which words may be found, or kWholeTitle: the title equals the query.
enum class Scope : std::uint8_t { kTitle, kArtist, kAlbum, kExtra, kWholeTitle };

/// One way in which a row can match.
struct Tier {
  std::uint8_t
      rank;  ///< higher is better. Part of scores and cursors, which travel between nodes: never renumber
  std::uint8_t pass;  ///< a pass runs only if the earlier ones found no song
  Rewrite rewrite;
  MatchKind match;
  Scope scope;

  /// Relaxed tiers accept synonyms and have a work limit.
  constexpr bool relaxed() const { return rewrite != Rewrite::kNone || scope == Scope::kExtra; }
};
inline constexpr unsigned kPasses = 3;

/// Best first.
inline constexpr auto kTiers = std::to_array<Tier>({
    {160, 0, Rewrite::kNone, MatchKind::kExact, Scope::kWholeTitle},
    {144, 0, Rewrite::kNone, MatchKind::kExact, Scope::kTitle},
    {128, 0, Rewrite::kNone, MatchKind::kExact, Scope::kArtist},
    {112, 0, Rewrite::kNone, MatchKind::kExact, Scope::kAlbum},
    {96, 0, Rewrite::kNone, MatchKind::kPrefix, Scope::kTitle},
    {80, 0, Rewrite::kNone, MatchKind::kPrefix, Scope::kArtist},
    {64, 0, Rewrite::kNone, MatchKind::kPrefix, Scope::kAlbum},
    {60, 0, Rewrite::kNone, MatchKind::kExact, Scope::kExtra},
    {59, 0, Rewrite::kNone, MatchKind::kPrefix, Scope::kExtra},
    {56, 0, Rewrite::kRespaced, MatchKind::kExact, Scope::kWholeTitle},
    {55, 0, Rewrite::kRespaced, MatchKind::kPrefix, Scope::kArtist},
    {54, 0, Rewrite::kRespaced, MatchKind::kPrefix, Scope::kExtra},
    {48, 0, Rewrite::kNone, MatchKind::kFuzzy, Scope::kTitle},
    {32, 0, Rewrite::kNone, MatchKind::kFuzzy, Scope::kArtist},
    {16, 0, Rewrite::kNone, MatchKind::kFuzzy, Scope::kAlbum},
    {15, 0, Rewrite::kNone, MatchKind::kFuzzy, Scope::kExtra},
    {13, 0, Rewrite::kNoFillers, MatchKind::kExact, Scope::kWholeTitle},
    {12, 0, Rewrite::kNoFillers, MatchKind::kPrefix, Scope::kArtist},
    {11, 0, Rewrite::kNoFillers, MatchKind::kPrefix, Scope::kExtra},
    {9, 1, Rewrite::kAllPrefixes, MatchKind::kPrefix, Scope::kTitle},
    {8, 1, Rewrite::kAllPrefixes, MatchKind::kPrefix, Scope::kArtist},
    {7, 1, Rewrite::kAllPrefixes, MatchKind::kPrefix, Scope::kExtra},
    {6, 1, Rewrite::kNoFillers, MatchKind::kFuzzy, Scope::kExtra},
    {3, 2, Rewrite::kWordDropped, MatchKind::kExact, Scope::kWholeTitle},
    {2, 2, Rewrite::kWordDropped, MatchKind::kPrefix, Scope::kArtist},
    {1, 2, Rewrite::kWordDropped, MatchKind::kPrefix, Scope::kExtra},
});

}  // namespace kadenza::services::search
