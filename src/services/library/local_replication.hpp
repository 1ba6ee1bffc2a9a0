// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/library/editing/editing.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::services::library {

/// Replication for a standalone node, which is the only replica of its songs. Stores and reads go to the
/// local store, and the steps that would contact other nodes succeed at once. Its arguments must outlive it.
class LocalReplication final : public Replication {
 public:
  LocalReplication(SongStore& songs, const core::Clock& clock) : songs_(songs), clock_(clock) {}

  core::Task<core::Result<core::UploadOutcome>> store(std::shared_ptr<IncomingSong> bytes, ExaminedSong song,
                                                      core::Deadline deadline) override {
    auto& stored = song.record.song;
    if (stored.first_stored == core::WallTime{}) stored.first_stored = clock_.wall_now();
    const auto audio = stored.audio;
    KADENZA_CO_TRY(auto held, co_await bytes->commit(std::move(song.record), std::move(song.cover),
                                                     OnConflict::kKeep, deadline));
    const bool same_audio = held.song.audio == audio;
    co_return core::UploadOutcome{
        .song = std::move(held.song), .added = held.added, .same_audio = same_audio};
  }
  core::Task<bool> spread(std::vector<core::Song> /*rows*/) override { co_return true; }
  core::Task<core::Result<void>> refresh(std::vector<core::Song> /*rows*/,
                                         core::Deadline /*deadline*/) override {
    co_return core::Result<void>();
  }
  core::Task<bool> has_every_row(core::Deadline /*deadline*/) override { co_return true; }
  core::Task<core::Result<void>> synchronize(core::Song /*row*/, core::Deadline /*deadline*/) override {
    co_return core::Result<void>();
  }
  core::Task<bool> confirm(core::Song row, core::Deadline deadline) override {
    return has_whole_copy(songs_, std::move(row), clock_, deadline);
  }
  core::Task<core::Result<Bytes>> read(core::SongId /*id*/, core::Digest audio, core::ByteRange range,
                                       core::Deadline /*deadline*/) override {
    return songs_.read_file(audio, range);
  }
  core::Task<core::Result<core::Image>> stored_cover(core::Song song, core::Deadline /*deadline*/) override {
    return songs_.cover_of(song.id);
  }

 private:
  SongStore& songs_;
  const core::Clock& clock_;
};

}  // namespace kadenza::services::library
