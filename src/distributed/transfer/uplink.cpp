// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/uplink.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <utility>

namespace kadenza::distributed::transfer {
namespace {

constexpr std::chrono::seconds kDay = std::chrono::hours(24);
constexpr auto kMeasuredTime = std::chrono::minutes(30);
/// Makes up for the gaps between reads.
constexpr auto kBurstTime = std::chrono::milliseconds(100);

std::tm local_time(core::WallTime time) {
  const std::time_t seconds = time.time_since_epoch() / std::chrono::seconds(1);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  return local;
}

}  // namespace

std::string local_time_text(core::WallTime time) {
  const std::tm local = local_time(time);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%F %R", &local)};
}

UplinkState::UplinkState(const UplinkPolicy& given, std::chrono::seconds time)
    : policy(given), rate(given.rate), next_rate(given.rate) {
  if (!policy.hours) return;
  const auto since_start = (time - policy.hours->from + kDay) % kDay;
  const auto since_end = (time - policy.hours->until + kDay) % kDay;
  (since_start < since_end ? rate : next_rate) = policy.hours->rate;
  elapsed = std::min(since_start, since_end);
  remaining = kDay - std::max(since_start, since_end);
}

std::uint64_t UplinkState::expected_rate(std::uint64_t bytes, std::uint64_t measured) const {
  // Deltas make a backup advance faster than the limit, but an earlier limit may have done so too.
  const bool steady = unchanged_for >= kMeasuredTime && (!policy.hours || elapsed >= kMeasuredTime);
  auto now = measured;
  if (rate && (measured == 0 || *rate == 0 || (!steady && measured > *rate))) now = *rate;
  if (!policy.hours || bytes == 0) return now;
  auto next = next_rate.value_or(std::max(now, measured));
  const bool link_is_slower = !rate || now < *rate / 4 * 3;
  if (link_is_slower) next = std::min(next, now);
  if (now == 0 && next == 0) return 0;

  // The next 24 hours: the rest of this part of the day, the other part, and the start of this one.
  const auto parts = {std::pair(remaining, now), std::pair(kDay - elapsed - remaining, next),
                      std::pair(elapsed, now)};
  double per_day = 0;
  for (const auto& part : parts)
    per_day += static_cast<double>(part.first.count()) * static_cast<double>(part.second);
  const double days = std::ceil(static_cast<double>(bytes) / per_day) - 1;
  double left = static_cast<double>(bytes) - days * per_day,
         seconds = days * static_cast<double>(kDay.count());
  for (const auto& part : parts) {
    if (left <= 0) break;
    const auto length = static_cast<double>(part.first.count()), speed = static_cast<double>(part.second);
    seconds += left < length * speed ? left / speed : length;
    left -= length * speed;
  }
  return static_cast<std::uint64_t>(std::max(1.0, std::round(static_cast<double>(bytes) / seconds)));
}

void Uplink::set(const UplinkPolicy& policy) {
  const std::lock_guard lock(mutex_);
  policy_ = policy;
  changed_ = busy_until_ = clock_.now();
}

UplinkState Uplink::state() const {
  const std::tm local = local_time(clock_.wall_now());
  const auto time = std::chrono::hours(local.tm_hour) + std::chrono::minutes(local.tm_min) +
                    std::chrono::seconds(local.tm_sec);
  const std::lock_guard lock(mutex_);
  UplinkState now(policy_, time);
  if (changed_) now.unchanged_for = clock_.now() - *changed_;
  return now;
}

core::Result<void> Uplink::check(Traffic traffic) const {
  if (traffic != Traffic::kBackground || !state().is_stopped()) return {};
  return core::fail(core::Errc::kTooManyRequests, "the source has paused its uplink");
}

core::Result<core::Instant> Uplink::reserve(std::uint64_t bytes) {
  const auto rate = state().rate.value_or(0);
  const auto now = clock_.now();
  if (rate == 0) return now;
  const std::lock_guard lock(mutex_);
  const auto start = std::max<core::Instant>(busy_until_, now - kBurstTime);
  if (start > now + kWaitMax)
    return core::fail(core::Errc::kTooManyRequests, "the source's uplink is at its rate limit");
  // Capped, or the record of a huge file would have every read of that file refused, on each attempt.
  const core::Duration cost(bytes * 1'000'000'000 / rate);
  busy_until_ = start + std::min<core::Duration>(cost, kWaitMax / 2);
  return start;
}

}  // namespace kadenza::distributed::transfer
