// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/network.hpp"
#include "distributed/connectivity/gateway.hpp"

namespace kadenza::distributed::connectivity {

/// Keeps a port forwarded at the home router. It has no timer: its owner calls renew() repeatedly and reads
/// the outcome from state(). One thread at a time, except for state().
class PortMapper {
 public:
  /// Makes the gateways to try, in order.
  using Gateways = std::function<std::vector<std::unique_ptr<Gateway>>()>;

  /// Null `gateways`: port mapping is off. `fallback` is logged when no router maps the port.
  explicit PortMapper(Gateways gateways,
                      std::string fallback = "relays are used if this node is not reachable");

  /// Renews the mapping, or looks for a router that makes one; returns when to call again. Blocking.
  core::Duration renew();
  /// Removes the mapping. Blocking.
  void remove();
  /// Any thread.
  core::PortMapping state() const;

 private:
  bool map_at(Gateway& gateway, std::string& errors);
  void show(core::PortMapping state);

  const Gateways gateways_;
  const std::string fallback_;
  std::unique_ptr<Gateway> gateway_;  ///< that holds the mapping
  core::Duration back_off_{};
  mutable std::mutex mutex_;  ///< guards state_
  core::PortMapping state_;
};

}  // namespace kadenza::distributed::connectivity
