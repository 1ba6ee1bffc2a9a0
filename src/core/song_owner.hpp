// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/song.hpp"

/// Changes the owner of a stored song through an amendment (core/amendments.hpp), since the song's record is
/// immutable.
namespace kadenza::core {

/// The field whose value, an account key, overrides the record's owner. The amendment applies to the record
/// it was made for and to its replacements, never to another library's record with the same id.
inline constexpr std::string_view kOwnerField = "owner";

/// The row with another owner. Not a user's amendment, so it gets no sidecar. Pure.
Song with_owner(const Song& row, std::string owner);

}  // namespace kadenza::core
