// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/export/destination.hpp"

#include <cerrno>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "interface/export/file_names.hpp"
#include "interface/i18n.hpp"
#include "interface/song_file.hpp"

namespace kadenza::interface {
namespace {

/// Not translated, so that an export resumes under any language.
constexpr std::string_view kNoAlbumFolder = "Unknown Album";

bool has_bytes_of(const std::filesystem::path& path, const middleware::SongInfo& song) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) != song.size || error) return false;
  const core::UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return false;
  core::Sha256 hash;
  std::vector<std::uint8_t> piece(256 * 1024);
  for (;;) {
    const auto count = ::read(file.get(), piece.data(), piece.size());
    if (count <= 0) return hash.finish().text() == song.audio_hash;
    hash.update(std::span(piece).first(static_cast<std::size_t>(count)));
  }
}

}  // namespace

bool ExportDestination::Folder::is_free(const std::string& name) const {
  // The file system may equate more names than normalise() does.
  std::error_code ignored;
  return !entries.contains(core::normalise(name)) &&
         !std::filesystem::exists(std::filesystem::symlink_status(path / name, ignored));
}

core::Result<ExportDestination> ExportDestination::open(const std::filesystem::path& root) {
  std::error_code error;
  std::filesystem::create_directories(root, error);
  if (error) return std::unexpected(write_error(root, error.value()));
  ExportDestination destination;
  destination.root_ = root;
  destination.lock_.reset(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!destination.lock_ || ::access(root.c_str(), W_OK) != 0)
    return std::unexpected(write_error(root, errno));
  if (::flock(destination.lock_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return core::fail(core::Errc::kConflict,
                      trf("Another export is writing to {}. Wait for it to finish.", root.string()));
  }
  return destination;
}

core::Result<ExportDestination::Folder*> ExportDestination::read_folder(const std::filesystem::path& path) {
  if (const auto known = folders_.find(path); known != folders_.end()) return &known->second;
  Folder folder;
  folder.path = path;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    const auto name = entry->path().filename().string();
    folder.entries.emplace(core::normalise(name), name);
  }
  if (error) return std::unexpected(write_error(path, error.value()));
  return &folders_.emplace(path, std::move(folder)).first->second;
}

core::Result<ExportDestination::Folder*> ExportDestination::subfolder(Folder& parent,
                                                                      const std::string& wanted) {
  std::error_code error;
  for (unsigned attempt = 1;; ++attempt) {
    const auto name = attempt == 1 ? wanted : fmt::format("{} ({})", wanted, attempt);
    const auto path = parent.path / name;
    for (auto [entry, end] = parent.entries.equal_range(core::normalise(name)); entry != end; ++entry) {
      const auto existing = parent.path / entry->second;
      if (std::filesystem::is_directory(existing, error)) return read_folder(existing);
    }
    if (!parent.is_free(name)) continue;
    std::filesystem::create_directory(path, error);
    if (error) return std::unexpected(write_error(path, error.value()));
    parent.entries.emplace(core::normalise(name), name);
    return read_folder(path);
  }
}

std::string ExportDestination::find_copy(const Folder& folder, const ExportTrack& track) {
  // Since the earlier export, the album may have gained a disc, or a colliding file may have been deleted.
  for (const bool with_disc : {track.multi_disc, !track.multi_disc}) {
    for (unsigned attempt = 0;; ++attempt) {
      auto [entry, end] =
          folder.entries.equal_range(core::normalise(track_file_name(track, with_disc, attempt)));
      if (entry == end && attempt > 1) break;
      for (; entry != end; ++entry) {
        const auto& name = entry->second;
        if (!folder.assigned.contains(name) && has_bytes_of(folder.path / name, track.song)) return name;
      }
    }
  }
  return {};
}

core::Result<ExportDestination::Place> ExportDestination::place(const ExportTrack& track) {
  const std::string_view album = track.album_folder;
  KADENZA_TRY(Folder * folder, read_folder(root_));
  KADENZA_TRY(folder, subfolder(*folder, portable_name(track.album_artist)));
  KADENZA_TRY(folder, subfolder(*folder, portable_name(album.empty() ? kNoAlbumFolder : album)));
  if (const auto copy = find_copy(*folder, track); !copy.empty()) {
    folder->assigned.insert(copy);
    return Place{.file = folder->path / copy, .complete = true};
  }
  for (unsigned attempt = 0;; ++attempt) {
    const auto name = track_file_name(track, track.multi_disc, attempt);
    if (!folder->is_free(name)) continue;
    folder->entries.emplace(core::normalise(name), name);
    folder->assigned.insert(name);
    return Place{.file = folder->path / name, .renamed = attempt > 0};
  }
}

}  // namespace kadenza::interface
