// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "rules/ingest/ignore_rules.hpp"
#include "rules/ingest/known_files.hpp"
#include "rules/scanning/directory_reader.hpp"
#include "rules/scanning/file_status.hpp"

namespace kadenza::interface {

using rules::ingest::FileStamp;
using rules::scanning::file_stamp;

struct UploadFile {
  std::string path;             ///< a std::filesystem::path takes several times the memory
  std::size_t root_length = 0;  ///< of the prefix that is not used for guessing tags
  FileStamp stamp;
  bool loose = false;  ///< named as an argument, or a sidecar beside such a file
};

/// What a scan found and does not upload.
struct Exclusions {
  std::map<std::string, core::Error> refused;  ///< by path: unreadable, or in an unsupported format
  std::set<std::string> hidden_folders, hidden_files;
  std::set<std::string> ignored;  ///< folders, audio files and playlists, by an ignore file or --exclude
  std::map<std::string, std::size_t> other_files;  ///< by extension
};

/// Finds the audio files, sidecars and playlists below `paths`, following links. It applies the upload's
/// rules to what rules::scanning::DirectoryReader lists. Paths given as arguments are exempt from the rules
/// for hidden names and extensions. Ignore files apply, including those above a folder argument. It never
/// fails: unreadable paths are recorded in `excluded`. Blocking; one thread.
class FolderScan {
 public:
  explicit FolderScan(const std::vector<std::string>& paths, std::vector<std::string> exclude = {});

  bool done() const { return roots_.empty() && folders_.empty(); }
  /// Reads at most one folder, so that the caller can be interrupted. Only until done().
  void step();

  std::vector<UploadFile> files;     ///< in the order of `paths`, and sorted below each
  std::vector<UploadFile> sidecars;  ///< pictures, CUE sheets, lyrics and manifests
  std::vector<UploadFile> playlists;
  Exclusions excluded;

 private:
  void start_root(const std::filesystem::path& root);
  /// False if the folder is to be skipped.
  bool read_ignore_files(const std::string& folder, const std::string& absolute,
                         rules::ingest::IgnoreRules& rules);
  /// The rules of the folders above the root; none if they exclude it.
  std::optional<rules::ingest::IgnoreRules> rules_above(const std::string& root);
  void visit(const std::string& path, const rules::scanning::EntryStatus& status,
             const rules::ingest::IgnoreRules& rules);
  void add_loose_file(const std::filesystem::path& file);
  void add_file(const std::string& path, const rules::scanning::FileStatus& status, bool loose);
  void add_sidecar(const std::string& path, const rules::scanning::FileStatus& status, bool loose);
  void unreadable(const std::string& path, const std::error_code& error);

  std::vector<std::string> roots_;  ///< a stack
  std::vector<std::pair<std::string, rules::ingest::IgnoreRules>>
      folders_;  ///< likewise; rules by absolute path
  const std::vector<std::string> exclude_;
  rules::ingest::IgnoreRules root_exclusions_;  ///< by path below the root
  std::string absolute_root_;                   ///< ends with a slash
  std::set<std::string> link_targets_, loose_folders_;
  std::size_t root_length_ = 0;
  std::ptrdiff_t root_first_file_ = 0;
};

}  // namespace kadenza::interface
