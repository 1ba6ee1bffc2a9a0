// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "core/change_signal.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/random.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/catalogue/reconciler.hpp"
#include "distributed/catalogue/row_intake.hpp"
#include "distributed/catalogue/row_messages.hpp"
#include "distributed/catch_up/catch_up_state.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/directory.hpp"

namespace kadenza::distributed::catalogue {

/// Keeps this node's catalogue equal to that of the cluster by following its neighbours: one long poll for
/// changes to each, and a comparison of digests at the beginning and every now and then. Rows that arrive
/// are changes here too, so they travel on. Rarely it compares with a random member. On one strand.
class Follower {
 public:
  struct Options {
    core::Duration review;   ///< how often the neighbours are chosen
    core::Duration compare;  ///< between two comparisons with a followed node
    core::Duration wait;     ///< how long a call waits for changes
    core::Duration pause;    ///< after a call that failed
  };
  struct Parts {
    boost::asio::any_io_executor strand;
    RowIntake& intake;
    Reconciler& reconciler;
    peers::Peers& peers;  ///< of whose outcomes `directory` hears
    placement::Directory& directory;
    const core::Clock& clock;
    core::Timers& timers;
    core::Random& random;
    Options options;
    CatchUpState& catch_up;
  };
  explicit Follower(Parts parts);

  /// Begins; `owner` keeps this object alive until everything has ended.
  void start(std::shared_ptr<const void> owner);
  /// Resumes when everything has ended.
  core::Task<void> stop();

  /// How many nodes are followed.
  std::size_t followed() const noexcept { return sessions_.size(); }

 private:
  /// A followed node. `run` tells the coroutine that follows it from earlier ones.
  struct Session {
    kademlia::Contact contact;
    bool compared = false;  ///< `database` and `last` are valid
    core::Instant compare_at{};
    std::string database;
    std::uint64_t last = 0;
    std::uint64_t run = 0;
    core::Background::Handle task;
  };

  core::Task<void> run();
  core::Task<void> anti_entropy();
  void apply(const std::vector<kademlia::Contact>& neighbours);
  void report_progress();
  void restart(const std::shared_ptr<Session>& session);
  core::Task<void> follow(std::shared_ptr<Session> session, std::uint64_t run);
  core::Task<core::Result<void>> follow_once(std::shared_ptr<Session> session, std::uint64_t run);
  core::Task<core::Result<void>> compare(std::shared_ptr<Session> session, std::uint64_t run);
  core::Duration until_next_comparison();

  const Parts parts_;
  std::shared_ptr<const void> owner_;
  std::map<core::NodeId, std::shared_ptr<Session>> sessions_;
  core::ChangeSignal review_;
  core::Background background_;
};

}  // namespace kadenza::distributed::catalogue
