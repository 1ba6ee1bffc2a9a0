// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

/// Implements core::Upload, which states the contract. finish() matches the received file against the
/// catalogue, and then adds a new song, reports a duplicate, or updates an existing song. One owner.
class FiledUpload : public core::Upload {
 public:
  /// `uploader` is a core::owner_key().
  FiledUpload(std::shared_ptr<const Editing> editing, std::shared_ptr<IncomingSong> incoming,
              std::string uploader)
      : editing_(std::move(editing)), incoming_(std::move(incoming)), uploader_(std::move(uploader)) {}

  core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes,
                                       core::Deadline deadline) override {
    return incoming_->write(bytes, deadline);
  }
  core::Task<core::Result<core::UploadOutcome>> finish(core::TagOverrides overrides,
                                                       core::Deadline deadline) override;

  /// Preconditions for replacing a song's audio with a file that the library has kept.
  struct Expected {
    core::Digest file;          ///< finish() fails with kCorrupted for other bytes
    core::Digest current;       ///< and with kConflict if the song has got other audio than this
    bool keep_current = false;  ///< as an alternate, rather than in the trash
  };
  void expect(const Expected& expected) { expected_ = expected; }

 private:
  using Outcome = core::Task<core::Result<core::UploadOutcome>>;

  core::Task<core::Result<core::Song>> mark_as_uploaded(core::Song row);
  core::Task<core::Result<core::Song>> mark_cue_track(core::Song row, bool added);
  core::Task<core::Result<core::Song>> keep_folder_audio(core::Song row);
  core::Task<core::Result<void>> store_as_alternate(core::Song row);
  core::Task<core::Result<core::Song>> store_without_source(core::Song row);
  bool is_cut_by_scan() const { return overrides_.follow && !incoming_->is_reference(); }
  Outcome file();
  Outcome add();
  Outcome meet(core::Song existing);
  Outcome restore(core::Song existing);
  /// The values that replace the song's cover and lyrics, if those have been freed.
  core::Task<core::Result<core::TagValues>> without_freed_attachments(core::Song song);
  core::Task<core::Result<void>> publish_row(core::Song row);
  /// Whether the file is to replace the song's lossy audio.
  bool upgrades(const core::Song& existing) const;
  Outcome compare(core::Song existing, bool updated);
  core::Task<core::Result<core::Song>> update(core::Song existing, core::TagValues differences);
  core::Task<core::Result<core::Digest>> store_lyrics();
  Outcome replace(core::Song existing);
  core::Task<core::Result<void>> release_replaced(core::Song replaced);
  /// Stores the received file under `song`, with the cover that this names.
  Outcome store_as(core::Song song);
  core::Principal principal() const;

  const std::shared_ptr<const Editing> editing_;
  std::shared_ptr<IncomingSong> incoming_;
  const std::string uploader_;
  std::optional<Expected> expected_;
  // Of the finish() under way.
  core::TagOverrides overrides_;
  core::Deadline deadline_;
  ExaminedSong examined_;
  std::optional<core::SongId> matched_;
  std::optional<core::TagPrint> applied_;  ///< if the file's tags still wait for an update
  bool extended_ = false;                  ///< the cluster has feature level 2
  bool offered_ = false;                   ///< `incoming_` may have been committed
};

}  // namespace kadenza::services::library
