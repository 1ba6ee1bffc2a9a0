// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/links.hpp"

namespace kadenza::distributed::domain {

std::vector<LinkBase> link_bases(const Access& access, const std::string& domain, const std::string& lan_name,
                                 const std::string& lan_address) {
  if (access.outside && access.at_home && !access.ipv6_only) return {{domain, "anywhere"}};
  std::vector<LinkBase> bases;
  if (access.outside) bases.push_back({domain, access.ipv6_only ? "ipv6" : "outside"});
  if (access.at_home || !lan_name.empty()) bases.push_back({access.at_home ? domain : lan_name, "home"});
  if (!access.at_home && !lan_address.empty()) bases.push_back({lan_address, "home_untrusted"});
  if (!access.outside && access.untested) bases.push_back({domain, "untested"});
  return bases;
}

}  // namespace kadenza::distributed::domain
