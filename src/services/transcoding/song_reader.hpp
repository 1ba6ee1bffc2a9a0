// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "core/music_library.hpp"

namespace kadenza::services::transcoding {

/// Random access to a song's verified bytes, wherever they are stored. One owner; `library` and `clock` must
/// outlive it.
class SongReader {
 public:
  SongReader(core::MusicLibrary& library, const core::Clock& clock, const core::Song& song)
      : library_(library), clock_(clock), id_(song.id), audio_(song.audio), size_(song.size) {}

  std::uint64_t size() const noexcept { return size_; }
  /// From now on, a read waits for offline nodes until its deadline.
  void enable_retries() noexcept { retries_ = true; }
  /// Fills `out`, which must lie inside the file. Errors as for MusicLibrary::open().
  core::Task<core::Result<void>> read(std::uint64_t offset, std::span<std::uint8_t> out,
                                      core::Deadline deadline);

 private:
  core::MusicLibrary& library_;
  const core::Clock& clock_;
  core::SongId id_;
  core::Digest audio_;
  std::uint64_t size_;
  std::unique_ptr<core::AudioStream> stream_;
  core::ByteRange left_;      ///< of stream_
  std::uint64_t window_ = 0;  ///< the length with which it was opened
  bool retries_ = false;
};

}  // namespace kadenza::services::transcoding
