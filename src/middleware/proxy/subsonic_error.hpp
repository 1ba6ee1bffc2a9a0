// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

/// Formats the proxy's own errors as Subsonic responses, so that Subsonic apps can display them.
namespace kadenza::middleware {

struct ErrorBody {
  std::string_view content_type;  ///< a literal
  std::string text;
};

/// A failed Subsonic response with the generic error code, as XML, JSON or JSONP. `parameters` is the raw
/// request target, followed by "&" and the form if there is one.
ErrorBody subsonic_error(std::string_view parameters, std::string_view message);

}  // namespace kadenza::middleware
