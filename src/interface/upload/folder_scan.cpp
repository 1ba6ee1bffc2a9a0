// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/folder_scan.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>

#include "interface/i18n.hpp"
#include "interface/listening/personal_export.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/playlist_files.hpp"

namespace kadenza::interface {
namespace {

namespace fs = std::filesystem;
using rules::ingest::file_kind;
using rules::ingest::FileKind;
using rules::ingest::IgnoreRules;
using rules::ingest::is_hidden_folder;
using rules::ingest::lower_extension;
using rules::scanning::DirectoryReader;
using rules::scanning::EntryStatus;
using rules::scanning::FileStatus;

bool is_sidecar_name(const std::string& path) {
  return rules::ingest::role_of(path) != rules::ingest::FileRole::kAudio;
}

/// The playlists of an export are left to `kadenza import`, which also knows their comments and visibility.
bool is_own_playlist(const fs::path& path) {
  std::error_code ignored;
  return rules::ingest::is_playlist_name(path.native()) &&
         !fs::exists(path.parent_path() / kPersonalDataFile, ignored);
}

/// Without a slash at its end, so the root of the file system is empty.
std::string absolute_path(const fs::path& path) {
  std::error_code ignored;
  std::string absolute = fs::absolute(path, ignored).lexically_normal();
  if (absolute.ends_with('/')) absolute.pop_back();
  return absolute;
}

}  // namespace

FolderScan::FolderScan(const std::vector<std::string>& paths, std::vector<std::string> exclude)
    : roots_(paths.rbegin(), paths.rend()), exclude_(std::move(exclude)) {}

void FolderScan::step() {
  if (folders_.empty()) {
    start_root(roots_.back());
    roots_.pop_back();
    return;
  }
  auto [folder, rules] = std::move(folders_.back());
  folders_.pop_back();
  if (read_ignore_files(folder, absolute_root_ + folder.substr(std::min(root_length_, folder.size())),
                        rules)) {
    DirectoryReader reader(folder);
    while (const auto entry = reader.next())
      visit(fs::path(folder) / entry->name, reader.status_of(*entry), rules);
    if (reader.error() != 0) unreadable(folder, {reader.error(), std::generic_category()});
  }
  if (folders_.empty())
    std::ranges::sort(files.begin() + root_first_file_, files.end(), {}, &UploadFile::path);
}

/// A folder with an unreadable ignore file is skipped, because that file might exclude anything in it.
bool FolderScan::read_ignore_files(const std::string& folder, const std::string& absolute,
                                   IgnoreRules& rules) {
  for (const std::string_view name : rules::ingest::kIgnoreFileNames) {
    const std::string path = fs::path(folder) / name;
    std::error_code error;
    const auto type = fs::symlink_status(path, error).type();
    if (error) continue;
    // Windows users often create a folder with this name. It counts as an empty ignore file.
    const auto size = type == fs::file_type::directory ? 0 : fs::file_size(path, error);
    if (!error && size > rules::ingest::kIgnoreFileBytesMax)
      error = std::make_error_code(std::errc::file_too_large);
    std::string text(error ? 0 : size, '\0');
    if (!text.empty() && !std::ifstream(path, std::ios::binary).read(text.data(), std::ssize(text)))
      error = std::make_error_code(std::errc::permission_denied);
    if (error) {
      unreadable(path, error);
      return false;
    }
    rules = rules.with_file(absolute, text);
  }
  if (rules.ignores_everything()) excluded.ignored.insert(folder);
  return !rules.ignores_everything();
}

std::optional<IgnoreRules> FolderScan::rules_above(const std::string& root) {
  IgnoreRules rules;
  for (std::size_t slash = 0; slash + 1 < absolute_root_.size();) {
    const std::string folder = absolute_root_.substr(0, slash + 1);
    slash = absolute_root_.find('/', slash + 1);
    if (!read_ignore_files(folder, folder, rules)) return std::nullopt;
    if (!rules.ignores(std::string_view(absolute_root_).substr(0, slash), true)) continue;
    excluded.ignored.insert(root);
    return std::nullopt;
  }
  return rules;
}

void FolderScan::start_root(const fs::path& root) {
  std::error_code ignored;
  const bool is_folder = fs::is_directory(root, ignored);
  absolute_root_ = absolute_path(root) + "/";
  root_exclusions_ = {};
  bool is_excluded = false;
  for (const std::string& pattern : exclude_) {
    root_exclusions_ = root_exclusions_.with_exclusion(pattern);
    // The shell completes a pattern to a path from the working directory.
    const std::string path = absolute_path(pattern) + "/";
    is_excluded = is_excluded || (pattern.contains('/') && path == absolute_root_);
    if (pattern.contains('/') && path.size() > absolute_root_.size() && path.starts_with(absolute_root_)) {
      root_exclusions_ = root_exclusions_.with_exclusion(
          path.substr(absolute_root_.size() - 1, path.size() - absolute_root_.size()));
    }
  }
  const auto name = (root.has_filename() ? root : root.parent_path()).filename();
  if (is_excluded || root_exclusions_.ignores(name.native(), is_folder)) {
    excluded.ignored.insert(root.native());
  } else if (!is_folder) {
    root_length_ = root.native().size() - root.filename().native().size();
    add_loose_file(root);
  } else if (auto rules = rules_above(root.native())) {
    root_length_ = (root / "").native().size();
    root_first_file_ = std::ssize(files);
    link_targets_.insert(fs::canonical(root, ignored).native());
    folders_.emplace_back(root.native(), std::move(*rules));
  }
}

void FolderScan::visit(const std::string& path, const EntryStatus& status, const IgnoreRules& rules) {
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  std::error_code error;
  const bool is_folder = status.target.is_directory();
  const std::string below = path.substr(root_length_);
  if (root_exclusions_.ignores(below, is_folder) || rules.ignores(absolute_root_ + below, is_folder)) {
    if (is_folder || file_kind(name) == FileKind::kAudio || rules::ingest::is_playlist_name(name))
      excluded.ignored.insert(path);
    return;
  }
  if (is_folder) {
    if (is_hidden_folder(name)) {
      excluded.hidden_folders.insert(path);
    } else if (!status.is_link || link_targets_.insert(fs::canonical(path, error).native()).second) {
      folders_.emplace_back(path, rules);
    }
    return;
  }
  switch (file_kind(name)) {
    case FileKind::kAudio:
      add_file(path, status.target, false);
      break;
    case FileKind::kUnsupported:
      excluded.refused[path] = {
          core::Errc::kUnsupportedMedia,
          trf("The audio format {} is not supported. Convert the file, for example to FLAC.",
              lower_extension(name))};
      break;
    case FileKind::kHidden:
      excluded.hidden_files.insert(path);
      break;
    case FileKind::kOther:
      add_sidecar(path, status.target, false);
      break;
    case FileKind::kMetadata:
      break;
  }
}

/// Adds a file given as an argument, whatever its extension. A CUE sheet selects the audio files with the
/// same base name instead.
void FolderScan::add_loose_file(const fs::path& file) {
  const bool is_sheet = rules::ingest::role_of(file.native()) == rules::ingest::FileRole::kCueSheet;
  const bool is_new_folder = loose_folders_.insert(file.parent_path().native()).second;
  const std::size_t before = files.size();
  if (is_sheet || is_new_folder) {
    DirectoryReader reader(file.parent_path() / ".");
    while (const auto entry = reader.next()) {
      const fs::path name = entry->name, path = file.parent_path() / name;
      const FileKind kind = file_kind(name.native());
      if (kind == FileKind::kOther && is_new_folder && is_sidecar_name(entry->name))
        add_sidecar(path.native(), reader.status_of(*entry).target, true);
      if (kind == FileKind::kAudio && is_sheet && (name.stem() == file.stem() || name == file.stem()))
        add_file(path.native(), reader.status_of(*entry).target, true);
    }
  }
  if (files.size() == before) add_file(file.native(), rules::scanning::file_status(file.native()), true);
}

void FolderScan::add_sidecar(const std::string& path, const FileStatus& status, bool loose) {
  if (is_sidecar_name(path) && status.is_regular()) {
    sidecars.push_back({path, root_length_, status.stamp, loose});
  } else if (!loose && is_own_playlist(path) && status.is_regular()) {
    playlists.push_back({path, root_length_, status.stamp, false});
  } else if (!loose) {
    ++excluded.other_files[lower_extension(fs::path(path).filename().native())];
  }
}

void FolderScan::add_file(const std::string& path, const FileStatus& status, bool loose) {
  if (status.error != 0) {
    unreadable(path, {status.error, std::generic_category()});
  } else if (status.is_regular()) {
    files.push_back({path, root_length_, status.stamp, loose});
  } else {
    excluded.refused[path] = {core::Errc::kInvalidArgument,
                              core::message("not_a_file", "{} is not a file.", path)};
  }
}

void FolderScan::unreadable(const std::string& path, const std::error_code& error) {
  excluded.refused[path] = {
      error == std::errc::no_such_file_or_directory ? core::Errc::kNotFound : core::Errc::kInvalidArgument,
      core::message("path_unreadable", "Cannot read {}: {}.", path, error.message())};
}

}  // namespace kadenza::interface
