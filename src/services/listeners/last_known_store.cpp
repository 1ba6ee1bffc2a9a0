// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/last_known_store.hpp"

#include <utility>

namespace kadenza::services::listeners {

using core::Result;
using core::Task;

Task<Result<LastKnownStore::Shared>> LastKnownStore::read(std::string name, core::Deadline deadline) {
  auto read = co_await store_.read(name, deadline);
  if (!read || !read->complete) {
    const auto known = known_.get(name);
    if (!read && !known) co_return std::unexpected(std::move(read).error());
    if (!read) co_return *known;
    if (known) read->document.merge(**known);
  }
  co_return remember(name, std::move(read->document));
}

Task<Result<LastKnownStore::Shared>> LastKnownStore::edit(std::string name, Store::Change change,
                                                          core::Deadline deadline) {
  KADENZA_CO_TRY(auto document, co_await store_.edit(name, std::move(change), deadline));
  co_return remember(name, std::move(document));
}

LastKnownStore::Shared LastKnownStore::remember(const std::string& name, Document document) {
  constexpr std::size_t kEntryBytes = 192;
  auto bytes =
      sizeof(Document) + kEntryBytes * (2 + document.items.size() + document.fields.entries().size());
  for (const auto& [key, entry] : document.fields.entries()) bytes += entry.value ? entry.value->size() : 0;
  auto shared = std::make_shared<const Document>(std::move(document));
  known_.put(name, shared, bytes);
  return shared;
}

}  // namespace kadenza::services::listeners
