// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/foreign_documents.hpp"

#include <optional>
#include <utility>

#include "services/documents/codec.hpp"
#include "services/listeners/erased_accounts.hpp"

namespace kadenza::services::listeners {
namespace {

constexpr std::size_t kJoinPage = 16;

}  // namespace

core::Task<core::Result<std::size_t>> set_aside_foreign(documents::DocumentStore& store,
                                                        std::string kept_account, SaveDocument save) {
  using State = documents::DocumentStore::State;
  const ErasedAccounts kept({std::move(kept_account)});
  const auto stations = documents::document_id("radio-stations");
  const documents::DocumentStore::Change drop = [](const State&) { return core::Result<State>(); };
  std::size_t moved = 0;
  for (std::optional<core::DocumentId> after;;) {
    KADENZA_CO_TRY(const auto page, co_await store.page(after, kJoinPage));
    for (const auto& stored : page) {
      if (!stored.state) continue;
      const auto document = documents::decode(*stored.state);
      const bool live = document && !document->removed;
      if (live && (stored.id == stations || kept.owns(stored.id, *document))) continue;
      KADENZA_CO_TRY_VOID(save(stored.id, *stored.state));
      KADENZA_CO_TRY_VOID(co_await store.update(stored.id, drop));
      ++moved;
    }
    if (page.size() < kJoinPage) co_return moved;
    after = page.back().id;
  }
}

core::Task<core::Result<void>> withdraw_erasures(documents::DocumentStore& store) {
  using State = documents::DocumentStore::State;
  for (std::optional<core::DocumentId> after;;) {
    KADENZA_CO_TRY(const auto page, co_await store.page(after, kJoinPage));
    for (const auto& stored : page) {
      if (!stored.state) continue;
      auto document = documents::decode(*stored.state);
      if (!document || !ErasedAccounts::withdraw(stored.id, *document)) continue;
      const documents::DocumentStore::Change replace = [&document](const State&) -> core::Result<State> {
        return *document == documents::Document() ? State() : State(documents::encode(*document));
      };
      KADENZA_CO_TRY_VOID(co_await store.update(stored.id, replace));
    }
    if (page.size() < kJoinPage) co_return core::Result<void>();
    after = page.back().id;
  }
}

}  // namespace kadenza::services::listeners
