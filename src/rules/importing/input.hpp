// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

#include "core/error.hpp"

struct archive;

/// Presents a plain file, a gzip file or the members of a ZIP archive to the readers as streams of bytes. It
/// limits the unpacked size and the number of members, because users supply the archives. All calls block.
namespace kadenza::rules::importing {

inline constexpr std::uint64_t kUnpackedBytesMax = 512U << 20U;  ///< of the files that are read, together
inline constexpr std::size_t kArchiveFilesMax = 500'000;

/// One file, read from front to back. Blocking; valid during its visit. Errors: kInvalidArgument (damaged
/// archive), kTooLarge.
class Input {
 public:
  Input(archive& from, std::string name, std::uint64_t size, std::uint64_t& bytes_left);

  /// Without folders; UTF-8. May be empty.
  const std::string& name() const { return name_; }
  /// For messages; never empty.
  core::Message shown_name() const;
  /// The first 16 KiB. Only before anything is read.
  core::Result<std::string_view> head();
  /// The next bytes, valid until the next call; empty at the end.
  core::Result<std::string_view> next();
  core::Result<std::string> all(std::size_t bytes_max);

  /// kInvalidArgument: "NAME cannot be read: `why`".
  std::unexpected<core::Error> damaged(const core::Message& why) const;

 private:
  core::Result<void> fill(std::size_t bytes);
  std::unexpected<core::Error> over(std::uint64_t bytes_max) const;

  archive& from_;
  const std::string name_;
  const std::uint64_t size_;  ///< as declared; 0 if unknown
  std::uint64_t& bytes_left_;
  std::string buffer_;
  bool has_head_ = false, started_ = false;
};

using Visitor = std::function<core::Result<void>(Input& file)>;

/// Visits each file of a ZIP archive, or else the file itself; gzip is checked and undone. Nothing is written
/// to disk. Stops at the first error.
core::Result<void> visit_files(std::string_view bytes, const std::string& name, const Visitor& visit);
core::Result<void> visit_files(const std::filesystem::path& file, const Visitor& visit);

}  // namespace kadenza::rules::importing
