// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

/// Lenient reading of JSON: what is missing or has another type is null, empty or 0.
namespace kadenza::services::scrobbling {

inline boost::json::value parse_json(std::string_view text) {
  boost::system::error_code malformed;
  return boost::json::parse({text.data(), text.size()}, malformed);
}

inline const boost::json::value& member_of(const boost::json::value& object, const char* name) {
  static const boost::json::value missing;
  const auto* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : missing;
}

inline std::string text_of(const boost::json::value& object, const char* name) {
  const auto* text = member_of(object, name).if_string();
  return text != nullptr ? std::string(*text) : std::string();
}

/// Last.fm writes some numbers as strings.
inline std::int64_t number_of(const boost::json::value& object, const char* name) {
  const auto& value = member_of(object, name);
  const auto number = value.is_string() ? parse_json(value.get_string()) : value;
  return number.is_int64() ? number.get_int64() : 0;
}

}  // namespace kadenza::services::scrobbling
