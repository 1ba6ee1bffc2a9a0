// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/peer_monitor.hpp"

#include <algorithm>
#include <utility>

namespace kadenza::distributed::cluster {
namespace {

/// After a restart, one delayed message of the old process makes two returns.
constexpr unsigned kReturnsOfTwins = 3;
constexpr std::size_t kLocationBytesMax = 512;

std::string printable_location(std::string_view text) {
  std::string location(text.substr(0, kLocationBytesMax));
  std::ranges::replace_if(
      location, [](unsigned char byte) { return byte < ' ' || byte > '~'; }, '?');
  return location;
}

}  // namespace

void PeerMonitor::observe(const core::NodeId& member, core::WallTime its_clock, std::uint64_t instance,
                          std::string_view location) {
  const std::lock_guard lock(mutex_);
  Seen& seen = seen_[member];
  seen.heard_at = clock_.now();
  seen.skew = std::chrono::round<std::chrono::seconds>(its_clock - clock_.wall_now());
  if (instance == seen.last.instance) return;
  seen.returns = instance == seen.previous.instance ? seen.returns + 1 : 0;
  seen.returned_at = seen.heard_at;
  seen.previous = std::exchange(seen.last, Process{instance, printable_location(location)});
}

void PeerMonitor::report_twin(const core::NodeId& member, std::string_view location, std::string_view twin) {
  const std::lock_guard lock(mutex_);
  Seen& seen = seen_[member];
  seen.last.location = printable_location(location);
  seen.previous.location = printable_location(twin);
  seen.returns = kReturnsOfTwins;
  seen.returned_at = clock_.now();
}

PeerMonitor::Findings PeerMonitor::findings(const core::NodeId& member) const {
  const std::lock_guard lock(mutex_);
  const auto found = seen_.find(member);
  if (found == seen_.end()) return {};
  const Seen& seen = found->second;
  const auto recent = [this](core::Instant at) { return clock_.now() - at < kFindingLifetime; };
  Findings result{.location = seen.last.location};
  if (recent(seen.heard_at) && std::chrono::abs(seen.skew) > kSkewTolerated) result.skew = seen.skew;
  if (recent(seen.returned_at) && seen.returns >= kReturnsOfTwins) result.twin = seen.previous.location;
  return result;
}

}  // namespace kadenza::distributed::cluster
