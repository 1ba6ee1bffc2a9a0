// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "services/listeners/store.hpp"

/// A map that is spread over numbered documents, with an index document whose keys are their numbers.
namespace kadenza::services::file_lists {

using Fields = std::map<std::string, std::optional<std::string>>;  ///< none: remove it

/// Leaves room for entries to grow when their files are retagged.
inline constexpr std::size_t kShardBytes = documents::kDocumentBytesMax / 4;

/// Succeeds on a node that is cut off. Errors are those of the store.
core::Task<core::Result<void>> write_fields(listeners::Store& store, std::string name, Fields fields,
                                            core::Deadline deadline);
std::uint32_t shard_count(const listeners::Document& index);
std::size_t entry_bytes(std::string_view path, std::string_view value);
/// The decimal number that `text` starts with, or 0.
std::uint64_t leading_number(std::string_view text);

}  // namespace kadenza::services::file_lists
