// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/importing/matcher.hpp"
#include "views/listening/handler.hpp"

namespace kadenza::views::listening {

/// For one request, on this node's library and its folders.
rules::importing::Matcher song_matcher(Environment& environment);

}  // namespace kadenza::views::listening
