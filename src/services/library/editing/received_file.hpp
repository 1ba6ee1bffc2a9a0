// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "services/library/editing/upload_plan.hpp"

namespace kadenza::services::library {

/// Names the song's record or the hold that keeps a recording. Only ReceivedFile can make one, after it has
/// written or read that record's file.
class KeptRecording {
 public:
  core::SongId record() const { return record_; }
  core::Digest file() const { return file_; }

 private:
  friend class ReceivedFile;
  explicit KeptRecording(const core::Song& record) : record_(record.id), file_(record.audio) {}

  core::SongId record_;
  core::Digest file_;
};

/// Stores an examined file under records, and checks whether a record keeps its audio. One owner, one call at
/// a time; `editing` must outlive it.
class ReceivedFile {
 public:
  ReceivedFile(const Editing& editing, std::shared_ptr<IncomingSong> bytes, ExaminedSong examined,
               core::Deadline deadline)
      : editing_(editing), bytes_(std::move(bytes)), examined_(std::move(examined)), deadline_(deadline) {}

  const ExaminedSong& examined() const { return examined_; }

  /// As Replication::store(), and may be repeated. If the record's cover is lost, its next version gets the
  /// file's; if the cover is only out of reach, this fails.
  core::Task<core::Result<core::UploadOutcome>> store_as(core::Song record);
  /// Never kUnread. `record` must have this file's hash or stream.
  core::Task<StoredAudio> inspect(core::Song record);
  /// kUnavailable unless inspect() finds the record's file whole.
  core::Task<core::Result<KeptRecording>> kept_by(core::Song record);

 private:
  core::Task<core::Result<bool>> has_flac_frames_of(const RangeReader& other, std::uint64_t other_size) const;
  RangeReader reader() const {
    return [this](core::ByteRange range) { return bytes_->read(range); };
  }

  const Editing& editing_;
  const std::shared_ptr<IncomingSong> bytes_;
  const ExaminedSong examined_;
  const core::Deadline deadline_;
  std::optional<KeptRecording> kept_;
  bool offered_ = false;  ///< `bytes_` may have been committed
};

}  // namespace kadenza::services::library
