// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/file_lists/shards.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace kadenza::services::file_lists {

using core::Result;
using core::Task;
using listeners::Document;
using listeners::NextStamp;
using listeners::Store;

Task<Result<void>> write_fields(Store& store, std::string name, Fields fields, core::Deadline deadline) {
  Store::Change change = [&fields](Document& document, const NextStamp& next) -> Result<void> {
    for (const auto& [key, value] : fields)
      value ? document.fields.put(key, *value, next()) : document.fields.remove(key, next());
    return {};
  };
  Store::Fallback fallback;
  fallback.receipt = core::Receipt(true);
  KADENZA_CO_TRY_VOID(
      co_await store.edit_available(std::move(name), std::move(change), std::move(fallback), deadline));
  co_return Result<void>();
}

std::uint32_t shard_count(const Document& index) {
  std::uint32_t count = 0;
  for (const auto& [key, entry] : index.fields.entries())
    count = std::max(count, static_cast<std::uint32_t>(leading_number(key)));
  return count;
}

std::size_t entry_bytes(std::string_view path, std::string_view value) {
  constexpr std::size_t kOverheadBytes = 32;
  return path.size() + value.size() + kOverheadBytes;
}

std::uint64_t leading_number(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace kadenza::services::file_lists
