// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/container.hpp"

#include <string_view>

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "core/container.hpp"
#include "core/unique_fd.hpp"

namespace kadenza::operations {
namespace {

/// One end of a bridge's veth pair, or the device of rootless engines' slirp4netns.
bool is_engine_interface(std::string_view name) {
  if (name == "tap0") return true;
  ethtool_drvinfo driver{};
  driver.cmd = ETHTOOL_GDRVINFO;
  ifreq request{};
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&driver);
  const core::UniqueFd handle(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::ioctl(handle.get(), SIOCETHTOOL, &request) == 0 && std::string_view(driver.driver) == "veth";
}

}  // namespace

bool has_only_container_addresses() {
  ifaddrs* interfaces = nullptr;
  if (!core::is_in_container() || ::getifaddrs(&interfaces) != 0) return false;
  bool only = true;
  for (const ifaddrs* one = interfaces; one != nullptr && only; one = one->ifa_next) {
    const bool has_ip = one->ifa_addr != nullptr &&
                        (one->ifa_addr->sa_family == AF_INET || one->ifa_addr->sa_family == AF_INET6);
    only = !has_ip || (one->ifa_flags & IFF_LOOPBACK) != 0 || is_engine_interface(one->ifa_name);
  }
  ::freeifaddrs(interfaces);
  return only;
}

std::optional<core::Message> bridge_token_advice() {
  if (!has_only_container_addresses()) return std::nullopt;
  return core::message(
      "join_token_lan_only_on_bridge",
      "This token works only in this node's local network or VPN. For a node elsewhere, "
      "forward port 4748 (TCP and UDP) to this host and set KADENZA_ADVERTISE to your public "
      "name; then invite again. If only the new machine can be reached, invite it with "
      "--address HOST:PORT.");
}

}  // namespace kadenza::operations
