// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/transfer/uplink.hpp"

namespace kadenza::v1 {
class ReadCachedReply;
class ReadCachedRequest;
}  // namespace kadenza::v1
namespace kadenza::distributed::streaming {
class RemoteSongs;
class SongCache;
}  // namespace kadenza::distributed::streaming

namespace kadenza::distributed::replication {

/// Serves the songs that were played through this node to other listeners' nodes, within the limits of its
/// uplink. Thread-safe; outlives the server that calls it.
class CacheService {
 public:
  /// All of it must outlive the object.
  struct Parts {
    streaming::SongCache* cache;  ///< may be null
    streaming::RemoteSongs& remote;
    transfer::Uplink& uplink;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor blocking;
  };
  explicit CacheService(Parts parts) : parts_(std::move(parts)) {}

  void add_methods(peers::Handlers& handlers);

 private:
  core::Task<core::Result<v1::ReadCachedReply>> serve_read(v1::ReadCachedRequest request);

  const Parts parts_;
};

}  // namespace kadenza::distributed::replication
