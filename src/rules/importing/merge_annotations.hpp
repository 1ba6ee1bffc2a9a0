// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/song_editor.hpp"
#include "rules/importing/merge_run.hpp"

namespace kadenza::rules::importing {

// The steps of merge() for stars, ratings, plays and dates. Errors are those that MergeRun::settle() passes
// on.

core::Task<core::Result<void>> merge_stars(MergeRun& run);
/// A rating follows the source until the user changes it in Kadenza.
core::Task<core::Result<void>> merge_ratings(MergeRun& run);
core::Task<core::Result<void>> merge_plays(MergeRun& run);

// Each in two steps, of which the second needs neither the history nor the matches.
std::vector<core::BaseCount> new_counts(const MergeRun& run);
core::Task<core::Result<void>> merge_counts(MergeRun& run, std::vector<core::BaseCount> counts);
std::vector<core::DateAdded> dates_added(const MergeRun& run);
core::Task<core::Result<void>> merge_dates(MergeRun& run, std::vector<core::DateAdded> dates);

}  // namespace kadenza::rules::importing
