// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "core/sha256.hpp"
#include "interface/progress.hpp"
#include "middleware/client.hpp"

namespace kadenza::interface {

/// "Artist - Title.ext", fit to be a file's name whatever the tags say: no separators, no control characters,
/// not hidden, at most 255 bytes.
std::string file_name_for(const middleware::SongInfo& song);

/// kNoSpace or kInvalidArgument, for the errno `number`.
core::Error write_error(const std::filesystem::path& file, int number);

/// A song's file under way: NAME.part, which a later run continues, and NAME only once every byte is there
/// and has the right hash. Blocking; one owner.
class SongFile {
 public:
  /// Takes up what an earlier run left. kInvalidArgument when the file cannot be written.
  static core::Result<SongFile> open(std::filesystem::path target);
  /// The same with a chosen partial file, but finish() fails rather than replace an existing `target`.
  static core::Result<SongFile> open_new(std::filesystem::path target, std::filesystem::path partial);
  SongFile(SongFile&& other) noexcept;
  SongFile& operator=(SongFile&&) = delete;
  ~SongFile();

  std::uint64_t size() const noexcept { return size_; }
  core::Result<void> append(std::span<const std::uint8_t> bytes);
  /// Empties it, to start over.
  core::Result<void> clear();
  /// kCorrupted when the content's SHA-256 is not `audio_hash` (base32); the partial file is then removed.
  core::Result<void> finish(std::string_view audio_hash);

 private:
  SongFile(std::filesystem::path target, std::filesystem::path partial, int descriptor);
  core::Result<void> hash_existing();

  std::filesystem::path target_;
  std::filesystem::path partial_;
  int descriptor_;
  bool replaces_ = false;
  std::uint64_t size_ = 0;
  core::Sha256 hash_;
};

/// Downloads what `file` lacks, verifies it and finishes it. Starts over once if resumed bytes were wrong.
core::Task<core::Result<void>> download_song(middleware::Client& client, const middleware::SongInfo& song,
                                             SongFile& file, Progress& progress);

}  // namespace kadenza::interface
