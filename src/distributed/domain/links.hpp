// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Chooses the base URLs for links to a node, and says from where each works. Without hairpin NAT, no single
/// URL works both at home and outside.
namespace kadenza::distributed::domain {

/// What a node has found out about the domain's own name.
struct Access {
  bool outside = false;    ///< it leads to a node that answers
  bool at_home = false;    ///< it does so from this node's network
  bool untested = false;   ///< it may lead to this node, but nobody can tell
  bool ipv6_only = false;  ///< `outside` holds only for clients with IPv6
};

struct LinkBase {
  std::string url;
  std::string_view works;  ///< "anywhere", "outside", "ipv6", "untested", "home" or "home_untrusted"

  friend bool operator==(const LinkBase&, const LinkBase&) = default;
};

/// Returns the base URLs, the best first. `lan_name` and `lan_address` are URLs, or empty. The bare address
/// stays in the list because some routers drop DNS answers with private addresses.
std::vector<LinkBase> link_bases(const Access& access, const std::string& domain, const std::string& lan_name,
                                 const std::string& lan_address);

}  // namespace kadenza::distributed::domain
