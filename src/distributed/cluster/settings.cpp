// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/settings.hpp"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

namespace kadenza::distributed::cluster {
namespace {

constexpr std::uint32_t kReplicasMax = 16;
constexpr std::uint32_t kCandidatesMax = 40;
constexpr std::uint32_t kPartitionBitsMax = 24;

}  // namespace

using core::Errc;
using core::fail;

core::Result<std::uint32_t> Settings::bits_for(std::uint32_t count) {
  if (!std::has_single_bit(count) || count > std::uint32_t{1} << kPartitionBitsMax) {
    return fail(Errc::kInvalidArgument,
                core::message("partition_count_invalid",
                              "{} partitions is invalid; specify a power of 2 from 1 to {}", count,
                              std::uint32_t{1} << kPartitionBitsMax));
  }
  return static_cast<std::uint32_t>(std::countr_zero(count));
}

std::size_t Settings::write_quorum_of(std::size_t members) const noexcept {
  return std::max<std::size_t>(1, std::min<std::size_t>(write_quorum, members));
}

std::size_t Settings::read_quorum_of(std::size_t members) const noexcept {
  const auto holders = std::max<std::size_t>(1, std::min<std::size_t>(replicas_in_use(), members));
  auto written = write_quorum_of(members);
  if (changing()) written = std::clamp<std::size_t>(previous_write_quorum, 1, written);
  return holders - std::min(holders, written) + 1;
}

std::uint32_t Settings::replicas_in_use() const noexcept {
  return std::max(replicas, previous_replicas);
}

std::string Settings::text() const {
  return fmt::format("{} replicas, write quorum {}, {} candidates, {} partitions", replicas, write_quorum,
                     candidates, partitions());
}

core::Result<void> Settings::check() const {
  if (replicas < 1 || replicas > kReplicasMax) {
    return fail(
        Errc::kInvalidArgument,
        core::message("replica_count_invalid", "{} replicas of each song is out of range; specify 1 to {}",
                      replicas, kReplicasMax));
  }
  if (write_quorum < 1 || write_quorum > replicas) {
    return fail(Errc::kInvalidArgument,
                core::message(
                    "write_quorum_invalid",
                    "a write quorum of {} of {} replicas is out of range; specify 1 to {}, or more replicas",
                    write_quorum, replicas, replicas));
  }
  if (candidates < replicas || candidates > kCandidatesMax) {
    return fail(
        Errc::kInvalidArgument,
        core::message("candidate_count_invalid",
                      "{} candidates for {} replicas is out of range; specify {} (the replica count) to {}",
                      candidates, replicas, replicas, kCandidatesMax));
  }
  if (partition_bits > kPartitionBitsMax) {
    return fail(Errc::kInvalidArgument, fmt::format("2^{} partitions; give an exponent of 0 to {}",
                                                    partition_bits, kPartitionBitsMax));
  }
  return {};
}

LiveSettings::LiveSettings(const Settings& initial)
    : candidates(initial.candidates),
      partition_bits(initial.partition_bits),
      quorums_(std::make_shared<std::atomic<std::uint64_t>>()) {
  set(initial);
}

Settings LiveSettings::get() const noexcept {
  const auto now = std::bit_cast<Quorums>(quorums_->load());
  return {now.replicas,   now.write_quorum,      candidates,
          partition_bits, now.previous_replicas, now.previous_write_quorum};
}

void LiveSettings::set(const Settings& settings) const noexcept {
  const auto narrow = [](std::uint32_t value) { return static_cast<std::uint16_t>(value); };
  quorums_->store(std::bit_cast<std::uint64_t>(
      Quorums{narrow(settings.replicas), narrow(settings.write_quorum), narrow(settings.previous_replicas),
              narrow(settings.previous_write_quorum)}));
}

}  // namespace kadenza::distributed::cluster
