// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/ingest/library_plan.hpp"
#include "core/semaphore.hpp"
#include "services/folders/folder_state.hpp"
#include "services/folders/walk.hpp"

namespace kadenza::services::folders {

/// What the groups of one scan share.
struct ScanProgress {
  FolderState& folder;
  core::Principal owner;
  Walk walk = {};
  ScanCache::Changes results = {};     ///< for the cache, once the references and the file list are durable
  PathSet unsettled = {};              ///< directories with files that are still being written
  PathSet listed = {};                 ///< the paths that have got other audio than they had
  std::vector<SeenFile> refused = {};  ///< audio files that wait for list_refused()
  std::optional<core::Error> failure = {};  ///< the last one that a retry may fix
  /// Bounds the files that are read at once, and their megabytes: a spinning disk is slow with many.
  core::Semaphore reading{48};

  /// Whether a changed file may be read. Otherwise it is left for a later scan. Blocking; any thread.
  bool is_settled(const SeenFile& file) const;
  void record(SeenFile file, const core::Error& error);
  void record_unsettled(SeenFile file);

  /// Puts `successor` in the place of what the list has at `path`. Without songs and hash it stands for a
  /// file that is no longer valid audio, whose last good version stays restorable.
  core::Task<core::Result<void>> retire(std::string path, core::ingest::KnownFile successor);
  /// Lists the refused files for the backup, except at the paths of such good versions.
  core::Task<void> list_refused();
};

/// Brings the library up to date with one album folder. Call read(), plan() and store() in this order, on
/// the context's strand. A file's error is recorded in the scan and does not stop the others.
class GroupImport {
 public:
  /// The first `audio` of `files` are the audio files, the others sidecars.
  GroupImport(ScanProgress& scan, std::vector<WalkedFile> files, std::size_t audio, bool partial);

  /// Reads tags and texts. False if there is nothing to plan.
  core::Task<bool> read();
  /// Returns the albums that the group may store.
  core::Task<core::Result<std::vector<core::AlbumId>>> plan();
  core::Task<void> store();

  bool has_cue_image() const;

 private:
  using Song = core::ingest::PlannedSong;

  core::Task<core::Result<core::ingest::FileFacts>> facts_of(const SeenFile& file, bool audio);
  core::Task<core::Result<core::TagOverrides>> overrides_for(const Song& song);
  core::Task<core::Result<std::optional<core::Image>>> picture(std::size_t file);
  core::Task<std::vector<core::PreviousFile>> previous_files(std::string path, core::Digest stream);
  std::uint64_t plan_hash(const std::vector<const Song*>& songs) const;

  core::Task<void> store_file(std::size_t index, std::vector<const Song*> songs);
  core::Task<core::Result<core::ingest::KnownFile>> add_in_place(const SeenFile& file, const Song& song,
                                                                 bool restore);
  core::Task<core::Result<core::ingest::KnownFile>> add_image(const SeenFile& file,
                                                              std::vector<const Song*> tracks);
  core::Task<core::Result<std::string>> receive_image(const SeenFile& file);
  core::Task<core::Result<core::UploadOutcome>> add_track(const SeenFile& file, std::string image,
                                                          const Song& track);
  void count(const core::UploadOutcome& outcome, bool moved, bool rewritten);

  ScanProgress& scan_;
  FolderState& folder_;
  const Context& context_;
  std::vector<WalkedFile> files_;
  const std::size_t audio_;
  core::ingest::Folder input_;
  std::vector<std::size_t> sources_;  ///< for each file of `input_`, its index in `files_`
  core::ingest::FolderPlan plan_;
  core::Semaphore preparing_{1};
  std::map<std::size_t, std::optional<core::Image>> pictures_;  ///< by index in `input_`
};

}  // namespace kadenza::services::folders
