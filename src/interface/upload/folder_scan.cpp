// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/folder_scan.hpp"

#include <algorithm>
#include <cerrno>

#include <sys/stat.h>

#include "core/ingest/file_roles.hpp"
#include "core/ingest/name_rules.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

namespace fs = std::filesystem;
using core::ingest::file_kind;
using core::ingest::FileKind;
using core::ingest::is_hidden_folder;
using core::ingest::lower_extension;

FileStamp to_stamp(const struct stat& status) {
  const auto nanoseconds = [](const timespec& time) {
    return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000U +
           static_cast<std::uint64_t>(time.tv_nsec);
  };
  return {static_cast<std::uint64_t>(status.st_size), nanoseconds(status.st_mtim),
          nanoseconds(status.st_ctim)};
}

}  // namespace

std::optional<FileStamp> file_stamp(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return to_stamp(status);
}

FolderScan::FolderScan(const std::vector<std::string>& paths) : roots_(paths.rbegin(), paths.rend()) {}

void FolderScan::step() {
  if (folders_.empty()) {
    start_root(roots_.back());
    roots_.pop_back();
    return;
  }
  const std::string folder = std::move(folders_.back());
  folders_.pop_back();
  std::error_code error;
  for (fs::directory_iterator entry(folder, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    visit(*entry);
  }
  if (error) unreadable(folder, error);
  if (folders_.empty())
    std::ranges::sort(files.begin() + root_first_file_, files.end(), {}, &UploadFile::path);
}

void FolderScan::start_root(const fs::path& root) {
  std::error_code ignored;
  if (!fs::is_directory(root, ignored)) {
    root_length_ = root.native().size() - root.filename().native().size();
    add_loose_file(root);
    return;
  }
  root_length_ = (root / "").native().size();
  root_first_file_ = std::ssize(files);
  link_targets_.insert(fs::canonical(root, ignored).native());
  folders_.push_back(root.native());
}

void FolderScan::visit(const fs::directory_entry& entry) {
  const std::string& path = entry.path().native();
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  std::error_code error;
  if (entry.is_directory(error)) {
    if (is_hidden_folder(name)) {
      excluded.hidden_folders.insert(path);
    } else if (!entry.is_symlink(error) || link_targets_.insert(fs::canonical(path, error).native()).second) {
      folders_.push_back(path);
    }
    return;
  }
  switch (file_kind(name)) {
    case FileKind::kAudio:
      add_file(path);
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
      add_sidecar(path, false);
      break;
    case FileKind::kMetadata:
      break;
  }
}

/// A CUE sheet stands for the audio files of its name. Any other file is uploaded whatever its name.
void FolderScan::add_loose_file(const fs::path& file) {
  const bool is_sheet = core::ingest::role_of(file.native()) == core::ingest::FileRole::kCueSheet;
  const bool is_new_folder = loose_folders_.insert(file.parent_path().native()).second;
  const std::size_t before = files.size();
  std::error_code error;
  if (is_sheet || is_new_folder) {
    for (fs::directory_iterator entry(file.parent_path() / ".", error);
         !error && entry != fs::directory_iterator(); entry.increment(error)) {
      const fs::path name = entry->path().filename(), path = file.parent_path() / name;
      const FileKind kind = file_kind(name.native());
      if (kind == FileKind::kOther && is_new_folder) add_sidecar(path.native(), true);
      if (kind == FileKind::kAudio && is_sheet && (name.stem() == file.stem() || name == file.stem()))
        add_file(path.native(), true);
    }
  }
  if (files.size() == before) add_file(file.native(), true);
}

void FolderScan::add_sidecar(const std::string& path, bool loose) {
  const bool is_sidecar = core::ingest::role_of(path) != core::ingest::FileRole::kAudio;
  struct stat status {};
  if (is_sidecar && ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode)) {
    sidecars.push_back({path, root_length_, to_stamp(status), loose});
  } else if (!loose) {
    ++excluded.other_files[lower_extension(fs::path(path).filename().native())];
  }
}

void FolderScan::add_file(const std::string& path, bool loose) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) {
    unreadable(path, {errno, std::generic_category()});
  } else if (S_ISREG(status.st_mode)) {
    files.push_back({path, root_length_, to_stamp(status), loose});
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
