// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <future>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/task.hpp"
#include "distributed/kademlia/endpoint.hpp"
#include "distributed/rpc/route.hpp"

namespace kadenza::distributed::connectivity {

/// Whether the address is routed on the internet: not loopback, link-local, private (RFC 1918, RFC 4193) or
/// shared (RFC 6598).
bool is_public(const kademlia::Endpoint& endpoint) noexcept;

/// Resolves "HOST:PORT" anew each time. One query per name is under way at most, so that a DNS server that
/// does not answer cannot fill the blocking pool. Thread-safe.
class Resolver {
 public:
  explicit Resolver(boost::asio::any_io_executor blocking) : blocking_(std::move(blocking)) {}

  /// Empty when the name has no address, or the answer is late.
  core::Task<std::vector<kademlia::Endpoint>> resolve(std::string address, rpc::TimePoint deadline);

 private:
  using Query = std::shared_future<std::vector<kademlia::Endpoint>>;
  Query query(const std::string& address);

  const boost::asio::any_io_executor blocking_;
  std::mutex mutex_;  ///< guards queries_
  std::map<std::string, Query> queries_;
};

}  // namespace kadenza::distributed::connectivity
