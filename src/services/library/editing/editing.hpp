// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/amendments.hpp"
#include "core/song_editor.hpp"
#include "services/library/row_store.hpp"
#include "services/library/song_store.hpp"

/// The building blocks of uploads and corrections, shared by a standalone node, a cluster and the simulator.
/// All functions are thread-safe; the Editing that they are given must outlive the call.
namespace kadenza::services::library {

using Bytes = std::vector<std::uint8_t>;
using catalogue::RowQuery;

/// Gives the editing code access to the nodes that store a song: this node if it is standalone, otherwise the
/// song's replicas.
class Replication {
 public:
  virtual ~Replication() = default;

  /// Stores the song durably, or finds its id taken. Sets the time it was first stored, unless it is a
  /// replacement.
  virtual core::Task<core::Result<core::UploadOutcome>> store(std::shared_ptr<IncomingSong> bytes,
                                                              ExaminedSong song, core::Deadline deadline) = 0;
  /// Sends rows that are already in the local catalogue to the nodes that respond promptly. False if the
  /// write quorum has not confirmed them; anti-entropy delivers them later.
  virtual core::Task<bool> spread(std::vector<core::Song> rows) = 0;
  /// Merges what other nodes know of these rows into this node's catalogue. kUnavailable if fewer nodes
  /// answer than an upload needs.
  virtual core::Task<core::Result<void>> refresh(std::vector<core::Song> rows, core::Deadline deadline) = 0;
  /// Whether every storing member has just answered with the same catalogue as this node's.
  virtual core::Task<bool> has_every_row(core::Deadline deadline) = 0;
  /// Exchanges the row with every replica of its song; fails if one does not answer.
  virtual core::Task<core::Result<void>> synchronize(core::Song row, core::Deadline deadline) = 0;
  /// Gives the row to one replica that has its audio. False if there is none.
  virtual core::Task<bool> confirm(core::Song row, core::Deadline deadline) = 0;
  /// Part of a file that the song has, or had until it was replaced. Not verified.
  virtual core::Task<core::Result<Bytes>> read(core::SongId id, core::Digest audio, core::ByteRange range,
                                               core::Deadline deadline) = 0;
  /// The cover of the song's record.
  virtual core::Task<core::Result<core::Image>> stored_cover(core::Song song, core::Deadline deadline) = 0;
  /// Has a node other than the row's source verify all of its stored copy. A lone node verifies its own.
  virtual core::Task<bool> is_backed_up(core::Song row, core::Deadline deadline) {
    return confirm(std::move(row), deadline);
  }
  /// None on a standalone node.
  virtual std::optional<core::NodeId> node() const { return std::nullopt; }
  virtual bool is_member(const core::NodeId& /*node*/) const { return false; }
  virtual std::map<core::NodeId, std::string> member_names() const { return {}; }
  /// `owner` is a core::owner_key().
  virtual bool is_admin(const std::string& /*owner*/) const { return false; }
};

/// The dependencies of the editing functions. It owns none of them.
struct Editing {
  SongStore& songs;
  RowStore& rows;
  Replication& replication;
  const core::Clock& clock;
};

core::Task<core::Result<std::optional<core::Song>>> find_row(const Editing& editing, core::SongId id);
/// The songs and attachments with this file.
core::Task<core::Result<std::vector<core::Song>>> rows_with_audio(const Editing& editing, core::Digest audio);

/// Parses the page's cursor as an offset. kInvalidArgument if it is not one.
core::Result<std::uint64_t> page_offset(const core::PageRequest& page);

/// kForbidden unless `by` is an admin or the uploader who owns the song.
core::Result<void> check_permission(const core::Song& song, const core::Principal& by);
/// kTooLarge if a full message of such rows would exceed the RPC size limit.
core::Result<void> check_row_size(const core::Song& row);

/// The song with these fields set by a user now. Values are as in core::Amendment.
core::Song with_amendments(const Editing& editing, const core::Song& song, const core::TagValues& values);
/// Merges the rows into this node's catalogue and spreads them. False if they lack the write quorum.
core::Task<core::Result<bool>> publish(const Editing& editing, std::vector<core::Song> rows);
core::Task<core::Result<void>> publish_one(const Editing& editing, core::Song row);
/// kConflict if another recording has won the id of `row` and is now `current`.
core::Result<void> check_same_recording(const core::Song& row, const core::Song& current);
/// Returns the row merged with the versions that a write quorum of nodes has. Fails as
/// Replication::refresh(), and with kConflict if another recording has won its id.
core::Task<core::Result<core::Song>> refreshed_row(const Editing& editing, core::Song row,
                                                   core::Deadline deadline);
/// As above, but falls back to the local row if the receipt accepts an unreplicated write. A hold keeps the
/// loser if the other side of a partition takes the same id meanwhile.
core::Task<core::Result<core::Song>> refreshed_row(const Editing& editing, core::Song row,
                                                   core::Receipt receipt, core::Deadline deadline);
/// The stamp of a record that replaces one with this stamp.
std::uint64_t next_record_stamp(const Editing& editing, std::uint64_t replaced);

/// The amendments that give `song` these tags. kInvalidArgument for an unknown field or an unusable value;
/// kConflict if another song has the resulting names and position. A `retag` is one of many that may swap
/// the tags of an album's files, so it conflicts only if it changes the album.
core::Task<core::Result<core::TagValues>> tag_amendments(const Editing& editing, core::Song song,
                                                         core::TagValues values, bool retag = false);

/// Stores a cover or lyrics on its own replicas, as a new version that no earlier expiry applies to. Returns
/// its hash.
core::Task<core::Result<core::Digest>> store_attachment(const Editing& editing, Bytes content,
                                                        core::Receipt receipt, core::Deadline deadline);

using RangeReader = std::function<core::Task<core::Result<Bytes>>(core::ByteRange)>;
/// Receives `size` bytes from `read`, for Replication::store().
core::Task<core::Result<std::shared_ptr<IncomingSong>>> receive_copy(const Editing& editing,
                                                                     SongStore::Purpose purpose,
                                                                     std::uint64_t size, RangeReader read,
                                                                     core::Deadline deadline);

}  // namespace kadenza::services::library
