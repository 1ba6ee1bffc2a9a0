// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/timers.hpp"
#include "distributed/catalogue/shared_catalogue.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/directory.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::distributed::search {

/// The dependencies of distributed search. They must outlive all running calls; the functions are called on
/// any thread.
struct SearchParts {
  services::search::ShardIndex& index;
  catalogue::SharedCatalogue& catalogue;
  placement::Directory& directory;
  peers::Peers& peers;  ///< reports the outcome of each call to `directory`
  const core::Clock& clock;
  core::Timers& timers;
  boost::asio::any_io_executor executor;
  std::uint64_t budget = UINT64_MAX;                ///< bytes of the index
  core::Duration grace = std::chrono::minutes(15);  ///< how long a silent member keeps its shards
  std::function<cluster::Settings()> settings = {};
  std::function<std::size_t()> enrolled = {};  ///< members that store replicas
  std::function<std::string(const core::NodeId&)> name_of = {};
  services::search::LyricsReader read_lyrics = {};  ///< null: lyrics are not indexed

  /// Whether this node has the cluster's catalogue. Until it does, the index may have all of this node's rows
  /// and still lack songs.
  bool has_all_rows() const { return catalogue.catch_up().has_rows(); }

  bool knows_all_members() const {
    return directory.members().size() + (directory.self().capacity_class == 0 ? 0 : 1) >= enrolled();
  }
};

/// As in core::SearchState.
struct SearchCounters {
  std::atomic<std::uint64_t> local{0}, distributed{0}, partial{0}, requests{0}, hedged{0}, served{0};
};

}  // namespace kadenza::distributed::search
