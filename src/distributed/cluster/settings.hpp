// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "core/error.hpp"

namespace kadenza::distributed::cluster {

/// What all nodes of a cluster must agree on. Chosen when the cluster is created and kept in the cluster
/// document; only R and W can change afterwards.
struct Settings {
  std::uint32_t replicas = 3;         ///< R: copies of everything
  std::uint32_t write_quorum = 2;     ///< W: durable copies before an acknowledgement
  std::uint32_t candidates = 40;      ///< C: members nearest to a partition among which its holders are
  std::uint32_t partition_bits = 16;  ///< 2^bits partitions
  /// While a change of R or W is in progress: the largest R and the smallest W that stored data may still
  /// follow. Otherwise 0.
  std::uint32_t previous_replicas = 0;
  std::uint32_t previous_write_quorum = 0;

  bool changing() const noexcept { return previous_replicas != 0; }
  /// The replicas that are written, read and repaired: during a change both the old and the new ones.
  std::uint32_t replicas_in_use() const noexcept;

  std::uint32_t partitions() const noexcept { return std::uint32_t{1} << partition_bits; }
  /// kInvalidArgument: `count` is no power of 2 up to 2^24.
  static core::Result<std::uint32_t> bits_for(std::uint32_t count);

  /// How many durable copies are needed in a cluster of so many members: min(W, M), and 1 at least.
  std::size_t write_quorum_of(std::size_t members) const noexcept;
  /// Of the holders, so many that one of them has the last acknowledged write.
  std::size_t read_quorum_of(std::size_t members) const noexcept;

  /// "3 replicas, write quorum 2, 40 candidates, 65536 partitions".
  std::string text() const;

  /// kInvalidArgument with what does not fit: 1 <= W <= R <= C <= 40, R <= 16, partition_bits <= 24.
  core::Result<void> check() const;

  friend bool operator==(const Settings&, const Settings&) = default;
};

/// The settings of a running node. Copies share one value, so set() on any of them reaches all. Thread-safe.
class LiveSettings {
 public:
  LiveSettings() : LiveSettings(Settings{}) {}
  // NOLINTNEXTLINE(google-explicit-constructor): settings that nobody changes
  LiveSettings(const Settings& initial);

  Settings get() const noexcept;
  /// Takes R and W, current and previous.
  void set(const Settings& settings) const noexcept;

  std::uint32_t replicas() const noexcept { return get().replicas_in_use(); }
  std::uint32_t write_quorum() const noexcept { return get().write_quorum; }
  /// No copy may be dropped while this is true.
  bool changing() const noexcept { return get().changing(); }
  std::size_t write_quorum_of(std::size_t members) const noexcept { return get().write_quorum_of(members); }
  std::size_t read_quorum_of(std::size_t members) const noexcept { return get().read_quorum_of(members); }

  // Fixed for the life of the cluster.
  std::uint32_t candidates;
  std::uint32_t partition_bits;

 private:
  struct Quorums {
    std::uint16_t replicas, write_quorum, previous_replicas, previous_write_quorum;
  };
  std::shared_ptr<std::atomic<std::uint64_t>> quorums_;
};

}  // namespace kadenza::distributed::cluster
