// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <span>

#include <boost/asio/ip/address.hpp>

#include "core/clock.hpp"
#include "core/rate_limiter.hpp"
#include "views/http_options.hpp"

namespace kadenza::views {

/// Decides which peers may connect. Public addresses have lower limits than private ones, which may belong to
/// a reverse proxy. A quarter of all connections is reserved for private addresses. Thread-safe.
class ConnectionGate {
 public:
  using Address = boost::asio::ip::address;

  /// Both must outlive it. A trusted proxy counts as a private address.
  explicit ConnectionGate(const HttpLimits& limits, std::span<const core::AddressRange> trusted_proxies = {});

  /// Returns false if the connection would exceed a limit. Otherwise, call leave() when it has ended.
  bool enter(const Address& peer, core::Instant now);
  void leave(const Address& peer);
  /// A slot for a long poll, held until it is destroyed; null if there is none. Polls get a quarter of the
  /// connections, in all and of each public address, so that the others stay free for playback.
  std::shared_ptr<const void> enter_poll(const Address& peer);
  /// Counts a request without a login. False if the peer is over its rate, and its connection should close.
  bool allow_anonymous(const Address& peer, core::Instant now);

 private:
  std::size_t public_max() const { return limits_.connections - limits_.connections / 4; }
  bool is_public_peer(const Address& peer) const;
  std::size_t source_max(const Address& peer) const;

  const HttpLimits& limits_;
  std::span<const core::AddressRange> trusted_proxies_;
  core::KeyedRateLimiter anonymous_;
  std::mutex mutex_;  // guards all below
  std::map<Address, std::size_t> by_source_;
  std::map<Address, std::size_t> polls_by_source_;
  std::size_t polls_ = 0;
  std::size_t open_ = 0;
  std::size_t open_public_ = 0;
};

}  // namespace kadenza::views
