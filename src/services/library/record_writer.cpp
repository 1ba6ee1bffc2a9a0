// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/record_writer.hpp"

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "services/catalogue/song_keys.hpp"
#include "services/formats/song_proto.hpp"

namespace kadenza::services::library {

using core::Result;

namespace {

Result<blobs::Removal> reason_of_expiry(catalogue::Transaction& transaction, const core::Digest& file) {
  const auto query = catalogue::RowQuery::of(catalogue::RowQuery::By::kAudio, file);
  KADENZA_TRY(const auto rows, catalogue::find_rows(transaction.connection(), query));
  auto reason = blobs::Removal::kExpired;
  for (const core::Song& row : rows) {
    if (core::Hold::of(row).value_or(core::Hold()).folder.empty()) continue;
    if (core::release_of(row).value_or(core::Release()).proof != core::Release::Proof::kSameAudio)
      return blobs::Removal::kGivenUp;
    reason = blobs::Removal::kOldTags;
  }
  return reason;
}

}  // namespace

Result<HeldSong> RecordWriter::store(const core::SongRecord& record, OnConflict on_conflict) {
  HeldSong held;
  std::vector<core::Song> added;
  KADENZA_TRY_VOID(parts_.database.write([&](catalogue::Transaction& transaction) -> Result<void> {
    added.clear();
    KADENZA_TRY(held, put(transaction, record, on_conflict, added));
    return {};
  }));
  for (const auto& song : added) announce(song);
  for (const auto& song : added) {
    const std::lock_guard lock(sidecar_mutex_);
    if (const auto written = write_sidecar(song.id); !written)
      core::log::warn("song {} has no sidecar until the next check: {}", song.id.text(),
                      written.error().detail);
  }
  return held;
}

Result<HeldSong> RecordWriter::put(catalogue::Transaction& transaction, const core::SongRecord& record,
                                   OnConflict on_conflict, std::vector<core::Song>& added) {
  const auto& song = record.song;
  KADENZA_TRY(auto there, parts_.records.get(transaction, song.id));
  if (there && stays(there->song, song, on_conflict)) return HeldSong{std::move(there->song), false};

  KADENZA_TRY(auto rows, parts_.catalogue.merge(transaction, std::span(&song, 1)));
  auto stored = record;
  if (!rows.stale.empty()) {
    stored.song = core::as_stored(rows.stale.front());
    if (stored.song.audio != song.audio) return HeldSong{std::move(stored.song), false};
    if (rows.stale.front().missing) {
      const auto found = core::with_missing(rows.stale.front(), false, parts_.clock.wall_now());
      KADENZA_TRY_VOID(parts_.catalogue.merge(transaction, std::span(&found, 1)));
    }
  }
  if (there && there->song.audio == song.audio) {
    KADENZA_TRY_VOID(parts_.records.remove(transaction, song.id, song.audio));
  } else if (there) {
    KADENZA_TRY_VOID(displace(transaction, *there, stored.song, added));
  }
  KADENZA_TRY_VOID(parts_.records.put_if_absent(transaction, stored));
  added.push_back(stored.song);
  return HeldSong{std::move(stored.song), true};
}

Result<void> RecordWriter::displace(catalogue::Transaction& transaction, const core::SongRecord& loser,
                                    const core::Song& winner, std::vector<core::Song>& added) {
  const auto& audio = loser.song.audio;
  KADENZA_TRY(const bool stored, parts_.blobs.has(audio));
  KADENZA_TRY_VOID(parts_.records.remove(transaction, winner.id, audio));
  if (!stored && !parts_.referenced.contains(audio)) return {};
  const auto query = catalogue::RowQuery::of(catalogue::RowQuery::By::kAudio, audio);
  KADENZA_TRY(const auto rows, catalogue::find_rows(transaction.connection(), query));
  const auto hold =
      core::hold_for_displaced(loser, winner, stored || parts_.blobs.contains(winner.audio), rows);
  if (hold) KADENZA_TRY_VOID(put(transaction, *hold, OnConflict::kMerge, added));
  return {};
}

void RecordWriter::announce(const core::Song& song) {
  parts_.references.note_recorded(song);
  parts_.on_stored(song);
}

/// Reads the record again, because writers of one song may get here in another order than they committed.
Result<void> RecordWriter::write_sidecar(const core::SongId& id) {
  KADENZA_TRY(const auto record, parts_.records.get(id));
  if (!record) return {};
  return parts_.sidecars.write(*record);
}

Result<void> RecordWriter::remove(const core::SongId& id, const core::Digest& audio,
                                  const core::Song* version) {
  const std::lock_guard lock(sidecar_mutex_);
  std::vector<core::Digest> released;
  auto reason = blobs::Removal::kSurplus;
  KADENZA_TRY_VOID(parts_.database.write([&](catalogue::Transaction& transaction) -> Result<void> {
    KADENZA_TRY(const auto there, parts_.records.get(transaction, id));
    if (version != nullptr && there && there->song != *version)
      return core::fail(core::Errc::kNotFound, "the record has been replaced");
    if (version != nullptr) {
      KADENZA_TRY(reason, reason_of_expiry(transaction, audio));
    }
    KADENZA_TRY(released, parts_.records.remove(transaction, id, audio));
    return parts_.sidecars.remove(id);
  }));
  // After a failure or a crash here, the file is adopted and handed off again.
  for (const auto& digest : released) parts_.references.remove_if_unused(digest, reason);
  return {};
}

Result<void> RecordWriter::restore(catalogue::Transaction& transaction, const core::SongRecord& record,
                                   std::vector<core::Song>& added) {
  const auto& audio = record.song.audio;
  if (formats::has_all_chunks(record) &&
      (parts_.referenced.contains(audio) || parts_.blobs.contains(audio))) {
    KADENZA_TRY_VOID(put(transaction, record, OnConflict::kMerge, added));
  } else if (!parts_.catalogue.row(record.song.id)) {
    // The row alone keeps id and tags, and lets the file be adopted whenever it is there.
    KADENZA_TRY_VOID(parts_.catalogue.merge(transaction, std::span(&record.song, 1)));
  }
  return {};
}

Result<std::size_t> RecordWriter::reconcile(std::span<const core::SongId> ids) {
  const std::lock_guard lock(sidecar_mutex_);
  std::vector<core::SongRecord> found;
  std::vector<BlobReferences::Pin> pins;
  for (const auto& id : ids) {
    auto record = parts_.sidecars.read(id);
    if (!record) continue;
    pins.emplace_back(parts_.references, record->song.audio);
    if (record->song.cover) pins.emplace_back(parts_.references, *record->song.cover);
    found.push_back(std::move(*record));
  }
  std::vector<core::Song> restored;
  const auto restore_all = [&](catalogue::Transaction& transaction) -> Result<void> {
    for (const auto& record : found) KADENZA_TRY_VOID(restore(transaction, record, restored));
    return {};
  };
  KADENZA_TRY_VOID(parts_.database.write(restore_all));
  for (const auto& song : restored) announce(song);
  for (const auto& song : restored) {
    if (core::Hold::of(song)) KADENZA_TRY_VOID(write_sidecar(song.id));
  }
  for (const auto& id : ids) KADENZA_TRY_VOID(write_sidecar(id));
  return restored.size();
}

}  // namespace kadenza::services::library
