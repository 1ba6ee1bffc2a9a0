// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "core/json_getters.hpp"

/// Lenient JSON parsing for the services' replies and stored records. Nothing fails: malformed text becomes
/// null, and a missing number 0.
namespace kadenza::services::scrobbling {

inline boost::json::value parse_json(std::string_view text) {
  boost::system::error_code malformed;
  return boost::json::parse({text.data(), text.size()}, malformed);
}

/// Last.fm writes some numbers as strings.
inline std::int64_t number_of(const boost::json::value& object, const char* name) {
  const auto& value = core::json_member(object, name);
  const auto number = value.is_string() ? parse_json(value.get_string()) : value;
  return number.is_int64() ? number.get_int64() : 0;
}

}  // namespace kadenza::services::scrobbling
