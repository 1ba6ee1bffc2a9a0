// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "core/error.hpp"

namespace kadenza::interface {

/// Asks the node that runs with the data folder `data`, through its control socket
/// (docs/reference/control-socket.md). Blocking. kUnavailable: no node runs there; kForbidden: it is another
/// account's; what the node answered.
core::Result<boost::json::value> ask_node(const std::filesystem::path& data, std::string_view method,
                                          boost::json::object params);
/// The same for a method whose answer is followed by raw bytes.
core::Result<boost::json::value> ask_node(const std::filesystem::path& data, std::string_view method,
                                          boost::json::object params, std::vector<std::uint8_t>& payload);
/// The same for a method that reads an open file, which the node may not be allowed to open itself.
core::Result<boost::json::value> pass_to_node(const std::filesystem::path& data, std::string_view method,
                                              int file);

/// A text of an answer, fit for a terminal; empty when it is not there.
std::string text_of(const boost::json::value& answer, std::string_view key);
/// A list of an answer; empty when it is not there.
const boost::json::array& list_of(const boost::json::value& answer, std::string_view key);

/// Prints the `warnings` of an answer, and the members that its change has not reached.
void print_warnings(const boost::json::value& answer, std::ostream& out);

}  // namespace kadenza::interface
