// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/chunk_hasher.hpp"

#include <algorithm>
#include <utility>

#include "core/check.hpp"
#include "core/song.hpp"

namespace kadenza::services::blobs {

void ChunkHasher::update(std::span<const std::uint8_t> bytes) {
  while (!bytes.empty()) {
    const auto part = bytes.first(std::min<std::uint64_t>(bytes.size(), core::kChunkBytes - chunk_bytes_));
    whole_.update(part);
    chunk_.update(part);
    bytes = bytes.subspan(part.size());
    chunk_bytes_ += part.size();
    if (chunk_bytes_ < core::kChunkBytes) return;
    chunks_.push_back(chunk_.finish());
    chunk_bytes_ = 0;
  }
}

void ChunkHasher::update(std::span<const std::uint8_t> bytes, std::span<const core::Digest> chunks) {
  KADENZA_CHECK(chunks.size() == (bytes.size() + core::kChunkBytes - 1) / core::kChunkBytes);
  whole_.update(bytes);
  chunks_.insert(chunks_.end(), chunks.begin(), chunks.end());
}

ChunkHasher::Digests ChunkHasher::finish() {
  if (chunk_bytes_ > 0) chunks_.push_back(chunk_.finish());
  return {whole_.finish(), std::move(chunks_)};
}

}  // namespace kadenza::services::blobs
