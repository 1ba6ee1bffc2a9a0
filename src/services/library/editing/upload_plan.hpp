// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>

#include "services/library/editing/editing.hpp"

/// Decides what an upload does to the song that it was matched with, which is `row` throughout. Pure
/// functions; FiledUpload carries them out.
namespace kadenza::services::library {

enum class Sender : std::uint8_t {
  kClient,
  kFolder,    ///< a scan refers to a file in a library folder
  kCueImage,  ///< a scan has cut a track from such a file
};

struct UploadRequest {
  core::Song upload;  ///< owned by the uploader
  core::TagOverrides overrides;
  Sender sender = Sender::kClient;

  core::Principal by() const {
    return {upload.owner, overrides.by_admin ? core::Role::kAdmin : core::Role::kUploader};
  }
  bool may_change(const core::Song& row) const { return check_permission(row, by()).has_value(); }
};

/// Fails if other nodes would refuse the row.
core::Result<void> check_storable(const core::Song& row);

enum class AudioStep : std::uint8_t {
  kNone,
  kRestore,
  kReplace,
  kUpgrade,   ///< lossless audio replaces lossy
  kComplete,  ///< the same file completes and repairs the song's copies
  kOffer,     ///< the replicas take the file if none of them has the song any more
};
AudioStep plan_audio(const UploadRequest& request, const core::Song& row);

struct TagPlan {
  core::TagValues differences;
  bool apply = false;
  core::TagPrint remembered;  ///< what the uploader keeps for the next time if they are not applied
};
TagPlan plan_tags(const UploadRequest& request, const core::Song& row, bool upgraded);
/// Whether the file is another person's copy of the song, and nobody has asked for an update. Friends who
/// share an account differ by their nodes; `self` is this one.
bool is_second_persons(const UploadRequest& request, const core::Song& row,
                       const std::optional<core::NodeId>& self);
/// What such a file adds: genres, and lyrics if the song has none. Never what somebody has taken away.
core::TagValues plan_additions(const UploadRequest& request, const core::Song& row);
core::TagPrint print_of(const core::Song& song);

/// What reading a record's file has shown.
enum class StoredAudio : std::uint8_t {
  kUnread,
  kWhole,     ///< a node has it, and it has the upload's audio
  kUnproven,  ///< it is out of reach, or only its header says that it has that audio
  kLost,      ///< it is gone or corrupt
};

enum class Keeping : std::uint8_t {
  kReadFirst,        ///< ask again with another StoredAudio
  kBySong,           ///< nothing is left to do
  kStoreAgain,       ///< under a new version of the record, which replicas copy and no folder releases
  kStoreFolderFile,  ///< likewise the song's own file, which the uploader may have no right to replace
  kReplaceLost,
  kAsAlternate,
  kLeaveToFolder,
  kSkipRemoved,
  kSkipOtherAudio,
};
/// How the recording is kept after the AudioStep. `folder_only`: a prune or retag of a library folder would
/// release the song's file.
Keeping plan_keeping(const UploadRequest& request, const core::Song& row, StoredAudio stored,
                     bool folder_only);

}  // namespace kadenza::services::library
