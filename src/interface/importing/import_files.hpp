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

/// What the files and folders of an import hold: exactly one of the three. Blocking; one thread.
class ImportFiles {
 public:
  ImportFiles() = default;
  ImportFiles(const ImportFiles&) = delete;
  ImportFiles& operator=(const ImportFiles&) = delete;
  ~ImportFiles();

  /// Once. For a `dry_run` an export becomes `history` too: older nodes refuse that, but would ignore the
  /// parameter and import a `backup`. Errors: kNotFound, kInvalidArgument, kTooLarge.
  core::Result<void> read(const std::vector<std::string>& paths, bool dry_run);

  std::optional<std::string> backup;  ///< Kadenza's export, to be sent as it is, which older nodes take too
  std::unique_ptr<NavidromeDatabase> navidrome;
  std::optional<rules::importing::History> history;

  /// Includes each path that held nothing to import, and unknown CSV files in a folder or an archive.
  std::vector<rules::importing::Skipped> skipped;

 private:
  std::filesystem::path unpacked_;  ///< a private folder for a database from an archive
};

}  // namespace kadenza::interface
