// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/timers.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "services/library/analysis/sound_store.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed {

/// Gives every node all sound vectors: it reads the logs of its neighbours, which include what they have
/// read.
///
/// A round follows within a second of a sign that there is something new: a change of the catalogue, a new
/// vector, a caller with unread rows, or a radio among songs without vectors. Without one, the pause between
/// rounds doubles up to a day. Thread-safe. What the parts refer to outlives it, and it must live until
/// stop() has ended and the RPC server has stopped.
class SoundExchange {
 public:
  struct Parts {
    services::library::SoundStore& store;
    peers::Peers& peers;
    std::function<std::vector<kademlia::Contact>()> neighbours;
    services::library::RowStore& rows;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor strand, blocking;
  };

  explicit SoundExchange(Parts parts) : parts_(std::move(parts)), background_(parts_.strand) {}

  void serve(peers::Handlers& handlers);
  void start();
  core::Task<void> stop() { return background_.stop(); }

 private:
  core::Task<void> run();
  core::Task<void> pull(const kademlia::Contact& peer);

  const Parts parts_;
  core::Background background_;
};

}  // namespace kadenza::distributed
