// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/renewal.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/backoff.hpp"

namespace kadenza::distributed::domain {
namespace {

// Let's Encrypt allows 5 certificates a week and 5 failed validations an hour. One of each is left for a node
// on the other side of a partition.
constexpr std::size_t kCertificatesPerWeek = 5;
constexpr std::size_t kFailuresPerHour = 4;
constexpr std::chrono::days kWeek{7};
constexpr std::chrono::hours kHour{1};
constexpr std::chrono::minutes kOrderLease{20};
constexpr std::chrono::days kOrderMemory{8};

/// When fewer than `limit` of `times` will be within the last `window`.
core::WallTime below_limit_at(std::vector<core::WallTime> times, std::size_t limit,
                              std::chrono::seconds window) {
  if (times.size() < limit) return {};
  std::ranges::sort(times, std::greater());
  return times[limit - 1] + window;
}

std::chrono::minutes back_off_after(const Order& order) {
  constexpr core::Backoff kNotSent{std::chrono::minutes(1), kHour};
  constexpr core::Backoff kFailed{kHour, std::chrono::hours(12)};
  const core::Backoff backoff = order.outcome() == Order::NOT_SENT ? kNotSent : kFailed;
  return std::chrono::floor<std::chrono::minutes>(backoff.doubled(order.repeats()));
}

}  // namespace

core::WallTime renewal_turn(const State& state, std::size_t rank) {
  const Certificate* certificate = state.certificate();
  if (certificate == nullptr || certificate->removals() < state.removals) return {};
  // A thirtieth of 45 days is 36 hours, so members that are all cut off from each other order 5 in a week.
  const std::int64_t step = (certificate->not_after_ms() - certificate->not_before_ms()) / 30;
  const auto steps = static_cast<std::int64_t>(20 + std::min<std::size_t>(rank, 9));
  return from_ms(certificate->not_before_ms() + steps * step);
}

core::Duration settling_time(std::size_t online_rank) {
  return std::chrono::seconds(15) + std::chrono::minutes(10) * static_cast<int>(online_rank);
}

std::optional<Hold> order_hold(const State& state, const Config& config, const core::NodeId& self,
                               Initiator initiator, core::WallTime now) {
  std::optional<Hold> longest;
  const auto hold = [&](Hold::Reason reason, core::WallTime until) {
    if (until > (longest ? longest->until : now)) longest = Hold{reason, until};
  };
  std::vector<core::WallTime> issued;
  std::vector<core::WallTime> failed;
  const Order* own_last = nullptr;
  for (const auto& [node, ledger] : state.ledgers) {
    for (const Order& order : ledger.orders()) {
      const core::WallTime at = from_ms(order.at_ms());
      // An order from a clock that is far ahead must not block the others until then.
      if (!belongs_to(order, config) || at > now + std::chrono::days(1)) continue;
      hold(Hold::Reason::kRetryAfter, from_ms(order.retry_at_ms()));
      const bool pending = order.outcome() == Order::PENDING;
      if (pending && node != self) hold(Hold::Reason::kOtherNode, at + kOrderLease);
      // An order that a crash interrupted may have ended either way.
      if (pending || order.outcome() == Order::ISSUED) issued.push_back(at);
      if (pending || order.outcome() == Order::FAILED) failed.push_back(at);
      if (node == self) own_last = &order;
    }
  }
  const bool renewal = initiator == Initiator::kRenewal;
  hold(Hold::Reason::kWeeklyLimit, below_limit_at(issued, kCertificatesPerWeek - (renewal ? 1 : 0), kWeek));
  hold(Hold::Reason::kFailureLimit, below_limit_at(failed, kFailuresPerHour, kHour));
  if (renewal && own_last != nullptr && own_last->outcome() != Order::ISSUED)
    hold(Hold::Reason::kBackOff, from_ms(own_last->at_ms()) + back_off_after(*own_last));
  return longest;
}

void record_order(Ledger& ledger, Order order) {
  const core::WallTime now = from_ms(order.at_ms());
  std::vector<Order> kept(ledger.orders().begin(), ledger.orders().end());
  if (!kept.empty() && kept.back().outcome() == Order::PENDING && kept.back().at_ms() == order.at_ms())
    kept.pop_back();
  if (!kept.empty() && kept.back().outcome() == order.outcome()) order.set_repeats(kept.back().repeats() + 1);
  ledger.clear_orders();
  for (Order& old : kept) {
    // A week of failures would not fit the ledger's entry, and the limit looks back only an hour.
    const bool outdated = old.outcome() == Order::FAILED && order.outcome() == Order::FAILED &&
                          from_ms(old.at_ms()) + kHour < now;
    const bool counts = (old.outcome() != Order::NOT_SENT && !outdated) || from_ms(old.retry_at_ms()) > now;
    if (!counts || from_ms(old.at_ms()) + kOrderMemory < now) continue;
    if (order.outcome() != Order::PENDING) old.clear_error();
    *ledger.add_orders() = std::move(old);
  }
  *ledger.add_orders() = std::move(order);
}

const Order* last_failure(const State& state) {
  const Order* last = nullptr;
  for (const auto& [node, ledger] : state.ledgers) {
    for (const Order& order : ledger.orders()) {
      if (!state.config || !belongs_to(order, *state.config) || order.outcome() == Order::PENDING) continue;
      if (last == nullptr || order.at_ms() >= last->at_ms()) last = &order;
    }
  }
  return last != nullptr && last->outcome() != Order::ISSUED ? last : nullptr;
}

std::vector<std::string> certificates_to_revoke(const State& state, core::WallTime now) {
  std::vector<std::string> keys;
  const Certificate* current = state.certificate();
  for (const auto& [key, one] : state.certificates) {
    const bool exposed = current != nullptr ? one.removals() < current->removals()
                                            : !state.config && one.removals() < state.removals;
    if (exposed && from_ms(one.not_after_ms()) > now) keys.push_back(key);
  }
  return keys;
}

std::vector<std::string> certificates_to_forget(const State& state, core::WallTime now) {
  std::vector<std::string> keys;
  const Certificate* current = state.certificate();
  for (const auto& [key, one] : state.certificates) {
    if ((current != nullptr || !state.config) && &one != current && from_ms(one.not_after_ms()) < now)
      keys.push_back(key);
  }
  return keys;
}

}  // namespace kadenza::distributed::domain
