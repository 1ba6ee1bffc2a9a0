// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/importing/merge_run.hpp"
#include "core/song_editor.hpp"

namespace kadenza::core::importing {

// The steps of merge() for stars, ratings, plays and dates. Errors are those that MergeRun::settle() passes
// on.

Task<Result<void>> merge_stars(MergeRun& run);
/// A rating follows the source until the user changes it in Kadenza.
Task<Result<void>> merge_ratings(MergeRun& run);
Task<Result<void>> merge_plays(MergeRun& run);

// Each in two steps, of which the second needs neither the history nor the matches.
std::vector<BaseCount> new_counts(const MergeRun& run);
Task<Result<void>> merge_counts(MergeRun& run, std::vector<BaseCount> counts);
std::vector<DateAdded> dates_added(const MergeRun& run);
Task<Result<void>> merge_dates(MergeRun& run, std::vector<DateAdded> dates);

}  // namespace kadenza::core::importing
