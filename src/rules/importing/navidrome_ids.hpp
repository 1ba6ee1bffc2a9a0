// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kadenza::rules::importing {

/// Navidrome's migration "uniform_canonical_ids" rewrote its ids as 128 bits in base 62. Returns what `id` is
/// after it, and then the UUID that it may have been before; nothing for an id of another shape. Pure.
std::vector<std::string> navidrome_id_forms(std::string_view id);

}  // namespace kadenza::rules::importing
