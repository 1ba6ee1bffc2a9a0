// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/notices/session_clock.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace kadenza::distributed::notices {
namespace {

constexpr std::chrono::seconds kSameAge{3};
constexpr std::chrono::seconds kWallStepMin{2};
constexpr std::chrono::milliseconds kAudibleStep{50};
/// Two clocks drift apart by less than one part in this many.
constexpr int kDriftDivisor = 2'000;

}  // namespace

SessionClock::SessionClock(const core::NodeId& self, const core::Clock& clock)
    : self_(self), clock_(clock), offset_(wall_offset()), last_wall_offset_(offset_) {}

SessionClock::Reading SessionClock::read(bool active) const {
  Reading reading{monotonic(), clock_.wall_now(), now(), std::nullopt, active};
  if (in_use_since_ && reading.monotonic - last_used_ <= kLifetime)
    reading.age = reading.monotonic - *in_use_since_;
  return reading;
}

bool SessionClock::observe(const core::NodeId& member, const Reading& reading, core::Instant asked) {
  const auto half_trip = std::chrono::ceil<Milliseconds>((clock_.now() - asked) / 2);
  Sample sample{reading, monotonic() - half_trip, half_trip};
  const auto [known, first] = samples_.try_emplace(member, sample);
  // A quicker round trip before gives the better estimate, unless this one contradicts it, as after a reboot.
  const auto elapsed = reading.monotonic - known->second.reading.monotonic;
  const Sample predicted{reading, known->second.taken + elapsed,
                         known->second.error + std::chrono::abs(elapsed) / kDriftDivisor};
  if (predicted.error < sample.error &&
      std::chrono::abs(predicted.taken - sample.taken) <= predicted.error + sample.error)
    sample = predicted;
  sample.first = first;
  known->second = sample;
  return first;
}

bool SessionClock::update(std::size_t members, bool active) {
  const auto time = monotonic();
  std::erase_if(samples_, [&](const auto& sample) { return time - sample.second.taken > kLifetime; });
  if (!in_use_since_ || time - last_used_ > kLifetime) in_use_since_ = time;
  last_used_ = time;
  const auto before = offset_;
  follow_oldest(active);
  clamp_to_median(members);
  return std::chrono::abs(offset_ - before) > kAudibleStep;
}

bool SessionClock::restart_after_step() {
  const auto current = wall_offset();
  const auto step = current - std::exchange(last_wall_offset_, current);
  if (std::chrono::abs(step) < kWallStepMin) return false;
  offset_ += step;
  in_use_since_.reset();
  samples_.clear();
  return true;
}

void SessionClock::follow_oldest(bool active) {
  struct Candidate {
    std::pair<bool, core::NodeId> rank;
    Milliseconds since;
    Milliseconds offset;
    std::optional<Milliseconds> bias_max = {};  ///< of a first sample
  };
  std::vector<Candidate> candidates{{{!active, self_}, *in_use_since_, offset_}};
  for (const auto& [id, sample] : samples_) {
    const auto& reading = sample.reading;
    if (reading.age)
      candidates.push_back({{!reading.active, id},
                            sample.taken - *reading.age,
                            reading.session.time_since_epoch() - sample.taken,
                            sample.first ? std::optional(sample.error) : std::nullopt});
  }
  const auto oldest = std::ranges::min(candidates, {}, &Candidate::since).since;
  std::erase_if(candidates, [&](const Candidate& candidate) { return candidate.since > oldest + kSameAge; });
  const auto leader = std::ranges::min(candidates, {}, &Candidate::rank);
  if (!leader.bias_max || std::chrono::abs(leader.offset - offset_) > *leader.bias_max)
    offset_ = leader.offset;
  // With the age, this node may become the leader, and would pass a bias on to all others.
  if (!leader.bias_max) in_use_since_ = oldest;
}

void SessionClock::clamp_to_median(std::size_t members) {
  // Each reading's error widens the range too, so that a slow link does not move the clock.
  std::vector<Milliseconds> earliest{wall_offset()}, latest = earliest;
  for (const auto& [id, sample] : samples_) {
    const auto offset = sample.reading.wall.time_since_epoch() - sample.taken;
    earliest.push_back(offset - sample.error);
    latest.push_back(offset + sample.error);
  }
  const auto known = earliest.size();
  const auto middle = std::max(members, known) / 2;
  if (middle >= known) return;
  std::ranges::sort(earliest);
  std::ranges::sort(latest);
  const auto low = earliest[known - 1 - middle], high = latest[middle];
  offset_ = std::clamp(offset_, low, high);
}

}  // namespace kadenza::distributed::notices
