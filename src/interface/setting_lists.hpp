// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Splits the values of a list setting at its commas, by the rules in docs/reference/configuration.md. Empty
/// items are dropped.
namespace kadenza::interface {

/// Whether `text` begins with "SCHEME://".
bool has_url_scheme(std::string_view text);

/// For items that never contain a comma, such as addresses.
std::vector<std::string> split_list(const std::vector<std::string>& values);
/// Splits only where another URL begins.
std::vector<std::string> split_url_list(const std::vector<std::string>& values);
/// Splits only where another path begins. May block for some seconds a comma, to see which directories exist.
std::vector<std::string> split_path_list(const std::vector<std::string>& values);

}  // namespace kadenza::interface
