// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/release.hpp"
#include "core/task.hpp"
#include "services/library/referenced_songs.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"

namespace kadenza::sim {

/// Library folders whose files appear, change, move and vanish, the scans that follow them, and listeners.
/// Create it before the hosts start; it lives as long as the world runs.
class LibraryFolders {
 public:
  using Bytes = std::vector<std::uint8_t>;

  /// Mounts the folders that the options ask for.
  explicit LibraryFolders(LibraryWorld& world);

  /// Changes files and plays songs until then. Scans go on afterwards.
  void begin(core::Instant until);
  /// A song that has been backed up always has a stored copy, of some version. Also enters each
  /// file that is backed up in the world's ledger.
  void check_nothing_lost();
  /// What does not hold yet of the final state: every file has a song and a hold, each of those that has a
  /// copy has R of them with at most one in a folder, and only those without a copy are marked missing.
  std::optional<std::string> what_is_missing();
  /// Runs the world until every song that has a copy has been played through two hosts.
  void play_everything();

  /// The file of song `number` after so many retags.
  Bytes file(std::uint64_t number, std::uint64_t retags = 0, std::size_t bytes = 70'000);
  /// Brings the host's songs and holds in line with its folder. Stops at the first error.
  core::Task<core::Result<void>> scan(LibraryHost& host);
  /// Releases the files that the host's scans found deleted.
  core::Task<core::Result<void>> prune(LibraryHost& host);
  /// True if it played to the end. Wrong bytes are a violation.
  core::Task<bool> play(MemberProcess& process, core::Song song);
  /// The hosts that have the song's audio on their own disk.
  std::size_t stored_copies(const core::Song& song) const;

 private:
  struct Entry {
    services::library::FileSong song;
    bool deleted = false;
    std::uint64_t held_by = 0;  ///< the process that last took its hold
  };
  using Scanned = std::map<std::string, Entry>;  ///< by path

  core::Task<core::Result<void>> scan_file(LibraryHost& host, MemberProcess& process, std::string path);
  /// As a real scan does: forgets the references that have failed, and whose files are gone and unlisted.
  core::Task<core::Result<void>> forget_unlisted(LibraryHost& host, MemberProcess& process);
  /// Of the entry at `release.path`, unless another one has the same file.
  core::Task<core::Result<void>> release(LibraryHost& host, MemberProcess& process, core::Release release);
  std::optional<std::string> check_copies(const core::Song& row);
  core::Task<void> keep_scanning(LibraryHost& host);
  core::Task<void> change_files(core::Instant until);
  void change(MemoryFolder& folder);
  bool has_file(const core::Song& song) const;
  std::vector<core::Song> songs_of(const LibraryHost& host) const;

  LibraryWorld& world_;
  Random random_;
  std::vector<std::shared_ptr<MemoryFolder>> folders_;
  std::map<core::NodeId, Scanned> scanned_;
  std::map<core::Digest, Bytes> versions_;         ///< every file there has been
  std::map<core::Digest, std::uint64_t> numbers_;  ///< and its song's number
  std::vector<Bytes> deleted_;
  std::set<core::SongId> backed_up_;
  std::uint64_t serial_ = 0;
  bool scanning_ = false;
};

}  // namespace kadenza::sim
