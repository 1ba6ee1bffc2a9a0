// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string_view>

#include <boost/json/object.hpp>

namespace kadenza::operations {

/// Another node's summary of a folder, without the fields that are unknown or have another type. None if it
/// is too long or not a JSON object. Pure.
std::optional<boost::json::object> parse_summary(std::string_view text);

}  // namespace kadenza::operations
