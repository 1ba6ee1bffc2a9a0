// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/song.hpp"

namespace kadenza::core {

/// An account key that replaces the record's. It applies to the record that it was made for and to its
/// replacements, never to another library's record with the same id.
inline constexpr std::string_view kOwnerField = "owner";

/// The row with another owner. Not a user's amendment, so it gets no sidecar. Pure.
Song with_owner(const Song& row, std::string owner);

}  // namespace kadenza::core
