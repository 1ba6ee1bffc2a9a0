// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace CLI {
class App;
}

/// "Did you mean" hints for mistyped commands and flags, chosen by edit distance. Pure functions.
namespace kadenza::interface {

std::size_t edit_distance(std::string_view a, std::string_view b);

/// After `app` failed to parse: the command or flag that is nearest to a word that it did not understand.
std::optional<std::string> suggestion(const CLI::App& app);

}  // namespace kadenza::interface
