// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/port_mapper.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/backoff.hpp"
#include "core/log.hpp"

namespace kadenza::distributed::connectivity {
namespace {

/// Short, so that a mapping does not outlive a crashed node for long.
constexpr std::chrono::minutes kMappingLease{10};
/// Much more often than the lease needs: a router forgets its mappings when it reboots.
constexpr std::chrono::seconds kMappingRenewal{60};
constexpr core::Backoff kMappingRetry{std::chrono::seconds(5), std::chrono::minutes(10)};

}  // namespace

PortMapper::PortMapper(Gateways gateways, std::string fallback)
    : gateways_(std::move(gateways)), fallback_(std::move(fallback)) {
  if (gateways_) state_.state = core::PortMapping::State::kSearching;
}

bool PortMapper::map_at(Gateway& gateway, std::string& errors) {
  const auto external = gateway.map(kMappingLease);
  if (external && external->usable()) {
    show({core::PortMapping::State::kMapped, std::string(gateway.protocol()), external->text(), {}});
    return true;
  }
  if (external) gateway.unmap();
  errors += fmt::format("{}{}: {}", errors.empty() ? "" : "; ", gateway.protocol(),
                        external ? "the router has no external address" : external.error().detail);
  return false;
}

core::Duration PortMapper::renew() {
  std::string errors;
  if (gateway_ && map_at(*gateway_, errors)) return kMappingRenewal;
  gateway_.reset();
  errors.clear();
  for (auto& gateway : gateways_()) {
    if (!map_at(*gateway, errors)) continue;
    gateway_ = std::move(gateway);
    back_off_ = {};
    return kMappingRenewal;
  }
  show({core::PortMapping::State::kFailed, {}, {}, errors});
  back_off_ = kMappingRetry.next(back_off_);
  return back_off_;
}

void PortMapper::remove() {
  if (const auto gateway = std::move(gateway_)) gateway->unmap();
}

core::PortMapping PortMapper::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void PortMapper::show(core::PortMapping state) {
  const std::lock_guard lock(mutex_);
  if (state == state_) return;
  state_ = std::move(state);
  if (state_.error.empty()) {
    core::log::info("the router forwards {} to this node ({})", state_.address, state_.protocol);
  } else {
    core::log::info("no port mapping ({}); {}", state_.error, fallback_);
  }
}

}  // namespace kadenza::distributed::connectivity
