// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "interface/upload/folder_scan.hpp"
#include "rules/ingest/known_files.hpp"

namespace kadenza::interface {

/// Records which local file became which song, across uploads (docs/reference/formats/folders.md). Uploads
/// send these records as hints, so that a moved or retagged file keeps its song. The node checks every hint
/// against the audio, so records from another library are harmless. Without them the node matches by tags, so
/// read and write errors are ignored. Blocking; one thread.
class FileMemory {
 public:
  FileMemory();

  /// The absolute path, with links resolved in its directories but not in the file name.
  std::string key(const std::string& path);
  /// Null if unknown. Valid until the next change.
  const rules::ingest::KnownFile* find(const std::string& path) { return known_.find(key(path)); }

  /// Notes the known files below these folders that are gone. Only they can have moved: a file that is
  /// missing elsewhere may be on a disk that is unplugged.
  void find_vanished(std::span<const std::string> folders);
  /// Notes that the known file has moved, although another one has taken its path.
  void displace(const std::string& path);
  /// Notes that a file of this upload, which is not sent yet, has the names of this song.
  void claim(const std::string& path, core::FileIdentity planned, std::chrono::milliseconds duration);

  /// The hints to send with song `index` of the file. `with_present` adds similar files that still exist.
  std::vector<core::PreviousFile> previous(const std::string& path, std::size_t index,
                                           const core::TagPrint& tags, std::chrono::milliseconds duration,
                                           bool with_present);

  /// For a dry run: the songs of vanished files that have exactly this duration, or a similar duration and at
  /// least half of these tags.
  std::vector<core::SongId> moved_from(const std::string& path, const core::TagPrint& tags,
                                       std::chrono::milliseconds duration);

  /// Records the file's songs, and forgets the vanished files that had the same songs.
  void remember(const std::string& path, rules::ingest::KnownFile file);
  /// Writes the changes, merging them with what other uploads have saved meanwhile.
  void save();

 private:
  bool exists(const std::string& absolute);

  std::filesystem::path file_;
  std::optional<FileStamp> loaded_;
  rules::ingest::KnownFiles known_, vanished_, claims_;
  std::set<std::string> changed_;
  std::map<std::string, std::string, std::less<>> folders_;
  std::map<std::string, bool> exists_;
};

}  // namespace kadenza::interface
