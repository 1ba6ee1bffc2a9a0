// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "rules/ingest/media_reader.hpp"

namespace kadenza::services::media {

/// The one file of a worker, read by position with a small window kept, so that TagLib and FFmpeg together
/// need few system calls. Reading what has not arrived yet waits for it. One owner.
class FileSource {
 public:
  /// `size`: that the file has, or will have. Then a byte comes on the socket `news` when there is more of
  /// it; -1: it is whole.
  FileSource(int descriptor, std::uint64_t size, int news = -1)
      : descriptor_(descriptor), size_(size), news_(news) {}

  /// A file of which only parts are known; they must outlive it. Reading anything else fails.
  explicit FileSource(const rules::ingest::Excerpts& excerpts)
      : descriptor_(-1), size_(excerpts.file_size), excerpts_(&excerpts) {}

  /// What the first read that went beyond the excerpts lacked.
  std::optional<core::ByteRange> missing() const noexcept { return missing_; }

  std::uint64_t size() const noexcept { return size_; }

  /// Fills a range that lies inside the file.
  using Fetch = std::function<void(std::uint64_t offset, std::span<std::uint8_t> out)>;
  FileSource(std::uint64_t size, Fetch fetch) : descriptor_(-1), size_(size), fetch_(std::move(fetch)) {}

  /// The errno of a failed read, or 0. To a parser, such a failure looks like a truncated file.
  int read_error() const noexcept { return read_error_; }

  /// Fills as much of `out` as there is from `offset` on; fewer bytes only at the end or after a read error.
  std::size_t read(std::uint64_t offset, std::span<std::uint8_t> out);

 private:
  std::size_t read_file(std::uint64_t offset, std::span<std::uint8_t> out);
  std::size_t read_excerpts(std::uint64_t offset, std::span<std::uint8_t> out);
  /// Waits until the file has grown; false when it will not grow.
  bool wait_for_more();

  const int descriptor_;
  const std::uint64_t size_;
  const rules::ingest::Excerpts* excerpts_ = nullptr;
  std::optional<core::ByteRange> missing_;
  int news_ = -1;  ///< none when the file is whole
  int read_error_ = 0;
  std::vector<std::uint8_t> window_;
  std::uint64_t window_offset_ = 0;
  Fetch fetch_;  ///< if set, replaces the descriptor
};

}  // namespace kadenza::services::media
