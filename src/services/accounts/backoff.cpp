// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/backoff.hpp"

#include <algorithm>

#include "core/backoff.hpp"

namespace kadenza::services::accounts {

std::string Backoff::counted_as(const std::string& name, const std::string& source) const {
  const auto familiar = familiar_.find(name);
  if (familiar != familiar_.end() && std::ranges::count(familiar->second, source) > 0) return source;
  const auto& by_source = names_.at(name).by_source;
  return by_source.size() < kSourcesMax || by_source.contains(source) ? source : "all others";
}

core::Duration Backoff::wait(const std::string& name, const std::string& source, core::Instant now) const {
  const auto entry = names_.find(name);
  if (entry == names_.end()) return core::Duration::zero();
  const auto& by_source = entry->second.by_source;
  const auto failures = by_source.find(counted_as(name, source));
  return failures == by_source.end() ? core::Duration::zero() : failures->second.open_again - now;
}

void Backoff::failed(const std::string& name, const std::string& source, core::Instant now) {
  auto [entry, fresh] = names_.try_emplace(name);
  if (fresh) {
    entry->second.age = by_age_.insert(by_age_.end(), name);
  } else {
    by_age_.splice(by_age_.end(), by_age_, entry->second.age);
  }
  auto& by_source = entry->second.by_source;
  std::erase_if(by_source, [now](const auto& old) { return now - old.second.open_again >= kMemory; });
  Failures& failures = by_source[counted_as(name, source)];
  failures.open_again = now;
  if (++failures.count >= kFreeFailures) {
    failures.open_again += core::Backoff{kFirstWait, kLongestWait}.doubled(failures.count - kFreeFailures);
  }
  if (names_.size() > kNamesMax) {
    names_.erase(by_age_.front());
    by_age_.pop_front();
  }
}

void Backoff::succeeded(const std::string& name, const std::string& source) {
  auto& familiar = familiar_[name];
  std::erase(familiar, source);
  if (familiar.size() == kSourcesMax) familiar.erase(familiar.begin());
  familiar.push_back(source);

  const auto entry = names_.find(name);
  if (entry == names_.end()) return;
  entry->second.by_source.erase(source);
  if (entry->second.by_source.empty()) forget(name);
}

void Backoff::forget(const std::string& name) {
  const auto entry = names_.find(name);
  if (entry == names_.end()) return;
  by_age_.erase(entry->second.age);
  names_.erase(entry);
}

}  // namespace kadenza::services::accounts
