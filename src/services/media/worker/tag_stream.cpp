// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/tag_stream.hpp"

#include <algorithm>

namespace kadenza::services::media {
namespace {

constexpr unsigned kId3HeaderBytes = 10;

/// TagLib stops reading an ID3v2.3 or 2.4 tag at a frame of length 0. Turns such frames into padding.
void drop_empty_frames(TagLib::ByteVector& frames, int version) {
  std::size_t kept = 0, at = 0;
  char* const bytes = frames.data();
  while (at + kId3HeaderBytes <= frames.size() && bytes[at] >= 'A' && bytes[at] <= 'Z') {
    std::size_t size = 0;
    for (std::size_t i = 4; i < 8; ++i)
      size = size << (version == 4 ? 7U : 8U) | static_cast<std::uint8_t>(bytes[at + i]);
    const std::size_t length = std::min<std::size_t>(kId3HeaderBytes + size, frames.size() - at);
    if (size > 0 && kept != at) std::copy_n(bytes + at, length, bytes + kept);
    if (size > 0) kept += length;
    at += length;
  }
  if (kept != at)
    std::fill(std::copy(bytes + at, bytes + frames.size(), bytes + kept), bytes + frames.size(), '\0');
}

}  // namespace

TagLib::ByteVector TagStream::readBlock(unsigned long length) {
  if (position_ < 0 || position_ >= this->length()) return {};
  // TagLib asks for as much as a damaged header says.
  length = std::min(length, static_cast<unsigned long>(this->length() - position_));
  TagLib::ByteVector block(static_cast<unsigned>(length), '\0');
  const auto got = source_.read(static_cast<std::uint64_t>(position_),
                                {reinterpret_cast<std::uint8_t*>(block.data()), block.size()});
  block.resize(static_cast<unsigned>(got));
  if (position_ == id3_frames_) drop_empty_frames(block, id3_version_);
  position_ += static_cast<long>(got);
  id3_frames_ = -1;
  if (got == kId3HeaderBytes && block.startsWith("ID3") && (block[3] == 3 || block[3] == 4)) {
    id3_frames_ = position_;
    id3_version_ = block[3] == 3 ? 3 : 4;
  }
  return block;
}

void TagStream::seek(long offset, Position from) {
  switch (from) {
    case Beginning:
      position_ = offset;
      break;
    case Current:
      position_ += offset;
      break;
    case End:
      position_ = length() + offset;
      break;
  }
}

}  // namespace kadenza::services::media
