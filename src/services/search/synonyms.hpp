// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kadenza::services::search {

/// The other ways to write a numeral or a common abbreviation: "ii" and "two" for "2", "pt" for "part". Pure.
std::vector<std::string> synonyms_of(std::string_view folded);

}  // namespace kadenza::services::search
