// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/ids.hpp"
#include "core/text.hpp"

/// Paths within a library folder. They may have any bytes, and the file system is never consulted.
namespace kadenza::core {

/// Whether the path names something below the directory that it is relative to, unless a link leads out.
inline bool stays_inside(std::string_view path) {
  if (path.contains('\0')) return false;
  for (;;) {
    const auto name = path.substr(0, path.find('/'));
    if (name.empty() || name == "." || name == "..") return false;
    if (name.size() == path.size()) return true;
    path.remove_prefix(name.size() + 1);
  }
}

/// "NAME [HASH].EXT", for another version of a file. A long name is cut to make room.
inline std::string path_with_hash(const std::filesystem::path& path, const Digest& hash) {
  constexpr std::size_t kWholeBytesMax = 255, kExtensionBytesMax = 128;
  const auto ending =
      fmt::format(" [{:.8}]{}", hash.text(), utf8_prefix(path.extension().string(), kExtensionBytesMax));
  return path.parent_path() /
         fmt::format("{}{}", utf8_prefix(path.stem().string(), kWholeBytesMax - ending.size()), ending);
}

}  // namespace kadenza::core
