// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/experimental/concurrent_channel.hpp>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/network.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/directory.hpp"

namespace kadenza::distributed {

/// The members of the cluster as people want to see them: the document's names and addresses, with what each
/// one said of itself lately. Thread-safe; lives until stop() has answered.
class MemberBook {
 public:
  /// In a larger cluster only so many are asked at a time.
  static constexpr std::size_t kAskedMax = 64;

  MemberBook(const cluster::ClusterDocument& document, placement::Directory& directory, peers::Peers& peers,
             const core::Clock& clock, core::Timers& timers, boost::asio::any_io_executor strand)
      : document_(document),
        directory_(directory),
        peers_(peers),
        clock_(clock),
        timers_(timers),
        wanted_(strand, 1),
        background_(std::move(strand)) {}

  /// Somebody looks at the members: asks them how they are, unless that was done lately. Nothing is asked
  /// while nobody looks. Waits for the answers only briefly, and only when what is known is old.
  core::Task<void> refresh();
  void start() {
    background_.spawn([this] { return run(); });
  }
  core::Task<void> stop() { return background_.stop(); }

  /// `self_stored`: bytes that this node stores.
  std::vector<core::NetworkMember> members(std::uint64_t self_stored) const;

 private:
  struct Description {
    std::uint64_t stored_bytes = 0;
    std::optional<std::uint32_t> search_shards;
    bool answered = false;  ///< the last time that it was asked
  };

  core::Task<void> run();
  core::Task<void> ask_members();
  core::Task<void> ask(kademlia::Contact member);

  const cluster::ClusterDocument& document_;
  placement::Directory& directory_;
  peers::Peers& peers_;
  const core::Clock& clock_;
  core::Timers& timers_;
  boost::asio::experimental::concurrent_channel<void(boost::system::error_code)> wanted_;
  core::Background background_;
  std::atomic<bool> asking_{false};
  std::size_t next_ = 0;  ///< where ask_members() goes on in a large cluster

  mutable std::mutex mutex_;  // guards all below
  std::unordered_map<core::NodeId, Description> described_;
  std::optional<core::Instant> asked_at_;
};

}  // namespace kadenza::distributed
