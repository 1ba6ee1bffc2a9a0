// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/store.hpp"

#include "core/blocking.hpp"

namespace kadenza::operations {

std::shared_ptr<const domain::State> DomainStore::state() {
  const auto view = document.view();
  if (state_ && view->digest == digest_ && !state_->locked) return state_;
  auto next = view->removed.contains(self()) ? domain::State() : domain::read_state(*view, *keys);
  if (next.locked && state_) {
    if (!next.config) next.config = state_->config;
    next.certificates.insert(state_->certificates.begin(), state_->certificates.end());
  }
  digest_ = view->digest;
  state_ = std::make_shared<const domain::State>(std::move(next));
  return state_;
}

core::Task<core::Result<void>> DomainStore::write(domain::Write change) {
  const core::Digest before = document.view()->digest;
  KADENZA_CO_TRY_VOID(co_await core::run_on(blocking, [this, &change] { return document.write(change); }));
  if (document.view()->digest != before) co_await spread_();
  co_return core::Result<void>();
}

core::Task<core::Result<void>> DomainStore::change_ledger(std::function<void(domain::Ledger&)> change) {
  return write(domain::change_ledger(self(), std::move(change)));
}

}  // namespace kadenza::operations
