// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>

/// Names the documents that store a user's rules::importing::Journal
/// (docs/reference/formats/personal-data.md).
namespace kadenza::services::listeners {

inline constexpr std::size_t kJournalParts = 32;
inline constexpr const char* kImportLease = "imported/lease";

inline std::string journal_part(std::size_t index) {
  return "imported/" + std::to_string(index);
}

}  // namespace kadenza::services::listeners
