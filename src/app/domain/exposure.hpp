// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/domain/store.hpp"
#include "app/domain/web_client.hpp"
#include "distributed/connectivity/port_mapper.hpp"

namespace kadenza::app {

/// An HTTPS listener of this node for clients on other machines.
struct HttpsListener {
  std::string host;  ///< may be unspecified
  std::uint16_t port = 0;
  bool port_mapping = false;
};

/// Where the internet finds this node's HTTPS port.
struct Exposure {
  std::string address = {};  ///< public; empty: unknown
  std::uint16_t port = 0;
  bool first_hand = false;  ///< the address is from the router or an interface, not from another member
  std::optional<bool> reachable = {};  ///< none: nobody could test it
};

/// `address` is IPv4 or IPv6, without brackets.
std::optional<distributed::kademlia::Endpoint> endpoint_at(const std::string& address, std::uint32_t port);

/// Maps the HTTPS port while the cluster has a domain, and has it tested by members in other networks. On the
/// domain's strand.
class PortExposer {
 public:
  PortExposer(DomainStore& store, DomainWebClient& web) : store_(store), web_(web) {}

  /// Before anything else.
  void set_listeners(std::vector<HttpsListener> listeners);
  /// The first one for IPv4, if there is one.
  const std::optional<HttpsListener>& listener() const { return listener_; }

  /// Runs until it is cancelled.
  core::Task<void> keep_mapped();
  /// Removes the mapping. Not while keep_mapped() runs.
  core::Task<void> unmap();
  bool is_searching() const;

  /// Without a test.
  Exposure locate() const;
  /// With the last test, which is repeated if it is old or the address has changed.
  core::Task<Exposure> test();
  /// The same for IPv6, where no router translates the port. No address unless this node listens on the
  /// domain's.
  core::Task<Exposure> test_ipv6();
  /// The router's own outside address is private, as behind carrier-grade NAT.
  bool is_behind_second_nat() const;
  /// This node's address in its home network; empty if it has none.
  std::string lan_address() const;
  /// Serves Domain.Probe.
  core::Task<core::Result<v1::DomainProbeReply>> answer(v1::DomainProbeRequest request);

 private:
  struct Test {
    Exposure result;
    core::Instant due{};
  };

  core::Task<Exposure> retest(Exposure found, Test& last);
  std::uint16_t outside_port() const;
  bool listens_at(const std::string& address, std::uint32_t port) const;
  core::Task<std::optional<bool>> ask_members(std::string endpoint);
  std::vector<distributed::kademlia::Endpoint> interfaces() const;

  DomainStore& store_;
  DomainWebClient& web_;
  std::optional<HttpsListener> listener_;
  std::unique_ptr<distributed::connectivity::PortMapper> mapper_;
  std::vector<HttpsListener> listeners_;
  Test ipv4_test_, ipv6_test_;
};

}  // namespace kadenza::app
