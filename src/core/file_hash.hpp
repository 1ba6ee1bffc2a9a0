// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <unistd.h>

#include "core/sha256.hpp"

namespace kadenza::core {

/// Whether the whole open file has this SHA-256. False after a read error. Blocks.
inline bool has_content(int file, const Digest& digest) {
  Sha256 hash;
  std::vector<std::uint8_t> buffer(256 * 1024);
  for (off_t offset = 0;;) {
    const auto got = ::pread(file, buffer.data(), buffer.size(), offset);
    if (got <= 0) return got == 0 && hash.finish() == digest;
    hash.update(std::span(buffer.data(), static_cast<std::size_t>(got)));
    offset += got;
  }
}

}  // namespace kadenza::core
