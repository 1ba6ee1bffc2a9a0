// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>

#include "rules/importing/merge_run.hpp"

namespace kadenza::rules::importing {

/// Corrects `run.found` by earlier imports and the user's choices, and reports what stays unmatched. Returns
/// the matches that an earlier import overrides, by entry. Errors are those of the library.
core::Task<core::Result<std::map<std::size_t, Found>>> settle_matches(MergeRun& run, const Choices& choices);

}  // namespace kadenza::rules::importing
