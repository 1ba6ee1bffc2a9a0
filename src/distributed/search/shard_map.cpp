// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/search/shard_map.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "distributed/placement/order.hpp"
#include "distributed/placement/partition.hpp"

namespace kadenza::distributed::search {
namespace {

/// Nodes behind the first R that are asked for a shard: they may have had it, or have the budget for it.
constexpr std::size_t kFallbackNodes = 3;
constexpr auto kReportLifetime = std::chrono::seconds(30);

enum class Choice : std::uint8_t { kExpected, kPossible, kOutdated, kSilent };

ShardSet offered_by(const ShardNode& node, Choice choice) {
  if (node.silent != (choice == Choice::kSilent)) return {};
  if (choice == Choice::kExpected) return node.indexed.value_or(node.placed);
  if (choice == Choice::kPossible) return node.indexed ? ShardSet() : node.fallback;
  return node.silent ? node.placed : node.placed | node.fallback;
}

}  // namespace

ShardMap::View ShardMap::view(const cluster::Settings& settings) {
  auto members = directory_.members();
  std::ranges::sort(members, {}, [](const auto& member) { return member.contact.id; });
  members.push_back({.contact = directory_.self(), .self = true, .leaving = directory_.is_leaving()});
  std::vector<Weight> weights;
  weights.reserve(members.size());
  for (const auto& member : members)
    weights.emplace_back(member.contact.id, member.contact.capacity_class, member.leaving);

  const std::lock_guard lock(mutex_);
  if (weights != weights_ || settings.replicas_in_use() != replicas_) {
    place(members, settings);
    weights_ = std::move(weights);
    replicas_ = settings.replicas_in_use();
  }
  const auto expired = clock_.now() - kReportLifetime;
  std::erase_if(reports_, [expired](const auto& report) { return report.second.at < expired; });
  auto current = placed_;
  for (std::size_t i = 0; i < current.others.size(); ++i) {
    auto& node = current.others[i];
    node.contact = members[i].contact;
    node.silent = members[i].silent;
    if (const auto report = reports_.find(node.contact.id); report != reports_.end())
      node.indexed = report->second.shards;
  }
  return current;
}

void ShardMap::place(std::span<const placement::Candidate> members, const cluster::Settings& settings) {
  std::vector<kademlia::Contact> contacts;
  std::unordered_map<core::NodeId, std::size_t> index;
  for (const auto& member : members) {
    index[member.contact.id] = contacts.size();
    contacts.push_back(member.contact);
  }
  placed_.others.assign(members.size() - 1, {.placed = ShardSet().set(services::search::kNamesShard)});
  placed_.own_ranks.fill(UINT8_MAX);
  for (std::uint32_t shard = 0; shard < services::search::kSongShards; ++shard) {
    auto order = placement::order(placement::partition_of_shard(shard), contacts, settings.candidates);
    std::ranges::stable_partition(order, [&](const auto& one) { return !members[index.at(one.id)].leaving; });
    for (std::size_t rank = 0; rank < order.size(); ++rank) {
      const auto at = index.at(order[rank].id);
      if (members[at].self) {
        placed_.own_ranks.at(shard) = static_cast<std::uint8_t>(rank);
      } else if (rank < settings.replicas_in_use()) {
        placed_.others[at].placed.set(shard);
      } else if (rank < settings.replicas_in_use() + kFallbackNodes || members[at].leaving) {
        placed_.others[at].fallback.set(shard);
      }
    }
  }
}

void ShardMap::note_indexed(const core::NodeId& node, const ShardSet& shards) {
  const std::lock_guard lock(mutex_);
  reports_[node] = {shards, clock_.now()};
}

std::vector<ShardRequest> cover_shards(std::span<const ShardNode> nodes, ShardSet wanted) {
  std::vector<ShardRequest> requests;
  for (const auto choice : {Choice::kExpected, Choice::kPossible, Choice::kOutdated, Choice::kSilent}) {
    while (wanted.any()) {
      ShardRequest best;
      std::size_t most = 0;
      for (std::size_t i = 0; i < nodes.size(); ++i) {
        const auto shards = offered_by(nodes[i], choice) & ~nodes[i].asked & wanted;
        if (shards.count() <= most) continue;
        best = {i, shards};
        most = shards.count();
      }
      if (most == 0) break;
      wanted &= ~best.shards;
      if (const auto same = std::ranges::find(requests, best.node, &ShardRequest::node);
          same != requests.end()) {
        same->shards |= best.shards;
      } else {
        requests.push_back(best);
      }
    }
  }
  return requests;
}

}  // namespace kadenza::distributed::search
