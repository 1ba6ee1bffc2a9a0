// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/experimental/channel.hpp>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "distributed/search/parts.hpp"
#include "distributed/search/shard_map.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::distributed::search {

/// Gathers the hits of one pass from this node and the others. Used once, on `strand`.
///
/// A shard is *pending* until a node has searched it completely. Pending shards are requested from one node
/// each, and from the next as soon as that one fails, says that it lacks them, or is slow (a hedged request).
/// The pass ends when none is pending, or nobody is left to ask or to wait for. Slow requests then run on to
/// their deadline, so that the directory learns of a node that hangs.
class FanOut : public std::enable_shared_from_this<FanOut> {
 public:
  struct Gathered {
    /// This node's first. Each one's `searched` has only the shards that no answer before it had.
    std::vector<services::search::ShardHits> answers;
    std::vector<kademlia::Contact> nodes;  ///< of each answer
    ShardSet missing;
    ShardSet building;  ///< a node on which they are placed is online, but does not have them yet
  };

  FanOut(const SearchParts& parts, ShardMap& map, SearchCounters& counters,
         const boost::asio::any_io_executor& strand);

  /// Other nodes are not asked for `given_up`.
  core::Task<Gathered> run(services::search::ShardQuery query, ShardSet given_up, core::Deadline deadline);

 private:
  struct Call {
    ShardRequest request;
    bool slow = false;
    bool returned = false;
    bool ended = false;  ///< and its event was taken
  };
  struct Event {
    std::size_t call = 0;
    bool ended = false;  ///< otherwise the call is slow
    std::optional<services::search::ShardHits> hits = {};
  };

  void request(const ShardSet& shards, bool hedged);
  core::Task<void> call(std::size_t number, kademlia::Contact node, services::search::ShardQuery query);
  core::Task<void> notice_slow(std::size_t number, core::Instant when);
  void take(Event event);

  const SearchParts& parts_;
  ShardMap& map_;
  SearchCounters& counters_;
  boost::asio::any_io_executor strand_;
  boost::asio::experimental::channel<void(boost::system::error_code, Event)> events_;
  services::search::ShardQuery query_;
  core::Deadline deadline_{};
  std::vector<ShardNode> nodes_;
  std::vector<Call> calls_;
  ShardSet pending_;
  Gathered gathered_;
};

}  // namespace kadenza::distributed::search
