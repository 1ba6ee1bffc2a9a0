// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/alternates.hpp"

#include <memory>
#include <span>
#include <string>
#include <utility>

#include "services/library/editing/filed_upload.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

Song with_release(const Editing& editing, const Song& row, const std::optional<core::Release>& release) {
  if (!row.attachment) {
    const core::Removal removal{
        .date = release->date, .file = row.audio, .stamp = row.stamp, .by = release->by};
    return with_amendments(editing, row, {{std::string(core::kRemovedField), removal.text()}});
  }
  const auto amendment = core::next_amendment(
      row, core::kReleasedField, release ? core::release_value(row, *release) : "", editing.clock.wall_now());
  return core::amended(row, std::span(&amendment, 1));
}

Task<Result<std::vector<Song>>> holds_of(const Editing& editing, core::SongId song) {
  constexpr std::uint32_t kHoldsOfOneSongMax = 10'000;
  return editing.rows.find(RowQuery::of(RowQuery::By::kReplacedAudio, song, kHoldsOfOneSongMax));
}

Task<Result<Song>> hold_of(const Editing& editing, Song record) {
  auto hold = core::song_hold({.song = std::move(record)}).song;
  KADENZA_CO_TRY(const auto known, co_await find_row(editing, hold.id));
  if (known) hold = catalogue::merged_row(*known, hold);
  co_return hold;
}

Task<Result<std::vector<Song>>> restored_alternates(const Editing& editing, core::SongId song) {
  KADENZA_CO_TRY(const auto holds, co_await holds_of(editing, song));
  std::vector<Song> restored;
  for (const Song& hold : holds) {
    const auto release = core::release_of(hold);
    // Also one that is marked as missing: an offline replica may have its file.
    if (release && release->cause == core::Release::Cause::kRemoved && !core::is_expired(hold))
      restored.push_back(with_release(editing, hold, std::nullopt));
  }
  co_return restored;
}

Task<Result<void>> restore_hold_record(const Editing& editing, Song hold) {
  const auto here = co_await editing.songs.record(hold.id);
  if (here || core::release_of(hold) || hold.source) co_return Result<void>();
  KADENZA_CO_TRY(const auto rows, co_await rows_with_audio(editing, hold.audio));
  for (const Song& row : rows) {
    const auto other = co_await editing.songs.record(row.id);
    if (!other || (*other)->song.audio != hold.audio) continue;
    core::SongRecord record{core::as_stored(hold), (*other)->chunks, {}};
    (void)co_await editing.songs.adopt(std::move(record));
    break;
  }
  co_return Result<void>();
}

Task<Result<Song>> replace_with_kept_file(const Editing& editing, Song song, Song kept, core::Principal by,
                                          Displaced displaced, core::Deadline deadline) {
  RangeReader read = [&editing, &kept, deadline](core::ByteRange range) {
    return editing.replication.read(kept.id, kept.audio, range, deadline);
  };
  auto purpose = SongStore::Purpose::upload(by.user);
  purpose.file = kept.audio;
  auto copy = co_await receive_copy(editing, std::move(purpose), kept.size, std::move(read), deadline);
  if (!copy && copy.error().code == Errc::kNotFound) {
    co_return core::fail(
        Errc::kConflict,
        core::message("previous_audio_unavailable",
                      "the previous audio is no longer stored; replace the audio with the old file instead"));
  }
  if (!copy) co_return std::unexpected(copy.error());
  core::TagOverrides overrides{.restore = song.removed.has_value(),
                               .replace = song.id,
                               .by_admin = by.role == core::Role::kAdmin,
                               .receipt = by.receipt};
  if (kept.cover) {
    auto cover = co_await editing.replication.stored_cover(kept, deadline);
    if (cover) overrides.cover = std::move(*cover);
  }
  const std::shared_ptr<const Editing> borrowed(std::shared_ptr<void>(), &editing);
  FiledUpload upload(borrowed, std::move(*copy), core::owner_key(by));
  upload.expect({kept.audio, song.audio, displaced == Displaced::kAlternate});
  KADENZA_CO_TRY(auto outcome, co_await upload.finish(std::move(overrides), deadline));
  co_return std::move(outcome.song);
}

}  // namespace kadenza::services::library
