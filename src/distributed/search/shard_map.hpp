// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <span>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/placement/directory.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::distributed::search {

using services::search::ShardSet;

/// Another member that may answer a search.
struct ShardNode {
  kademlia::Contact contact = {};
  bool silent = false;
  ShardSet placed = {};                  ///< it is among the first R of their preference lists
  ShardSet fallback = {};                ///< it comes right after those
  std::optional<ShardSet> indexed = {};  ///< as it recently reported
  ShardSet asked = {};                   ///< not to be requested from it again in this pass
};

/// Which members index which shards, as far as this node knows. Thread-safe; never waits.
class ShardMap {
 public:
  ShardMap(const placement::Directory& directory, const core::Clock& clock)
      : directory_(directory), clock_(clock) {}

  struct View {
    std::vector<ShardNode> others;
    /// This node's place in each shard's preference list, from 0; the greatest value if it has none.
    std::array<std::uint8_t, services::search::kSongShards> own_ranks{};
  };
  View view(const cluster::Settings& settings);

  void note_indexed(const core::NodeId& node, const ShardSet& shards);

 private:
  /// What placement depends on: id, capacity class and whether it leaves.
  using Weight = std::tuple<core::NodeId, std::uint8_t, bool>;
  struct Report {
    ShardSet shards;
    core::Instant at;
  };

  void place(std::span<const placement::Candidate> members, const cluster::Settings& settings);

  const placement::Directory& directory_;
  const core::Clock& clock_;
  std::mutex mutex_;  // guards all below
  std::vector<Weight> weights_;
  std::uint32_t replicas_ = 0;
  View placed_;  // for `weights_` and `replicas_`
  std::unordered_map<core::NodeId, Report> reports_;
};

struct ShardRequest {
  std::size_t node = 0;
  ShardSet shards;
};
/// Chooses a small set of nodes that covers `wanted`, by greedy set cover: first those that should have the
/// shards, then those that may, silent ones last. Leaves out shards for which nobody is left to ask. Pure.
std::vector<ShardRequest> cover_shards(std::span<const ShardNode> nodes, ShardSet wanted);

}  // namespace kadenza::distributed::search
