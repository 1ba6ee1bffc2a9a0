// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/listeners.hpp"
#include "core/timers.hpp"
#include "rules/importing/history.hpp"
#include "rules/importing/journal.hpp"
#include "rules/importing/matcher.hpp"

/// The last stage of an import: matches a History against the library, writes it to a user's personal data,
/// and reports what was added or left out. The merge_*.hpp headers hold its steps.
namespace kadenza::rules::importing {

inline constexpr std::size_t kListedMax = 50'000;  ///< items in each list of a report

struct Report {
  struct Ambiguous {
    std::string name;
    std::vector<std::string> candidates;
    std::vector<std::string> codes;  ///< one for each candidate, for Choices
  };

  std::size_t tracks = 0, matched = 0;
  // What was added, or would be. `play_counts` and `dates_added` count songs.
  std::size_t playlists = 0, smart_playlists = 0, stars = 0, ratings = 0, plays = 0, play_counts = 0;
  std::size_t dates_added = 0, bookmarks = 0, radio_stations = 0;
  std::vector<std::string> unmatched;
  std::vector<Ambiguous> ambiguous;
  std::size_t unmatched_count = 0, ambiguous_count = 0;  ///< also beyond kListedMax
  std::vector<std::string> unknown_codes;                ///< of Choices
  std::vector<Skipped> skipped;                          ///< the rest was imported
  std::vector<EntryIndex> hash_wanted;                   ///< Found::wants_hash
};

/// The user's answers to uncertain matches, which the journal keeps. A code names a track of the source
/// together with one candidate, and overrides kAll.
struct Choices {
  static constexpr std::string_view kAll =
      "all";  ///< accepts each track's first candidate, or refuses every one
  std::set<std::string, std::less<>> accepted, refused;
};

struct MergeRequest {
  core::Principal who;
  const core::Clock& clock;
  core::Timers& timers;
  bool dry_run = false;
  bool restore = false;  ///< also add what the user removed after an earlier import
  Choices choices = {};
  /// Somebody other than `who` reads the report. It then counts as for an empty account, because "nothing
  /// new" would tell what the user has starred and played.
  bool on_behalf = false;
};

/// Adds what the user lacks and removes nothing: their own data wins, and a second run changes nothing. So an
/// import that failed half way can be repeated. What they removed after an earlier import stays removed,
/// unless the source is Kadenza's export, which is a backup. Plays are stored, never forwarded to scrobbling
/// services. kUnavailable unless the user's data can be read whole. It waits for another import of the user
/// to end, as Lease::hold() does. The references outlive the call.
core::Task<core::Result<Report>> merge(History history, Matcher& matcher, core::Listeners& listeners,
                                       Journal& journal, MergeRequest request);

}  // namespace kadenza::rules::importing
