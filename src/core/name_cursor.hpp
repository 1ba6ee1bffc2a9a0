// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kadenza::core {

/// No cursor that a list issues begins with this.
inline constexpr std::string_view kNameCursorMark = "name:";

/// A PageRequest::cursor that starts an alphabetical list of songs, albums or artists at the first item that
/// does not sort before `name`, ignoring case and accents. Other lists refuse it with kInvalidArgument.
inline std::string name_cursor(std::string_view name) {
  return std::string(kNameCursorMark).append(name);
}

/// The name of such a cursor, as a view into it.
inline std::optional<std::string_view> name_in_cursor(std::string_view cursor) {
  if (!cursor.starts_with(kNameCursorMark)) return std::nullopt;
  return cursor.substr(kNameCursorMark.size());
}

}  // namespace kadenza::core
