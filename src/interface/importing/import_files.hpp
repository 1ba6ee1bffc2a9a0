// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "interface/importing/navidrome_database.hpp"
#include "rules/importing/history.hpp"

namespace kadenza::interface {

/// Reads the files and folders named on the command line. After a successful read(), exactly one of
/// `history`, `backup` and `navidrome` is set. The destructor removes an unpacked database. It blocks and is
/// not thread-safe.
class ImportFiles {
 public:
  ImportFiles() = default;
  ImportFiles(const ImportFiles&) = delete;
  ImportFiles& operator=(const ImportFiles&) = delete;
  ~ImportFiles();

  /// Call it once. Errors: kNotFound, kInvalidArgument, kTooLarge.
  core::Result<void> read(const std::vector<std::string>& paths);

  std::optional<std::string> backup;  ///< Kadenza's export, to be sent as it is
  std::unique_ptr<NavidromeDatabase> navidrome;
  std::optional<rules::importing::History> history;

  /// Includes each path that held nothing to import, and unknown CSV files in a folder or an archive.
  std::vector<rules::importing::Skipped> skipped;

 private:
  std::filesystem::path unpacked_;  ///< a private folder for a database from an archive
};

}  // namespace kadenza::interface
