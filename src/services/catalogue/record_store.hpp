// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "services/catalogue/database.hpp"

namespace kadenza::services::catalogue {

/// The records of the songs that this node holds: what is needed to serve and verify them. A record never
/// changes once stored. Thread-safe; calls block on the disk. `database` must outlive the store.
class RecordStore {
 public:
  explicit RecordStore(Database& database) : database_(database) {}

  /// Stores the record unless one with its id is there, which stays; returns the one that was there. The
  /// new song joins the queue of unanalysed() songs.
  core::Result<std::optional<core::SongRecord>> put_if_absent(Transaction& transaction,
                                                              const core::SongRecord& record);

  core::Result<std::optional<core::SongRecord>> get(core::SongId id) const;
  /// The same as the transaction sees it: with what it and others of its commit have written.
  core::Result<std::optional<core::SongRecord>> get(Transaction& transaction, core::SongId id) const;

  /// Whether any record refers to these audio bytes, or to this cover.
  core::Result<bool> names_audio(core::Digest audio) const;
  core::Result<bool> names_cover(core::Digest cover) const;

  /// Takes the record out without a trace; returns the digests of the blobs that it named. kNotFound when
  /// there is none, or it has other audio.
  core::Result<std::vector<core::Digest>> remove(Transaction& transaction, core::SongId id,
                                                 core::Digest audio);

  /// The records that an earlier release has displaced without a hold: id, audio, cover, and as
  /// `first_stored` when they gave way. Their blobs may be the last copy of good audio, so they stay named.
  core::Result<std::vector<core::Song>> superseded() const;
  /// Stops naming the blobs of the song's superseded record with this audio.
  core::Result<void> release_superseded(core::SongId id, core::Digest audio);

  /// Ids in ascending order from the partition whose first `prefix_bits` (0 … 256) are those of `prefix`;
  /// only ids above `after` when given. Fewer than `limit`: the end.
  core::Result<std::vector<core::SongId>> list(core::SongId prefix, unsigned prefix_bits,
                                               std::optional<core::SongId> after, std::size_t limit) const;

  /// The songs of the records in ascending order of ids, only those above `after` when given. Fewer than
  /// `limit`: the end. Damaged records are left out, and `damaged` hears of them.
  core::Result<std::vector<core::Song>> songs(std::optional<core::SongId> after, std::size_t limit,
                                              const std::function<void(const core::SongId&)>& damaged) const;

  /// Visits every record that matches its checksum, in no order. Much faster than songs(), because the song
  /// has only its id and audio. `visit` must not use the database.
  core::Result<void> for_each_file(const std::function<void(const core::Song&)>& visit) const;

  /// What was computed from the audio lies beside the record; storing it again replaces it, and takes the
  /// song out of the queue. kNotFound when no record has this id.
  core::Result<void> put_facts(Transaction& transaction, core::SongId id, const core::DerivedFacts& facts);
  core::Result<std::optional<core::DerivedFacts>> facts(core::SongId id) const;
  /// Visits those of the songs that have intact facts, in one read. `visit` must not use the database.
  core::Result<void> for_each_facts(
      std::span<const core::Song* const> songs,
      const std::function<void(const core::Song&, const core::DerivedFacts&)>& visit) const;

  /// Songs without derived facts, oldest first. The queue is kept in the database and survives a restart.
  core::Result<std::vector<core::SongId>> unanalysed(std::size_t limit) const;

  /// Takes out corrupt records, for recovery to restore them, and queues the songs with corrupt derived facts
  /// for analysis. Reads every row; returns how many were corrupt.
  core::Result<std::size_t> remove_corrupt();

  struct Totals {
    std::uint64_t records = 0;
    std::uint64_t audio_bytes = 0;  ///< of the records' files, each file counted for every record naming it
  };
  core::Result<Totals> totals() const;

 private:
  Database& database_;
};

}  // namespace kadenza::services::catalogue
