// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

/// Implements core::Upload, which states the contract. finish() matches the received file against the
/// catalogue, and then adds a new song or carries out what upload_plan.hpp decides. One owner.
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
  core::Task<core::Result<core::Song>> song_to_replace(const core::TagOverrides& overrides,
                                                       core::Principal by, core::Deadline deadline) const;

  const std::shared_ptr<const Editing> editing_;
  std::shared_ptr<IncomingSong> incoming_;
  const std::string uploader_;
  std::optional<Expected> expected_;
};

}  // namespace kadenza::services::library
