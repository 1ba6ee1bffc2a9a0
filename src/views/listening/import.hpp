// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/importing/matcher.hpp"
#include "views/listening/handler.hpp"

namespace kadenza::views::listening {

/// Makes the matcher that finds imported tracks in this node's library and its folders. Use it for one
/// request only.
rules::importing::Matcher song_matcher(Environment& environment);

}  // namespace kadenza::views::listening
