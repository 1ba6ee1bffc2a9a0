// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/health.hpp"
#include "core/task.hpp"
#include "distributed/catch_up/catch_up_state.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/node_methods.hpp"
#include "distributed/peers/peers.hpp"
#include "services/library/health_check.hpp"

namespace kadenza::distributed {

/// Counts the copies of every song by asking each member what it holds, and serves this node's inventory to
/// the others. Thread-safe. What the parts refer to outlives it.
class ClusterHealth {
 public:
  struct Parts {
    const cluster::ClusterDocument& document;
    peers::Peers& peers;
    std::function<core::Task<core::Result<kademlia::Contact>>(core::NodeId, core::Deadline)> find_contact;
    services::library::SongStore& songs;
    services::library::RowStore& rows;
    const CatchUpState& catch_up;
    const core::Clock& clock;
    boost::asio::any_io_executor executor;
    boost::asio::any_io_executor blocking;
    std::filesystem::path audio_folder = {};
  };
  explicit ClusterHealth(Parts parts) : parts_(std::move(parts)) {}

  void serve(peers::Handlers& handlers);
  /// A member that does not answer is part of the result, not an error. kUnavailable if files seem lost while
  /// this node is catching up: the others may have replaced them.
  core::Task<core::Result<core::LibraryHealth>> check();
  /// What each other member holds. This one is listed without its copies.
  core::Task<std::vector<services::library::NodeInventory>> inventories();

 private:
  using NodeInventory = services::library::NodeInventory;

  core::Task<std::vector<NodeInventory>> list_members(bool with_own_copies);
  core::Task<NodeInventory> list_member(const cluster::Member& member);
  core::Task<core::Result<NodeInventory>> fetch_inventory(kademlia::Contact contact);
  core::Task<core::Result<v1::InventoryReply>> serve_inventory(v1::InventoryRequest request);

  const Parts parts_;
  std::mutex mutex_;                             // guards the one below
  std::shared_ptr<const NodeInventory> paging_;  ///< kept from a first page to the last
};

}  // namespace kadenza::distributed
