// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <string_view>

/// String helpers for paths and lines of text. Paths use '/' and may contain any bytes; the file system is
/// never consulted. Returned views point into the argument.
namespace kadenza::rules::ingest {

inline std::string_view name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

/// Empty for a bare name.
inline std::string_view folder_of(std::string_view path) {
  const auto slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : path.substr(0, slash);
}

inline std::string_view stem_of(std::string_view path) {
  return name_of(path).substr(0, name_of(path).rfind('.'));
}

/// Removes the first line from `text` and returns it.
inline std::string_view take_line(std::string_view& text) {
  const auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

}  // namespace kadenza::rules::ingest
