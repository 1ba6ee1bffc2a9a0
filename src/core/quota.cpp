// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/quota.hpp"

#include <algorithm>
#include <mutex>
#include <set>

namespace kadenza::core {

struct Quota::State {
  static constexpr std::size_t kHeldPerFree = 4;

  State(std::size_t all, std::size_t each) : places(all), per_owner_max(each) {}

  const std::size_t places;
  const std::size_t per_owner_max;
  std::mutex mutex;                   ///< guards owners
  std::multiset<std::string> owners;  ///< of each place that is taken
};

Quota::Quota(std::size_t places, std::size_t per_owner_max)
    : state_(std::make_shared<State>(places, per_owner_max)) {}

Quota::Place Quota::take(const std::string& owner) {
  std::unique_lock lock(state_->mutex);
  auto& owners = state_->owners;
  const auto allowed =
      std::min(state_->per_owner_max, State::kHeldPerFree * (state_->places - owners.size()));
  if (owners.count(owner) >= allowed) return nullptr;
  const auto taken = owners.insert(owner);
  lock.unlock();
  auto give_back = [state = state_, taken](const void*) {
    const std::lock_guard guard(state->mutex);
    state->owners.erase(taken);
  };
  return {state_.get(), std::move(give_back)};
}

}  // namespace kadenza::core
