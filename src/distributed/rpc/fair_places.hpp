// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "core/clock.hpp"

namespace kadenza::distributed::rpc {

/// A few places for connections of whom nothing is known yet. When all are taken, a source that has many
/// gives one up for a source that has fewer, and whoever has had his for long gives way to anybody, since
/// nodes that mean well may come from the same address as one that does not. Pure; one owner.
class FairPlaces {
 public:
  using Source = boost::asio::ip::address;
  using Holder = const void*;  ///< names a connection

  struct Options {
    std::size_t places = 0;
    core::Duration long_enough{};  ///< for anybody who means well to be done
    /// Hears who has just lost his place.
    std::function<void(Holder)> displaced;
  };
  explicit FairPlaces(Options options) : options_(std::move(options)) {}

  /// False when there is none.
  bool take(const Source& source, Holder holder, core::Instant now);
  /// False for one that has none (any more).
  bool leave(Holder holder);

  std::size_t taken() const noexcept { return taken_.size(); }

 private:
  struct Place {
    Source source;
    Holder holder = nullptr;
    core::Instant since{};
  };

  const Options options_;
  std::vector<Place> taken_;  ///< the oldest first
};

}  // namespace kadenza::distributed::rpc
