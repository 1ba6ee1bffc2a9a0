// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/publishing.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <sstream>

#include <linux/if_addr.h>

#include "distributed/domain/provider_apis.hpp"

namespace kadenza::distributed::domain {
namespace {

constexpr std::size_t kUpdatesPerDay = 100;
constexpr std::size_t kEvictionsPerDay = 80;
constexpr std::chrono::days kDay{1};

/// Times from a clock that was far ahead count for nothing.
bool is_within(std::int64_t time_ms, std::chrono::seconds window, core::WallTime now) {
  return abs(now - from_ms(time_ms)) < window;
}

std::size_t count_within(const google::protobuf::RepeatedField<std::int64_t>& times,
                         std::chrono::seconds window, core::WallTime now) {
  return static_cast<std::size_t>(
      std::ranges::count_if(times, [&](std::int64_t time) { return is_within(time, window, now); }));
}

std::size_t share_of(std::size_t budget, const State& state) {
  return std::max<std::size_t>(budget / std::max<std::size_t>(state.members, 1), 1);
}

std::optional<AddressPlan> plan_detection(const AddressFacts& facts) {
  if (!facts.may_detect) return std::nullopt;
  // On a new name, the others are about to be tested.
  if (facts.published.empty() && !facts.was_reachable && !facts.set_here) return std::nullopt;
  const bool evicts = std::ranges::any_of(
      facts.published, [&facts](const std::string& address) { return facts.claimed.contains(address); });
  if (evicts && !(facts.was_reachable && facts.may_evict)) return std::nullopt;
  return AddressPlan{.evicts = evicts};
}

}  // namespace

std::optional<AddressPlan> plan_addresses(const AddressFacts& facts) {
  AddressPlan plan;
  bool any_alive = false;
  for (const std::string& address : facts.published) {
    const bool foreign = address != facts.own;
    if (foreign && address == facts.former && !facts.claimed.contains(address)) continue;
    const bool dead = foreign && facts.dead.contains(address);
    any_alive |= !dead;
    if (dead && facts.may_evict && (!facts.may_detect || facts.claimed.contains(address))) {
      plan.evicts = true;
    } else {
      plan.addresses.push_back(address);
    }
  }
  if (facts.own.empty() && !any_alive) return plan_detection(facts);
  const bool listed = std::ranges::contains(plan.addresses, facts.own);
  if (!facts.own.empty() && !listed && plan.addresses.size() < (facts.single ? 1 : kPublishedMax))
    plan.addresses.push_back(facts.own);
  if (std::ranges::is_permutation(plan.addresses, facts.published)) return std::nullopt;
  std::ranges::sort(plan.addresses);
  return plan;
}

std::optional<AddressPlan> plan_ipv6_addresses(const AddressFacts& facts) {
  AddressPlan plan;
  for (const std::string& address : facts.published) {
    if (address == facts.own || (address == facts.former && !facts.claimed.contains(address))) continue;
    if (facts.may_evict && facts.dead.contains(address)) {
      plan.evicts = true;
    } else {
      plan.addresses.push_back(address);
    }
  }
  if (!facts.own.empty() && plan.addresses.size() < (facts.single ? 1 : kPublishedMax))
    plan.addresses.push_back(facts.own);
  if (std::ranges::is_permutation(plan.addresses, facts.published)) return std::nullopt;
  std::ranges::sort(plan.addresses);
  return plan;
}

std::vector<std::string> stable_ipv6_addresses(std::string_view table) {
  constexpr unsigned kUnstable = IFA_F_TEMPORARY | IFA_F_DEPRECATED | IFA_F_TENTATIVE | IFA_F_DADFAILED;
  std::vector<std::string> found;
  std::istringstream lines{std::string(table)};
  unsigned flags = 0;
  for (std::string digits, index, prefix, scope, device;
       lines >> digits >> index >> prefix >> scope >> std::hex >> flags >> device;) {
    const bool global_unicast = digits.starts_with('2') || digits.starts_with('3');
    if (!global_unicast || (flags & kUnstable) != 0) continue;
    for (std::size_t at = 4; at < digits.size(); at += 5) digits.insert(at, 1, ':');
    (void)add_value(found, RecordType::kAaaa, digits);
  }
  return found;
}

std::string node_label(const core::NodeId& node, std::string address) {
  std::ranges::replace(address, '.', '-');
  return "k" + node.text().substr(0, 8) + "-" + address;
}

AddressRecords plan_node_names(const AddressRecords& existing, const core::NodeId& self,
                               const std::vector<std::string>& addresses,
                               const std::vector<core::NodeId>& removed) {
  AddressRecords changes;
  for (const auto& [label, values] : existing) {
    const auto made_by = [&name = label](const core::NodeId& node) {
      return name.starts_with(node_label(node, ""));
    };
    if (made_by(self) || std::ranges::any_of(removed, made_by)) changes[label] = {};
  }
  for (const std::string& address : addresses) {
    const std::string label = node_label(self, address);
    changes[label] = {address};
    if (existing.contains(label) && existing.at(label) == changes[label]) changes.erase(label);
  }
  return changes;
}

bool may_update(const State& state, const core::NodeId& self, core::WallTime now) {
  const auto& updates = state.ledger_of(self).updates_ms();
  return count_within(updates, kDay, now) < share_of(kUpdatesPerDay, state) ||
         count_within(updates, std::chrono::hours(1), now) == 0;
}

bool may_evict(const State& state, const core::NodeId& self, core::WallTime now) {
  return count_within(state.ledger_of(self).evictions_ms(), kDay, now) < share_of(kEvictionsPerDay, state);
}

void record_change(Ledger& ledger, bool eviction, core::WallTime now) {
  auto& times = eviction ? *ledger.mutable_evictions_ms() : *ledger.mutable_updates_ms();
  const auto is_old = [now](std::int64_t time) { return !is_within(time, kDay, now); };
  times.erase(std::remove_if(times.begin(), times.end(), is_old), times.end());
  times.Add(to_ms(now));
}

std::optional<core::WallTime> provider_hold(const State& state, core::WallTime now) {
  std::optional<core::WallTime> latest;
  for (const auto& [node, ledger] : state.ledgers) {
    const core::WallTime until = from_ms(ledger.provider_retry_at_ms());
    // The provider's longest window is a day; anything later comes from a wrong clock.
    if (until > latest.value_or(now) && until <= now + kDay + std::chrono::hours(1)) latest = until;
  }
  return latest;
}

}  // namespace kadenza::distributed::domain
