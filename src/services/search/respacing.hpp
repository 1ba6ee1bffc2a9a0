// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <vector>

#include "services/search/text.hpp"
#include "services/search/vocabulary.hpp"

namespace kadenza::services::search {

inline constexpr std::size_t kRespacingsMax = 8;

/// The tokens with words joined ("moon water") or split ("stonegarden", "no2") into words of the vocabulary.
/// At most kRespacingsMax alternatives, those with the fewest changes first. Pure.
std::vector<std::vector<Token>> respacings(const std::vector<Token>& tokens, const VocabularySnapshot& words);

}  // namespace kadenza::services::search
