// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/search/shard_keeper.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <numeric>
#include <utility>
#include <vector>

#include "core/test_node.hpp"
#include "distributed/search/hit_messages.hpp"

namespace kadenza::distributed::search {
namespace {

using services::search::kNamesShard;
using services::search::kSongShards;

constexpr core::Duration kReviewInterval = std::chrono::seconds(1);
/// A review costs more in a large cluster, so the interval grows by a second for so many members.
constexpr std::size_t kMembersPerInterval = 16;
constexpr core::Duration kDiscoveryInterval = std::chrono::milliseconds(250);
constexpr core::Duration kQuickDiscovery = std::chrono::seconds(3);
/// How long a starting node looks for the other members before it takes over their shards.
constexpr core::Duration kDiscoveryTimeout = std::chrono::seconds(30);
constexpr core::Duration kSurveyTimeout = std::chrono::seconds(30);
constexpr core::Duration kProbeTimeout = std::chrono::seconds(2);

/// Those of `surplus` that all of their nodes have indexed.
core::Task<ShardSet> handed_over(const SearchParts& parts, const std::vector<ShardNode>& nodes,
                                 ShardSet surplus) {
  ShardSet placed;
  for (const auto& node : nodes) {
    if ((node.placed & surplus).none()) continue;
    placed |= node.placed;
    ShardSet indexed;
    if (!node.silent) {
      v1::FindHitsRequest probe;
      const auto reply = co_await peers::call(parts.peers, node.contact, std::move(probe),
                                              parts.clock.now() + core::scaled_timeout(kProbeTimeout));
      if (reply) indexed = unpack_shards(reply->indexed());
    }
    surplus &= indexed | ~node.placed;
  }
  co_return placed& surplus;
}

core::Task<void> review_shards(const SearchParts& parts, ShardMap& map, bool starting) {
  const auto affordable = services::search::shards_within(parts.budget, parts.index.status().library_songs);
  const bool whole = affordable == kSongShards;
  if (whole) parts.index.assign(services::search::all_shards());
  if (whole && parts.index.indexed().all()) co_return;

  if (starting && !parts.knows_all_members()) {
    const placement::Partition own{parts.directory.self().id};
    co_await parts.directory.renew(own, parts.clock.now() + core::scaled_timeout(kProbeTimeout));
  }
  co_await parts.directory.survey(parts.clock.now() + kSurveyTimeout);
  if (whole || (starting && !parts.knows_all_members())) co_return;

  const auto settings = parts.settings();
  const auto view = map.view(settings);
  const auto wanted = shards_to_index(view, settings.replicas_in_use(), affordable);
  const auto surplus = parts.index.status().assigned & ~wanted;
  const auto dropped = co_await handed_over(parts, view.others, surplus);
  parts.index.assign(wanted | (surplus & ~dropped));
}

}  // namespace

ShardSet shards_to_index(const ShardMap::View& view, std::size_t replicas, std::size_t affordable) {
  std::array<std::size_t, kSongShards> by_rank{};
  std::iota(by_rank.begin(), by_rank.end(), std::size_t{0});
  std::ranges::stable_sort(by_rank, {}, [&](std::size_t shard) { return view.own_ranks.at(shard); });
  ShardSet shards;
  for (std::size_t i = 0; i < kSongShards; ++i)
    shards[by_rank.at(i)] = i < affordable || view.own_ranks.at(by_rank.at(i)) < replicas;
  return shards.set(kNamesShard);
}

core::Task<void> keep_shards(const SearchParts& parts, ShardMap& map) {
  const auto started = parts.clock.now();
  while (true) {
    const auto uptime = parts.clock.now() - started;
    co_await review_shards(parts, map, uptime < std::min(parts.grace, kDiscoveryTimeout));
    const auto intervals = static_cast<core::Duration::rep>(1 + parts.enrolled() / kMembersPerInterval);
    const auto pause =
        uptime < kQuickDiscovery && intervals == 1 ? kDiscoveryInterval : intervals * kReviewInterval;
    co_await parts.timers.sleep_until(parts.clock.now() + pause);
  }
}

}  // namespace kadenza::distributed::search
