// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/catch_up/catch_up_state.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kadenza::distributed {
namespace {

/// A longer gap between two ticks counts as sleep. A mistake costs one comparison with each neighbour.
constexpr auto kSleepGap = std::chrono::seconds(3);
/// For finding a neighbour after a start or sleep.
constexpr auto kContactTime = std::chrono::seconds(4);
constexpr auto kCatchUpWait = std::chrono::seconds(5);
constexpr auto kCatchUpPoll = std::chrono::milliseconds(20);

}  // namespace

CatchUpState::CatchUpState(Parts parts, CatchUpRecord saved) : parts_(std::move(parts)), record_(saved) {}

/// The monotonic clock stands still while a machine is suspended; the wall clock does not.
bool CatchUpState::has_slept() const {
  return parts_.clock.now() - ticked_ > kSleepGap || parts_.clock.wall_now() - wall_ticked_ > kSleepGap;
}

bool CatchUpState::tick() {
  const bool alone = parts_.is_alone();
  const std::lock_guard lock(mutex_);
  const bool slept = has_slept();
  ticked_ = parts_.clock.now();
  wall_ticked_ = parts_.clock.wall_now();
  if (slept) {
    awake_since_ = fell_behind_ = ticked_;
    rows_current_ = documents_current_ = false;
  }
  if (alone) record_ = {.rows = true, .all_documents = true, .restored = false};
  return slept;
}

void CatchUpState::note_no_neighbours() {
  const std::lock_guard lock(mutex_);
  fell_behind_ = parts_.clock.now();
  rows_current_ = documents_current_ = false;
}

void CatchUpState::note_rows_compared() {
  const std::lock_guard lock(mutex_);
  rows_current_ = record_.rows = true;
}

void CatchUpState::note_documents_compared(core::Instant began) {
  const std::lock_guard lock(mutex_);
  if (began >= fell_behind_) documents_current_ = true;
}

void CatchUpState::note_documents(bool synchronised, bool stores_all) {
  const std::lock_guard lock(mutex_);
  record_.all_documents = stores_all && (synchronised || record_.all_documents);
  if (synchronised && record_.rows) record_.restored = false;
}

CatchUpRecord CatchUpState::record() const {
  const std::lock_guard lock(mutex_);
  return record_;
}

CatchUpState::Phase CatchUpState::phase() const {
  bool just_woken = false;
  {
    const std::lock_guard lock(mutex_);
    const bool slept = has_slept();  // a request may come before the first tick
    if (rows_current_ && !slept) return Phase::kCurrent;
    just_woken = slept || parts_.clock.now() < awake_since_ + kContactTime;
  }
  if (parts_.is_alone()) return Phase::kCurrent;
  return just_woken || parts_.has_neighbours() ? Phase::kCatchingUp : Phase::kCutOff;
}

bool CatchUpState::has_rows() const {
  const auto now = phase();
  return now == Phase::kCurrent || (now == Phase::kCutOff && record().rows);
}

bool CatchUpState::has_fresh_documents() const {
  const std::lock_guard lock(mutex_);
  return documents_current_ && !has_slept();
}

bool CatchUpState::is_filling() const {
  return !record().rows && phase() == Phase::kCatchingUp;
}

core::Task<void> CatchUpState::wait_while(std::function<bool()> is_pending, core::Deadline deadline) const {
  const auto began = parts_.clock.now();
  // The caller needs the other half for its own work.
  const auto limit =
      began + std::min<core::Duration>(2 * kCatchUpWait, (std::max(deadline, began) - began) / 2);
  const auto is_recent = [this] {
    const std::lock_guard lock(mutex_);
    return has_slept() || parts_.clock.now() < fell_behind_ + kCatchUpWait;
  };
  while (is_pending() && is_recent() && parts_.clock.now() < limit)
    co_await parts_.timers.sleep_until(parts_.clock.now() + kCatchUpPoll);
}

core::Task<core::Result<void>> CatchUpState::await_rows(core::Deadline deadline) const {
  if (has_rows()) co_return core::Result<void>();
  std::function<bool()> is_pending = [this] { return phase() == Phase::kCatchingUp; };
  co_await wait_while(std::move(is_pending), deadline);
  if (has_rows()) co_return core::Result<void>();
  co_return std::unexpected(refusal());
}

core::Task<void> CatchUpState::await_neighbour(core::Deadline deadline) const {
  return wait_while([this] { return phase() == Phase::kCatchingUp && !parts_.has_neighbours(); }, deadline);
}

core::Task<core::Result<void>> CatchUpState::await_own_history() const {
  const auto is_known = [this] {
    const auto now = record();
    return (now.rows && !now.restored) || parts_.is_alone();
  };
  std::function<bool()> is_pending = [this, is_known] { return !is_known() && phase() != Phase::kCutOff; };
  co_await wait_while(std::move(is_pending), core::Deadline::max());
  if (is_known()) co_return core::Result<void>();
  co_return std::unexpected(refusal());
}

core::Error CatchUpState::refusal() const {
  if (phase() != Phase::kCutOff) {
    return {core::Errc::kUnavailable,
            core::message("node_catching_up",
                          "This node is still catching up with the others. Try again in a moment.")};
  }
  return {core::Errc::kUnavailable,
          core::message("node_not_caught_up",
                        "This node has not reached another one since it was added, upgraded or restored, so "
                        "its library may be incomplete. Start another node, or remove those that are gone "
                        "for good with “kadenza cluster remove”.")};
}

}  // namespace kadenza::distributed
