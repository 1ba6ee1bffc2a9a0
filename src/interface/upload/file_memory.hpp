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

/// Which of this user's files became which song, across uploads (docs/reference/formats/folders.md). The node
/// checks every hint against the audio, so the memory of another library is harmless, and a lost one only
/// leaves the node to judge a retag by the names. Blocking; one thread.
class FileMemory {
 public:
  FileMemory();

  /// Absolute, and without links among its folders.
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

  /// For the upload of song `index` of the file. `with_present`: also similar files that still exist.
  std::vector<core::PreviousFile> previous(const std::string& path, std::size_t index,
                                           const core::TagPrint& tags, std::chrono::milliseconds duration,
                                           bool with_present);

  /// For a dry run: the songs of vanished files that have exactly this length, or nearly and half of these
  /// tags.
  std::vector<core::SongId> moved_from(const std::string& path, const core::TagPrint& tags,
                                       std::chrono::milliseconds duration);

  /// Also forgets the vanished files that became these songs.
  void remember(const std::string& path, rules::ingest::KnownFile file);
  /// Keeps what other uploads have saved meanwhile.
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
