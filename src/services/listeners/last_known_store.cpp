// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/last_known_store.hpp"

#include <optional>
#include <utility>

namespace kadenza::services::listeners {

using core::Result;
using core::Task;

Task<Result<LastKnownStore::Known>> LastKnownStore::read(std::string name, core::Deadline deadline,
                                                         core::Receipt receipt) {
  auto read = co_await store_.read(name, deadline);
  if (read && read->complete) co_return Known{remember(name, std::move(read->document)), true};
  const auto known = known_.get(name);
  if (!known && !read) co_return std::unexpected(std::move(read).error());
  if (!known && read->partial) co_return unproven();
  Document document = read ? std::move(read->document) : Document();
  if (known) document.merge(**known);
  if (document == Document()) co_return unproven();
  receipt.note_stale();
  co_return Known{remember(name, std::move(document)), false};
}

Task<Result<LastKnownStore::Known>> LastKnownStore::edit(std::string name, Store::Change change,
                                                         core::Deadline deadline, core::Receipt receipt) {
  Store::Fallback fallback;
  fallback.receipt = std::move(receipt);
  if (auto known = known_.get(name)) fallback.remembered = [last = *known] { return std::optional(*last); };
  KADENZA_CO_TRY(auto edited,
                 co_await store_.edit_available(name, std::move(change), std::move(fallback), deadline));
  if (edited.partial) co_return Known{std::make_shared<const Document>(std::move(edited.document)), false};
  co_return Known{remember(name, std::move(edited.document)), edited.complete};
}

Task<Result<LastKnownStore::Known>> LastKnownStore::create(std::string name, Store::Change change,
                                                           core::Deadline deadline, core::Receipt receipt) {
  remember(name, {});
  return edit(std::move(name), std::move(change), deadline, std::move(receipt));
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
