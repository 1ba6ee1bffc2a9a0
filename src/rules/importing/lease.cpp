// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/lease.hpp"

#include <chrono>

namespace kadenza::rules::importing {
namespace {

constexpr auto kLeaseCallTimeout = std::chrono::seconds(10);
constexpr auto kLeaseWaitMax = 4 * Journal::kLeaseTime;

}  // namespace

core::Task<core::Result<void>> Lease::hold() {
  const auto give_up = clock_.now() + kLeaseWaitMax;
  while (clock_.now() >= renew_at_) {
    const auto asked = clock_.now();
    KADENZA_CO_TRY(const auto attempt, co_await journal_.try_lease(who_, holder_, asked + kLeaseCallTimeout));
    holder_ = attempt.holder;
    if (attempt.granted) {
      renew_at_ = asked + Journal::kLeaseTime / 3;
      break;
    }
    if (asked >= give_up) {
      co_return core::fail(
          core::Errc::kConflict,
          core::message("import_in_progress",
                        "Another import for this account is running. Try again when it has ended."));
    }
    // Two that refused each other must not retry together.
    co_await timers_.sleep_until(clock_.now() + std::chrono::milliseconds(100 + holder_ % 400));
  }
  co_return core::Result<void>();
}

core::Task<void> Lease::release() {
  if (holder_ != 0) (void)co_await journal_.release_lease(who_, holder_, clock_.now() + kLeaseCallTimeout);
}

}  // namespace kadenza::rules::importing
