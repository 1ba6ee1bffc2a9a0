// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/gateway.hpp"

#include <array>
#include <optional>
#include <string>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <miniupnpc/miniupnpc.h>
#include <miniupnpc/upnpcommands.h>
#include <natpmp.h>
#include <poll.h>

namespace kadenza::distributed::connectivity {
namespace {

std::unexpected<core::Error> gateway_error(std::string detail) {
  return core::fail(core::Errc::kUnavailable, std::move(detail));
}

class NatPmpGateway final : public Gateway {
 public:
  NatPmpGateway(std::uint16_t port, std::uint16_t external, bool udp)
      : port_(port), udp_(udp), external_port_(external) {}

  std::string_view protocol() const override { return "NAT-PMP"; }

  core::Result<kademlia::Endpoint> map(std::chrono::seconds lease) override {
    KADENZA_TRY(const natpmpresp_t address, request(sendpublicaddressrequest));
    KADENZA_TRY(const natpmpresp_t tcp, set_mapping(NATPMP_PROTOCOL_TCP, external_port_, lease));
    external_port_ = tcp.pnu.newportmapping.mappedpublicport;
    mapped_ = true;
    if (udp_) (void)set_mapping(NATPMP_PROTOCOL_UDP, external_port_, lease);  // Kademlia can do without
    return kademlia::Endpoint::v4(ntohl(address.pnu.publicaddress.addr.s_addr), external_port_);
  }

  void unmap() override {
    if (mapped_ && set_mapping(NATPMP_PROTOCOL_TCP, 0, {}) && udp_)
      (void)set_mapping(NATPMP_PROTOCOL_UDP, 0, {});
    mapped_ = false;
  }

 private:
  core::Result<natpmpresp_t> set_mapping(int protocol, std::uint16_t external,
                                         std::chrono::seconds lease) const {
    return request([&](natpmp_t* session) {
      return sendnewportmappingrequest(session, protocol, port_, external,
                                       static_cast<std::uint32_t>(lease.count()));
    });
  }

  /// The library would retry for two minutes.
  template <class Send>
  static core::Result<natpmpresp_t> request(Send send) {
    natpmp_t session{};
    natpmpresp_t response{};
    int result = initnatpmp(&session, 0, 0);
    if (result == 0) result = send(&session) < 0 ? NATPMP_ERR_SENDERR : NATPMP_TRYAGAIN;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
    while (result == NATPMP_TRYAGAIN && std::chrono::steady_clock::now() < deadline) {
      pollfd readable{.fd = session.s, .events = POLLIN, .revents = 0};
      ::poll(&readable, 1, 50);
      result = readnatpmpresponseorretry(&session, &response);
    }
    if (session.s > 0) closenatpmp(&session);
    if (result == 0) return response;
    if (result == NATPMP_ERR_CANNOTGETGATEWAY) return gateway_error("this machine has no default gateway");
    if (result <= NATPMP_ERR_UNDEFINEDERROR && result != NATPMP_TRYAGAIN)
      return gateway_error(fmt::format("the router refused (error {})", result));
    return gateway_error("the router does not respond");
  }

  const std::uint16_t port_;
  const bool udp_;
  std::uint16_t external_port_;
  bool mapped_ = false;
};

class UpnpGateway final : public Gateway {
 public:
  UpnpGateway(std::uint16_t port, std::uint16_t external, bool udp)
      : port_(port), udp_(udp), wanted_port_(external) {}
  UpnpGateway(const UpnpGateway&) = delete;
  UpnpGateway& operator=(const UpnpGateway&) = delete;
  ~UpnpGateway() override { FreeUPNPUrls(&urls_); }

  std::string_view protocol() const override { return "UPnP"; }

  core::Result<kademlia::Endpoint> map(std::chrono::seconds lease) override {
    KADENZA_TRY_VOID(urls_.controlURL == nullptr ? discover() : follow_lan_address());
    std::array<char, 40> host{};
    if (UPNP_GetExternalIPAddress(urls_.controlURL, service(), host.data()) != UPNPCOMMAND_SUCCESS)
      return gateway_error("the router does not report its external address");
    // Another node in the same home may have the port.
    std::uint16_t external = external_port_.value_or(wanted_port_);
    int result = add("TCP", external, lease);
    for (int tried = 1; result == kConflict && tried < kPortsTried; ++tried)
      result = add("TCP", ++external, lease);
    if (result != UPNPCOMMAND_SUCCESS)
      return gateway_error(fmt::format("the router refused (error {})", result));
    external_port_ = external;
    has_udp_ = udp_ && add("UDP", external, lease) == UPNPCOMMAND_SUCCESS;  // Kademlia can do without
    return kademlia::Endpoint::parse(fmt::format("{}:{}", host.data(), external))
        .value_or(kademlia::Endpoint{});
  }

  void unmap() override {
    if (!external_port_) return;
    const std::string external = std::to_string(*external_port_);
    UPNP_DeletePortMapping(urls_.controlURL, service(), external.c_str(), "TCP", nullptr);
    if (has_udp_) UPNP_DeletePortMapping(urls_.controlURL, service(), external.c_str(), "UDP", nullptr);
    external_port_.reset();
  }

 private:
  static constexpr int kConflict = 718;
  static constexpr int kOnlyPermanentLeases = 725;
  static constexpr int kPortsTried = 16;

  const char* service() const { return static_cast<const char*>(device_.first.servicetype); }

  core::Result<void> discover() {
    int error = 0;
    // An empty socket path: ask the network, not the cache of minissdpd.
    UPNPDev* devices = upnpDiscover(2000, nullptr, "", UPNP_LOCAL_PORT_ANY, 0, 2, &error);
#if MINIUPNPC_API_VERSION >= 18
    constexpr int kLastGatewayResult = 3;  // connected, with a private address, or not connected
    const int found = UPNP_GetValidIGD(devices, &urls_, &device_, lan_address_.data(),
                                       static_cast<int>(lan_address_.size()), nullptr, 0);
#else
    constexpr int kLastGatewayResult = 2;  // connected or not
    const int found = UPNP_GetValidIGD(devices, &urls_, &device_, lan_address_.data(),
                                       static_cast<int>(lan_address_.size()));
#endif
    freeUPNPDevlist(devices);
    if (found >= 1 && found <= kLastGatewayResult) return {};
    FreeUPNPUrls(&urls_);
    return gateway_error("no router responds");
  }

  /// A mapping names this machine's LAN address, which DHCP may have changed.
  core::Result<void> follow_lan_address() {
    UPNPUrls urls{};
    IGDdatas device{};
    decltype(lan_address_) address{};
    const int found = UPNP_GetIGDFromUrl(urls_.rootdescURL, &urls, &device, address.data(),
                                         static_cast<int>(address.size()));
    FreeUPNPUrls(&urls);
    if (found != 1) return gateway_error("the router does not respond");
    if (std::string_view(address.data()) != lan_address_.data()) unmap();
    lan_address_ = address;
    return {};
  }

  int add(const char* protocol, std::uint16_t external, std::chrono::seconds lease) const {
    const int result = UPNP_AddPortMapping(urls_.controlURL, service(), std::to_string(external).c_str(),
                                           std::to_string(port_).c_str(), lan_address_.data(), "Kadenza",
                                           protocol, nullptr, std::to_string(lease.count()).c_str());
    return result == kOnlyPermanentLeases && lease.count() != 0 ? add(protocol, external, {}) : result;
  }

  const std::uint16_t port_;
  const bool udp_;
  const std::uint16_t wanted_port_;
  UPNPUrls urls_{};
  IGDdatas device_{};
  std::array<char, 64> lan_address_{};
  std::optional<std::uint16_t> external_port_;
  bool has_udp_ = false;
};

}  // namespace

std::vector<std::unique_ptr<Gateway>> home_gateways(std::uint16_t port, std::uint16_t external_port,
                                                    Protocols protocols) {
  const bool udp = protocols == Protocols::kTcpAndUdp;
  std::vector<std::unique_ptr<Gateway>> gateways;
  gateways.push_back(std::make_unique<NatPmpGateway>(port, external_port, udp));
  gateways.push_back(std::make_unique<UpnpGateway>(port, external_port, udp));
  return gateways;
}

}  // namespace kadenza::distributed::connectivity
