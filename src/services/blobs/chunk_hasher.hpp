// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/ids.hpp"
#include "core/sha256.hpp"

namespace kadenza::services::blobs {

/// SHA-256 of a file that is being received, and of every core::kChunkBytes of it. One owner.
class ChunkHasher {
 public:
  struct Digests {
    core::Digest whole;
    std::vector<core::Digest> chunks;  ///< none for no bytes
  };

  void update(std::span<const std::uint8_t> bytes);
  /// The same of whole chunks whose digests are known; all of a file comes either so or by the other.
  void update(std::span<const std::uint8_t> bytes, std::span<const core::Digest> chunks);
  /// Nothing may follow.
  Digests finish();

 private:
  core::Sha256 whole_, chunk_;
  std::vector<core::Digest> chunks_;
  std::uint64_t chunk_bytes_ = 0;  ///< of the chunk that is not whole yet
};

}  // namespace kadenza::services::blobs
