// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/eraser.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/log.hpp"
#include "services/documents/codec.hpp"

namespace kadenza::services::listeners {
namespace {

constexpr std::chrono::seconds kRemovalPollInterval{2};
constexpr std::chrono::seconds kSweepAgainAfter{30};
constexpr std::size_t kSweepPage = 16;

}  // namespace

Eraser::Eraser(Parts parts)
    : parts_(std::move(parts)), erased_(std::make_shared<const ErasedAccounts>(parts_.removed_accounts())) {}

std::shared_ptr<const ErasedAccounts> Eraser::erased() const {
  const std::lock_guard lock(mutex_);
  return erased_;
}

bool Eraser::refresh() {
  auto keys = parts_.removed_accounts();
  if (keys == erased()->keys()) return false;
  auto next = std::make_shared<const ErasedAccounts>(std::move(keys));
  const std::lock_guard lock(mutex_);
  erased_.swap(next);
  return true;
}

void Eraser::filter(const core::DocumentId& id, documents::Document& document) const {
  erased()->erase(id, document, parts_.clock.wall_now());
}

core::Task<void> Eraser::run() {
  core::Instant due = parts_.clock.now();
  while (true) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kRemovalPollInterval);
    const bool changed = refresh();
    if (!changed && parts_.clock.now() < due) continue;
    const auto swept = co_await sweep();
    if (!swept) core::log::warn("a removed user's data is not fully erased yet: {}", swept.error().detail);
    // A request that began before the removal may write after the first sweep.
    due = changed || !swept ? parts_.clock.now() + kSweepAgainAfter : core::Instant::max();
  }
}

core::Task<core::Result<void>> Eraser::sweep() {
  refresh();
  const auto accounts = erased();
  core::Result<void> outcome;
  if (accounts->keys().empty()) co_return outcome;
  std::optional<core::DocumentId> after;
  while (true) {
    KADENZA_CO_TRY(const auto page, co_await parts_.store.page(after, kSweepPage));
    for (const auto& stored : page) {
      if (!stored.state) continue;
      auto document = documents::decode(*stored.state);
      if (!document || !accounts->erase(stored.id, *document, parts_.clock.wall_now())) continue;
      auto written = co_await store_erased(stored.id, std::move(*document));
      if (!written) outcome = std::move(written);
    }
    if (page.size() < kSweepPage) co_return outcome;
    after = page.back().id;
  }
}

core::Task<core::Result<void>> Eraser::store_erased(core::DocumentId id, documents::Document document) {
  if (parts_.merge) co_return co_await parts_.merge(id, std::move(document));
  using State = documents::DocumentStore::State;
  // A standalone node leaves no tombstones: if it joined a cluster, they would hit that cluster's user of the
  // same name.
  documents::DocumentStore::Change change = [&](const State& before) -> core::Result<State> {
    if (!before || document.removed) return State();
    KADENZA_TRY(auto current, documents::decode(*before));
    for (const auto& field : erased()->fields_in(id, current)) current.fields.drop(field);
    return State(documents::encode(current));
  };
  co_return co_await parts_.store.update(id, std::move(change));
}

}  // namespace kadenza::services::listeners
