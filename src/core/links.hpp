// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

/// Every link to a page of the player that a node hands out. `base` is the node's URL without a final slash.
/// In a request it comes from views::link_base(), on the control socket from operations::public_urls().
namespace kadenza::core {

inline std::string share_link(std::string base, std::string_view token) {
  return base.append("/share/").append(token);
}

/// Codes are in the fragment, which browsers keep out of requests and so out of logs.
inline std::string invitation_link(std::string base, std::string_view code) {
  return base.append("/#invite=").append(code);
}

inline std::string sign_in_link(std::string base, std::string_view code) {
  return base.append("/#code=").append(code);
}

inline std::string app_passwords_link(std::string base) {
  return base.append("/account");
}

}  // namespace kadenza::core
