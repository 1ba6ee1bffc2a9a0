// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/json_input.hpp"

#include <algorithm>
#include <cmath>

#include <boost/json/array.hpp>
#include <fmt/format.h>

namespace kadenza::core {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kLatestMilliseconds = 253'402'300'799'999;  // the end of the year 9999

/// Whether `text` begins with `form`, in which 0 stands for any digit.
bool begins_like(std::string_view text, std::string_view form) {
  const auto fits = [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  return std::ranges::equal(text.substr(0, form.size()), form, fits);
}

int digits_at(std::string_view text, std::size_t at, std::size_t count) {
  int value = 0;
  for (const char c : text.substr(at, count)) value = value * 10 + (c - '0');
  return value;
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
  namespace chrono = std::chrono;
  constexpr std::string_view kForm = "0000-00-00T00:00:00";
  if (!begins_like(text, kForm)) return std::nullopt;
  const auto date = chrono::year(digits_at(text, 0, 4)) / digits_at(text, 5, 2) / digits_at(text, 8, 2);
  const int hour = digits_at(text, 11, 2);
  const int minute = digits_at(text, 14, 2);
  const int second = digits_at(text, 17, 2);
  if (!date.ok() || hour > 23 || minute > 59 || second > 60) return std::nullopt;
  WallTime time = chrono::sys_days(date) + chrono::seconds((hour * 60 + minute) * 60 + second);
  text.remove_prefix(kForm.size());
  if (begins_like(text, ".0")) {
    text.remove_prefix(1);
    for (int scale = 100; begins_like(text, "0"); scale /= 10, text.remove_prefix(1)) {
      time += chrono::milliseconds(digits_at(text, 0, 1) * scale);
    }
  }
  if (text != "Z") {
    if (text.size() != 6 || !(begins_like(text, "+00:00") || begins_like(text, "-00:00")))
      return std::nullopt;
    time += chrono::minutes(digits_at(text, 1, 2) * 60 + digits_at(text, 4, 2)) * (text[0] == '-' ? 1 : -1);
  }
  if (static_cast<std::uint64_t>(time.time_since_epoch().count()) > kLatestMilliseconds) return std::nullopt;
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
