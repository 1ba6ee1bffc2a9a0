// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/conflicts.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/attachments.hpp"
#include "core/log.hpp"
#include "rules/ingest/albums.hpp"
#include "rules/ingest/recordings.hpp"
#include "services/library/editing/matching.hpp"
#include "services/library/holds/alternates.hpp"

namespace kadenza::services::library {

using core::Result;
using core::Song;
using core::Task;

namespace {

constexpr auto kWinnerRefreshTimeout = std::chrono::seconds(2);
constexpr auto kTakeoverTimeout = std::chrono::hours(6);

bool is_other_encoding(const Song& a, const Song& b) {
  using rules::ingest::AudioTraits;
  return compare_audio(AudioTraits::of(a), AudioTraits::of(b)) == rules::ingest::Likeness::kOtherEncoding;
}

/// A replacement keeps `first_stored`. Without both streams a retag cannot be told from other audio.
bool are_separate_songs(const Song& a, const Song& b) {
  if (core::are_distinct_recordings(a, b)) return true;
  if (a.first_stored == b.first_stored || core::have_same_audio(a, b)) return false;
  return a.stream && b.stream &&
         (!is_other_encoding(a, b) ||
          core::is_other_recording(core::as_stored(a).tags, a.properties.duration, core::as_stored(b).tags,
                                   b.properties.duration));
}

/// Two recordings at one place of one album are of two editions, so the losers form an album of their own.
bool is_other_edition(const Song& loser, const Song& winner) {
  return loser.stream && winner.stream && loser.tags.track != 0 && loser.album_id() &&
         loser.album_id() == core::as_stored(winner).album_id() &&
         !core::are_distinct_tracks(loser, winner) && are_separate_songs(loser, winner);
}

/// Whether the song with the record's id is its recording, with audio that has replaced the record's.
Task<Result<bool>> has_replaced(const Editing& editing, const Song& record) {
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, record.id));
  if (!row || !catalogue::replaces(*row, record) || core::are_distinct_tracks(*row, record)) co_return false;
  // Both sides of a partition may have stored the file, and a replacement may have another length.
  const auto previous = core::PreviousAudio::of(*row);
  co_return !are_separate_songs(*row, record) || (previous && previous->audio == record.audio);
}

/// The loser's file is safe under its new id, so the hold under its old one is surplus. The stamps are low,
/// so that a person's release of that hold overrides this one.
Task<Result<void>> note_filed(const Editing& editing, Song loser, core::SongId filed) {
  KADENZA_CO_TRY(auto hold, co_await hold_of(editing, loser));
  if (catalogue::replaces(hold, loser)) co_return Result<void>();
  const core::Release release{core::Release::Cause::kRefiled};
  const std::array<core::Amendment, 2> amendments{
      {{std::string(core::kFiledAsField), {}, 1, filed.text()},
       {std::string(core::kReleasedField), {}, 1, core::release_value(hold, release)}}};
  hold = core::amended(hold, amendments);
  KADENZA_CO_TRY_VOID(co_await publish_one(editing, hold));
  co_return co_await forward_amendments(editing, hold.id);
}

/// Brings the song that a hold's file became up to date with the id that the file lost.
Task<Result<void>> forward_through(const Editing& editing, Song hold) {
  const auto* pointer = core::find_amendment(hold, core::kFiledAsField);
  const auto id = pointer != nullptr ? core::SongId::parse(pointer->value) : std::nullopt;
  if (!id) co_return Result<void>();
  const auto lost_id = core::Hold::of(hold)->song;
  KADENZA_CO_TRY(const auto filed, co_await find_row(editing, *id));
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, lost_id));
  if (!filed || !row) co_return Result<void>();
  std::vector<core::Amendment> own;
  const auto stored_at = core::Origin::of(hold).first_stored;
  for (const auto& amendment : core::amendments_of(*row)) {
    if (hold.first_stored != row->first_stored && amendment.origin.first_stored == stored_at)
      own.push_back(amendment);
  }
  auto song = core::amended(*filed, own);
  // A node that was cut off has replaced the file and taken the id back, so there is no second song after
  // all.
  const auto release = core::release_of(hold);
  if (release && release->cause == core::Release::Cause::kReplaced && song.audio == hold.audio &&
      !catalogue::replaces(song, hold) && core::find_amendment(song, core::kRemovedField) == nullptr)
    song = with_release(editing, song, release);
  if (song == *filed) co_return Result<void>();
  co_return co_await publish_one(editing, std::move(song));
}

/// Follows file_again() through the qualified titles: a loser that was filed before 0.6.0 has no hold that
/// points to it. If the loser is not there yet, whoever files it forwards.
Task<Result<void>> forward_by_title(const Editing& editing, Song row) {
  std::vector<core::Amendment> others;
  for (const auto& amendment : core::amendments_of(row)) {
    if (!core::applies_to(amendment, row)) others.push_back(amendment);
  }
  while (!others.empty()) {
    const auto first = others.front();
    auto loser = core::as_stored(row);
    loser.tags.disc = first.recording.disc;
    loser.tags.track = first.recording.track;
    std::optional<Song> filed;
    do {
      loser = with_next_qualifier(std::move(loser));
      KADENZA_CO_TRY(filed, co_await find_row(editing, loser.id));
    } while (filed && !core::applies_to(first, *filed));

    const auto same_record = [&first](const core::Amendment& amendment) {
      return amendment.recording == first.recording && amendment.origin == first.origin;
    };
    std::vector<core::Amendment> moved;
    std::ranges::copy_if(others, std::back_inserter(moved), same_record);
    std::erase_if(others, same_record);
    if (!filed) continue;
    auto song = core::amended(*filed, moved);
    if (song != *filed) KADENZA_CO_TRY_VOID(co_await publish_one(editing, std::move(song)));
  }
  co_return Result<void>();
}

/// The removal that would hide the song if it played the hold's file. Not one that was made for another
/// record of the same bytes, as in a library that has joined: a hold may lack the stamp that overrode it.
std::optional<core::Release> removal_naming(const Song& hold, const Song& song) {
  auto record = core::as_stored(song);
  record.audio = hold.audio;
  record.stamp = hold.stamp;
  const auto as_winner = core::amended(record, core::amendments_of(song));
  const auto removal = core::Removal::of(as_winner);
  if (!removal || !removal->file) return std::nullopt;
  const auto made_for = core::find_amendment(as_winner, core::kRemovedField)->origin.first_stored;
  return made_for == core::Origin::of(hold).first_stored ? core::release_of(as_winner) : std::nullopt;
}

}  // namespace

LoserIds::LoserIds(const Song& loser, const Song& winner)
    : lost_(loser.id), by_edition_(is_other_edition(loser, winner)) {}

Song LoserIds::next(Song song) {
  if (!by_edition_) return with_next_qualifier(std::move(song));
  do {
    song.tags.album_qualifier = rules::ingest::edition_qualifier(++edition_);
    song.id = song.tags.song_id();
  } while (song.id == lost_);
  return song;
}

Task<Result<bool>> needs_own_song(const Editing& editing, Song loser, Song winner) {
  if (loser.audio == winner.audio) co_return false;
  KADENZA_CO_TRY(const auto hold, co_await hold_of(editing, loser));
  if (core::release_of(hold)) co_return false;
  if (are_separate_songs(loser, winner)) co_return true;
  // Whoever removed the winner did not mean this file, and nobody would see it as an alternate.
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, loser.id));
  if (!row || !row->removed || row->first_stored == loser.first_stored) co_return false;
  KADENZA_CO_TRY(const bool replaced, co_await has_replaced(editing, loser));
  co_return !replaced;
}

Task<Result<void>> file_again(const Editing& editing, core::SongRecord loser, Song winner,
                              core::Deadline deadline) {
  const auto id = loser.song.id;
  // A replacement takes the id back from the record that won it, and this node may have missed one.
  KADENZA_CO_TRY(auto row, co_await find_row(editing, id));
  if (row) {
    const auto by = std::min<core::Deadline>(deadline, editing.clock.now() + kWinnerRefreshTimeout);
    std::vector rows{*row};
    (void)co_await editing.replication.refresh(std::move(rows), by);
    (void)co_await editing.replication.synchronize(std::move(*row), by + kWinnerRefreshTimeout);
  }
  ExaminedSong copy{.record = loser};
  if (loser.song.cover) {
    KADENZA_CO_TRY(copy.cover, co_await editing.songs.cover_of(id));
  }
  auto song = loser.song;
  LoserIds ids(song, winner);
  KADENZA_CO_TRY(bool filed, co_await has_replaced(editing, song));
  while (!filed) {
    song = ids.next(std::move(song));
    copy.record.song = song;
    RangeReader read = [&editing, id](core::ByteRange range) { return editing.songs.read(id, range); };
    KADENZA_CO_TRY(auto bytes, co_await receive_copy(editing, SongStore::Purpose::replica(song.audio),
                                                     song.size, std::move(read), deadline));
    KADENZA_CO_TRY(const auto outcome, co_await editing.replication.store(std::move(bytes), copy, deadline));
    KADENZA_CO_TRY(filed, co_await has_replaced(editing, song));
    filed = filed || !are_separate_songs(outcome.song, song);
    if (!filed) continue;
    bool kept = outcome.song.audio == song.audio;
    if (!kept) {
      auto alternate = core::song_hold(copy.record);
      kept = co_await editing.songs.adopt(std::move(alternate));
    }
    if (kept) KADENZA_CO_TRY_VOID(co_await note_filed(editing, loser.song, song.id));
  }
  co_return co_await forward_amendments(editing, id);
}

Task<Result<core::TagValues>> qualified_retag(const Editing& editing, Song song, core::TagValues values) {
  constexpr std::size_t kRetagEditionsMax = 1000;
  for (std::size_t edition = 2; edition < kRetagEditionsMax; ++edition) {
    auto amendments = co_await tag_amendments(editing, song, values, true);
    if (amendments || amendments.error().code != core::Errc::kConflict) co_return amendments;
    const auto tags = core::with_values(song.tags, values);
    if (tags.track != 0 && !tags.album.empty()) {
      values["album_qualifier"] = rules::ingest::edition_qualifier(edition);
    } else {
      values["title_qualifier"] = core::next_title_qualifier(tags);
    }
  }
  co_return core::fail(core::Errc::kInvalidArgument, "too many songs have these names");
}

Task<Result<void>> forward_amendments(const Editing& editing, core::SongId id) {
  KADENZA_CO_TRY(auto row, co_await find_row(editing, id));
  if (!row || !row->overlay) co_return Result<void>();
  if (core::Hold::of(*row)) co_return co_await forward_through(editing, std::move(*row));
  const auto is_of_other_record = [stored_at =
                                       row->overlay->origin.first_stored](const core::Amendment& one) {
    return one.origin.known() && one.origin.first_stored != stored_at;
  };
  if (std::ranges::any_of(core::amendments_of(*row), is_of_other_record)) {
    KADENZA_CO_TRY(auto holds, co_await holds_of(editing, id));
    for (auto& hold : holds) KADENZA_CO_TRY_VOID(co_await forward_through(editing, std::move(hold)));
  }
  co_return co_await forward_by_title(editing, std::move(*row));
}

Task<Result<bool>> settle_alternate(const Editing& editing, core::SongId id) {
  KADENZA_CO_TRY(auto hold, co_await find_row(editing, id));
  // Whatever a person has done with it stands.
  if (!hold || core::find_amendment(*hold, core::kReleasedField) != nullptr) co_return true;
  const auto song_id = core::Hold::of(*hold)->song;
  KADENZA_CO_TRY(const auto song, co_await find_row(editing, song_id));
  if (!song) co_return false;
  if (song->audio == hold->audio) co_return song->first_stored != hold->first_stored;
  if (const auto removal = removal_naming(*hold, *song)) {
    hold = with_release(editing, *hold, removal);
    KADENZA_CO_TRY_VOID(co_await publish_one(editing, *hold));
    co_return true;
  }
  // A replacement or revert has no source, unlike a folder's retag.
  const bool was_chosen = song->generation > 0 && !core::as_stored(*song).source;
  const core::Principal by{
      hold->owner, editing.replication.is_admin(hold->owner) ? core::Role::kAdmin : core::Role::kUploader};
  if (song->removed || was_chosen || song->first_stored == hold->first_stored ||
      !is_better_audio(*song, *hold) || !is_other_encoding(*song, *hold) || !check_permission(*song, by))
    co_return true;
  const auto deadline = editing.clock.now() + kTakeoverTimeout;
  KADENZA_CO_TRY_VOID(co_await refreshed_row(editing, *song, deadline));  // before the file is copied
  KADENZA_CO_TRY_VOID(
      co_await replace_with_kept_file(editing, *song, *hold, by, Displaced::kAlternate, deadline));
  co_return true;
}

Task<Result<void>> settle_alternates(const Editing& editing) {
  constexpr std::uint32_t kAlternatesPerPage = 500;
  KADENZA_CO_TRY_VOID(co_await editing.songs.hold_superseded());
  for (RowQuery query{.by = RowQuery::By::kAlternates, .limit = kAlternatesPerPage};;
       query.offset += query.limit) {
    KADENZA_CO_TRY(const auto holds, co_await editing.rows.find(query));
    for (const Song& hold : holds) {
      const auto here = co_await editing.songs.record(hold.id);
      if (!here) continue;
      const auto settled = co_await settle_alternate(editing, hold.id);
      if (!settled)
        core::log::debug("alternate {} is not settled yet: {}", hold.id.text(), settled.error().detail);
    }
    if (holds.size() < query.limit) co_return Result<void>();
  }
}

}  // namespace kadenza::services::library
