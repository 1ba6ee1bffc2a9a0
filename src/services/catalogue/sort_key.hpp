// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace kadenza::services::catalogue {

/// Bytes that compare as people order names: the root collation of the Unicode Collation Algorithm (UTS #10)
/// by ICU, in which accents and case count only between otherwise equal names. At most kSortKeyBytesMax;
/// names that are equal that far have equal keys. Thread-safe.
std::vector<std::uint8_t> sort_key(std::string_view name);

/// Less than the sort_key() of every name that equals or follows `name` when case and accents are ignored,
/// and greater than that of the others.
std::vector<std::uint8_t> start_key(std::string_view name);

/// What an artist or album is sorted by: `tagged` if the tags give one, else the name without a leading
/// article.
std::string_view sort_name(std::string_view name, std::string_view tagged);
inline constexpr std::size_t kSortKeyBytesMax = 96;

}  // namespace kadenza::services::catalogue
