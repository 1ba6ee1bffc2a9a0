// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>

#include "core/error.hpp"

// Abbreviated ids and hashes. `key` names the member of each item that has them. Pure.
namespace kadenza::interface {

/// kInvalidArgument unless `prefix` is 4 to 52 letters and digits.
core::Result<void> check_id_prefix(std::string_view prefix);

/// How many characters a table must show to tell the items apart; at least 10.
std::size_t unique_prefix_length(const boost::json::array& items, std::string_view key);

/// The one value that starts with `prefix`. kNotFound with `if_none`; kConflict if there are several.
core::Result<std::string> expand_prefix(const boost::json::array& items, std::string_view key,
                                        std::string_view prefix, const std::string& if_none);

}  // namespace kadenza::interface
