// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "services/listeners/store.hpp"

/// Helpers for a map that is too large for one document. Its entries are spread over numbered documents, the
/// shards, and an index document has the shard numbers as its keys.
namespace kadenza::services::file_lists {

using Fields = std::map<std::string, std::optional<std::string>>;  ///< none: remove it

/// Leaves room for entries to grow when their files are retagged.
inline constexpr std::size_t kShardBytes = documents::kDocumentBytesMax / 4;

/// Sets and removes fields of one document atomically. If too few replicas answer, the write is accepted on
/// this node alone. Errors are those of the store.
core::Task<core::Result<void>> write_fields(listeners::Store& store, std::string name, Fields fields,
                                            core::Deadline deadline);
std::uint32_t shard_count(const listeners::Document& index);
std::size_t entry_bytes(std::string_view path, std::string_view value);
/// The decimal number that `text` starts with, or 0.
std::uint64_t leading_number(std::string_view text);

}  // namespace kadenza::services::file_lists
