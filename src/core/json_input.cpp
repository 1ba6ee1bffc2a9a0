// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/json_input.hpp"

#include <algorithm>
#include <cmath>

#include <boost/json/array.hpp>
#include <fmt/format.h>

#include "core/parse_time.hpp"

namespace kadenza::core {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kLatestMilliseconds = 253'402'300'799'999;  // the end of the year 9999

/// Whether `text` begins with `form`, in which 0 stands for any digit.
bool begins_like(std::string_view text, std::string_view form) {
  const auto fits = [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  return std::ranges::equal(text.substr(0, form.size()), form, fits);
}

std::optional<std::uint64_t> whole_number(const json::value& value, std::uint64_t largest) {
  if (!value.is_number()) return std::nullopt;
  const auto number = value.to_number<double>();
  if (number < 0 || number > static_cast<double>(largest) || number != std::floor(number))
    return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

}  // namespace

std::optional<WallTime> parse_rfc3339(std::string_view text) {
  // parse_time() alone would take short fields, and neither a leap second nor a fraction of any length.
  constexpr std::string_view kForm = "0000-00-00T00:00:00";
  if (!begins_like(text, kForm)) return std::nullopt;
  std::string plain(text.substr(0, kForm.size()));
  text.remove_prefix(kForm.size());
  const bool is_leap = plain.ends_with("60");
  if (is_leap) plain.replace(plain.size() - 2, 2, "59");
  if (begins_like(text, ".0")) {
    const auto fraction = text.substr(0, text.find_first_not_of("0123456789", 1));
    plain += fraction.substr(0, 4);
    text.remove_prefix(fraction.size());
  }
  if (text == "Z") text = "+00:00";
  if (!begins_like(text, "+00:00") && !begins_like(text, "-00:00")) return std::nullopt;
  auto time = parse_time(plain.append(text), "%FT%T%Ez");
  if (time && is_leap) *time += std::chrono::seconds(1);
  if (!time || static_cast<std::uint64_t>(time->time_since_epoch().count()) > kLatestMilliseconds)
    return std::nullopt;
  return time;
}

JsonInput::Value JsonInput::member(const json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

void JsonInput::reject(std::string_view name, std::string_view expected) {
  if (result_) result_ = fail(Errc::kInvalidArgument, fmt::format("\"{}\" must be {}.", name, expected));
}

std::optional<std::string> JsonInput::text(const json::object& object, std::string_view name) {
  const auto* value = member(object, name);
  if (value != nullptr && value->is_string()) return std::string(value->get_string());
  if (value != nullptr) reject(name, "a string");
  return std::nullopt;
}

std::optional<bool> JsonInput::flag(const json::object& object, std::string_view name) {
  const auto* value = member(object, name);
  if (value != nullptr && value->is_bool()) return value->get_bool();
  if (value != nullptr) reject(name, "true or false");
  return std::nullopt;
}

std::optional<std::uint64_t> JsonInput::number(const json::object& object, std::string_view name,
                                               std::uint64_t largest) {
  const auto* value = member(object, name);
  if (value == nullptr) return std::nullopt;
  const auto number = whole_number(*value, largest);
  if (!number) reject(name, fmt::format("a whole number from 0 to {}", largest));
  return number;
}

std::chrono::milliseconds JsonInput::duration(const json::object& object, std::string_view name) {
  return std::chrono::milliseconds(number(object, name, UINT32_MAX).value_or(0));
}

std::optional<WallTime> JsonInput::time(Value value, std::string_view name) {
  if (value == nullptr) return std::nullopt;
  if (const auto number = whole_number(*value, kLatestMilliseconds))
    return WallTime(std::chrono::milliseconds(*number));
  const auto time = value->is_string() ? parse_rfc3339(value->get_string()) : std::nullopt;
  if (!time) reject(name, "a time such as 2030-12-31T18:00:00Z, or milliseconds since 1970");
  return time;
}

std::span<const json::value> JsonInput::list(const json::object& object, std::string_view name) {
  const auto* value = member(object, name);
  if (value != nullptr && value->is_array()) return {value->get_array().data(), value->get_array().size()};
  if (value != nullptr) reject(name, "an array");
  return {};
}

std::vector<const json::object*> JsonInput::objects(const json::object& object, std::string_view name) {
  std::vector<const json::object*> found;
  for (const auto& value : list(object, name)) {
    value.is_object() ? found.push_back(&value.get_object()) : reject(name, "an array of objects");
  }
  return found;
}

std::vector<std::string> JsonInput::texts(const json::object& object, std::string_view name) {
  std::vector<std::string> found;
  for (const auto& value : list(object, name)) {
    value.is_string() ? found.push_back(std::string(value.get_string()))
                      : reject(name, "an array of strings");
  }
  return found;
}

Digest JsonInput::digest(Value value, std::string_view name) {
  const auto id = value != nullptr && value->is_string() ? Digest::parse(value->get_string()) : std::nullopt;
  if (!id) reject(name, "given as ids of 52 characters");
  return id.value_or(Digest());
}

std::vector<SongId> JsonInput::song_ids(const json::object& object, std::string_view name) {
  std::vector<SongId> ids;
  for (const auto& value : list(object, name)) ids.push_back({digest(&value, name).bytes});
  return ids;
}

}  // namespace kadenza::core
