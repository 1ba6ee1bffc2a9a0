// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/recovery/database_file.hpp"

#include <fstream>
#include <map>
#include <string>

#include <fmt/format.h>
#include <sys/stat.h>

#include "core/log.hpp"
#include "services/blobs/posix_error.hpp"
#include "services/catalogue/integrity.hpp"
#include "services/catalogue/legacy_song.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/library/amendment_sidecars.hpp"

namespace kadenza::services::library {
namespace {

constexpr const char* kDatabaseName = "library.db";
constexpr const char* kWalName = "library.db-wal";
constexpr const char* kMarkerName = "library.db.clean";

/// Changes whenever the database is written, replaced or restored: no tool can set ctime back.
std::string fingerprint(const std::filesystem::path& data) {
  std::string text = "1";
  for (const auto* name : {kDatabaseName, kWalName}) {
    struct stat status {};
    if (::stat((data / name).c_str(), &status) != 0) continue;
    text += fmt::format(" {} {} {} {}.{}", name, status.st_ino, status.st_size, status.st_ctim.tv_sec,
                        status.st_ctim.tv_nsec);
  }
  return text;
}

bool take_marker(const std::filesystem::path& data) {
  std::string line;
  std::getline(std::ifstream(data / kMarkerName), line);
  std::error_code ignored;
  return std::filesystem::remove(data / kMarkerName, ignored) && line == fingerprint(data);
}

}  // namespace

core::Result<std::unique_ptr<DatabaseFile>> DatabaseFile::open(const std::filesystem::path& data,
                                                               const blobs::BlobStore& blobs) {
  std::unique_ptr<DatabaseFile> file(new DatabaseFile(data));
  file->trusted_ = take_marker(data);
  if (!file->trusted_) {
    // SQLite silently discards a WAL from its first bad frame on, and a folder from before sidecars has no
    // other copy of those rows.
    KADENZA_TRY(const auto ids, file->sidecars_.ids());
    if (ids.empty()) KADENZA_TRY_VOID(file->salvage(kWalName, blobs));
  }
  const auto opened = file->try_open();
  if (opened) return file;
  file->trusted_ = false;
  file->database_.reset();
  if (opened.error().code != core::Errc::kCorrupted) return std::unexpected(opened.error());

  KADENZA_TRY_VOID(file->salvage(kDatabaseName, blobs));
  KADENZA_TRY(const auto moved, file->set_aside());
  core::log::error("library.db is corrupt ({}); moved it to {} and rebuilding it from the stored songs",
                   opened.error().detail, moved.string());
  KADENZA_TRY_VOID(file->try_open());
  return file;
}

DatabaseFile::~DatabaseFile() {
  database_.reset();
  if (trusted_) std::ofstream(data_ / kMarkerName) << fingerprint(data_) << '\n';
}

core::Result<void> DatabaseFile::try_open() {
  KADENZA_TRY(database_, catalogue::Database::open(data_));
  if (trusted_) return {};
  KADENZA_TRY(const auto unrepaired, check());
  if (unrepaired > 0)
    return core::fail(core::Errc::kCorrupted, fmt::format("{} rows cannot be repaired", unrepaired));
  return {};
}

core::Result<std::size_t> DatabaseFile::check(const std::stop_token& stop) {
  KADENZA_TRY_VOID(catalogue::check_structure(*database_, stop));
  const auto from_sidecar = [this](const core::SongId& id) {
    if (auto amended = AmendmentSidecars(data_).read(id)) return amended;
    const auto record = sidecars_.read(id);
    return record ? std::optional(record->song) : std::nullopt;
  };
  KADENZA_TRY(const auto rows, catalogue::repair_rows(*database_, from_sidecar));
  KADENZA_TRY(const auto records, catalogue::RecordStore(*database_).remove_corrupt());
  if (rows.repaired + records > 0)
    core::log::warn("repairing {} corrupt rows of library.db; check the disk", rows.repaired + records);
  return rows.unrepaired;
}

/// Gives the legacy rows of stored audio a sidecar, which outlasts a crash during the rebuild.
core::Result<void> DatabaseFile::salvage(const char* name, const blobs::BlobStore& blobs) {
  std::map<core::SongId, core::Song> songs;
  catalogue::salvage_legacy_songs(data_ / name, [&](const core::Song& song) {
    const auto audio = blobs.open_blob(song.audio);
    struct stat status {};
    if (!audio || ::fstat(audio->get(), &status) != 0 ||
        static_cast<std::uint64_t>(status.st_size) != song.size)
      return;
    if (song.cover && !blobs.contains(*song.cover)) return;
    auto& kept = songs.try_emplace(song.id, song).first->second;
    if (catalogue::wins_over(song, kept)) kept = song;
  });
  for (const auto& [id, song] : songs) {
    if (!sidecars_.read(id)) KADENZA_TRY_VOID(sidecars_.write({.song = song}));
  }
  return {};
}

core::Result<std::filesystem::path> DatabaseFile::set_aside() {
  std::error_code error;
  std::filesystem::path target;
  for (int number = 1; target.empty() || std::filesystem::exists(target, error); ++number)
    target = data_ / fmt::format("library.db.corrupt-{}", number);
  // The WAL goes first, so that it can never meet a new database.
  for (const std::string suffix : {"-wal", "-shm", ""}) {
    std::filesystem::rename(data_ / (kDatabaseName + suffix), target.string() + suffix, error);
    if (error && error != std::errc::no_such_file_or_directory)
      return blobs::posix_failure(error.value(), "move the corrupt library.db aside");
  }
  return target;
}

}  // namespace kadenza::services::library
