// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/call.hpp"

#include <boost/beast/core/string.hpp>

namespace kadenza::views::subsonic {

bool Call::names_another_user() const {
  const auto name = text("username");
  return name && !boost::beast::iequals(*name, who().user) && !boost::beast::iequals(*name, who().login());
}

}  // namespace kadenza::views::subsonic
