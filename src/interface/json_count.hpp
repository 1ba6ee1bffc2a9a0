// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <boost/json/value.hpp>

namespace kadenza::interface {

/// A whole number of an answer; none when it is not there.
inline std::optional<std::uint64_t> count_of(const boost::json::value& answer, std::string_view key) {
  const auto* value = answer.is_object() ? answer.get_object().if_contains(key) : nullptr;
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0) return std::nullopt;
  return static_cast<std::uint64_t>(value->get_int64());
}

}  // namespace kadenza::interface
