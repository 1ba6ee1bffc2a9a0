// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <boost/json/value.hpp>

#include "core/json_getters.hpp"

namespace kadenza::interface {

/// A whole number of an answer; none when it is not there.
inline std::optional<std::uint64_t> count_of(const boost::json::value& answer, std::string_view key) {
  return core::json_number_as<std::uint64_t>(core::json_member(answer, key));
}

}  // namespace kadenza::interface
