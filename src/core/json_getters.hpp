// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

/// Lenient reading of JSON: a value that is missing or has another type reads as null, empty, 0 or false. It
/// suits responses from other versions and other programs. To reject bad input, use JsonInput. Returned
/// references and spans point into the argument. The user of this header links Boost::json.
namespace kadenza::core {

/// Excludes implicit conversions to a value, which would copy the parent and leave the result dangling.
template <class T>
concept JsonParent = std::same_as<T, boost::json::value> || std::same_as<T, boost::json::object>;

inline const boost::json::value& json_or_null(const boost::json::value* value) {
  static const boost::json::value null;
  return value != nullptr ? *value : null;
}

template <JsonParent Parent>
const boost::json::value& json_member(const Parent& parent, std::string_view name) {
  if constexpr (std::same_as<Parent, boost::json::object>) {
    return json_or_null(parent.if_contains(name));
  } else {
    return json_or_null(parent.is_object() ? parent.get_object().if_contains(name) : nullptr);
  }
}

/// `pointer` is a JSON Pointer (RFC 6901), such as "/result/0/id".
const boost::json::value& json_at(const std::same_as<boost::json::value> auto& root,
                                  std::string_view pointer) {
  boost::system::error_code missing;
  return json_or_null(root.find_pointer(pointer, missing));
}

inline std::string json_text(const boost::json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : std::string();
}

/// None unless the value is a number that `Number` can hold.
template <class Number>
std::optional<Number> json_number_as(const boost::json::value& value) {
  boost::system::error_code error;
  const auto number = value.to_number<Number>(error);
  if (error) return std::nullopt;
  return number;
}

inline std::uint64_t json_number(const boost::json::value& value) {
  return json_number_as<std::uint64_t>(value).value_or(0);
}

inline bool json_flag(const boost::json::value& value) {
  return value.is_bool() && value.get_bool();
}

inline const boost::json::array& json_array(const boost::json::value& value) {
  static const boost::json::array empty;
  return value.is_array() ? value.get_array() : empty;
}

inline const boost::json::object& json_object(const boost::json::value& value) {
  static const boost::json::object empty;
  return value.is_object() ? value.get_object() : empty;
}

std::string json_text(const JsonParent auto& parent, std::string_view name) {
  return json_text(json_member(parent, name));
}

std::uint64_t json_number(const JsonParent auto& parent, std::string_view name) {
  return json_number(json_member(parent, name));
}

bool json_flag(const JsonParent auto& parent, std::string_view name, bool otherwise = false) {
  const boost::json::value& value = json_member(parent, name);
  return value.is_bool() ? value.get_bool() : otherwise;
}

std::span<const boost::json::value> json_items(const JsonParent auto& parent, std::string_view name) {
  const boost::json::array& items = json_array(json_member(parent, name));
  return {items.data(), items.size()};
}

/// The strings among the items.
std::vector<std::string> json_texts(const JsonParent auto& parent, std::string_view name) {
  std::vector<std::string> texts;
  for (const boost::json::value& item : json_items(parent, name)) {
    if (item.is_string()) texts.emplace_back(item.get_string());
  }
  return texts;
}

}  // namespace kadenza::core
