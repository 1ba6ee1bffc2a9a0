// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Produces alternative spellings of non-Latin text, so that a query in another script can find it.
namespace kadenza::services::search {

// Both functions are thread-safe and cache their results. ICU's rules for a script are loaded on first use.

/// The text with each traditional Chinese character replaced by its simplified form.
std::string simplified_chinese(std::string_view folded);

/// Common spellings of a non-Latin word in lower-case ASCII; none if ICU has no rules for its script.
std::vector<std::string> romanizations(std::string_view word);

}  // namespace kadenza::services::search
