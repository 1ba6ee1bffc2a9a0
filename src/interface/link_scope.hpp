// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "interface/console.hpp"

namespace kadenza::interface {

/// Whether the host of `url` is a private address or a name of a home network. The player has the same rule
/// in web/src/api/link_scope.ts.
bool is_local_link(std::string_view url);

/// Says so on `console.err` if the link does not work from outside.
void warn_if_local(Console& console, std::string_view url);

}  // namespace kadenza::interface
