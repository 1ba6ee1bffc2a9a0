// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/filed_upload.hpp"

#include <algorithm>
#include <array>

#include "core/attachments.hpp"
#include "core/base32.hpp"
#include "core/holds.hpp"
#include "core/sha256.hpp"
#include "services/formats/song_limits.hpp"
#include "services/formats/song_proto.hpp"
#include "services/library/cue_tracks.hpp"
#include "services/library/editing/artist_picture.hpp"
#include "services/library/editing/matching.hpp"
#include "services/library/file_references.hpp"
#include "services/library/holds/alternates.hpp"

namespace kadenza::services::library {
namespace {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;
using core::UploadOutcome;

core::TagPrint print_of(const Song& song) {
  return core::TagPrint::of(song.tags, song.cover, song.lyrics);
}

/// The tags of the song's file when they were last applied.
core::TagPrint last_read(const Song& song) {
  if (const auto* amendment = core::find_amendment(song, core::kAsReadField)) {
    Bytes bytes(amendment->value.size() * 5 / 8);
    if (core::base32_decode(amendment->value, bytes)) return {std::string(bytes.begin(), bytes.end())};
  }
  return print_of(core::as_stored(song));
}

/// Whether `value` differs from the record's only because this release reads more from the same file, while
/// someone has corrected the field.
bool is_reread_correction(const Song& existing, const Song& upload, const core::TagPrint& before,
                          const std::string& field, const std::string& value) {
  const Song& record = core::as_stored(existing);
  const auto* correction = core::find_amendment(existing, field);
  if (record.parser_version >= core::kParserVersion || correction == nullptr || !correction->from_user())
    return false;
  if (before.has(field, "")) return record.audio == upload.audio && record.generation == 0;
  if (field != "genres") return false;
  const auto letters = [](std::string text) {
    std::erase_if(text, [](unsigned char c) { return c <= ' ' || c == ',' || c == '/' || c == ';'; });
    return text;
  };
  const auto stored = core::find_tag_field(field)->get(record.tags);
  return before.has(field, stored) && letters(stored) == letters(value);
}

/// What an update would change: the fields that have changed in the file since `before`. So corrections of
/// the others stay.
core::TagValues differences_of(const Song& existing, const Song& upload, const core::TagPrint& before) {
  auto differences = core::changed_tags(existing.tags, upload.tags);
  differences.erase("title_qualifier");
  differences.erase("album_qualifier");
  if (upload.cover && upload.cover != existing.cover)
    differences.emplace(core::kCoverField, upload.cover->text());
  if (upload.lyrics && upload.lyrics != existing.lyrics)
    differences.emplace(core::kLyricsField, upload.lyrics->text());
  const auto& stored = core::as_stored(existing).tags;
  std::erase_if(differences, [&](const auto& entry) {
    // What the record has beyond its own file, the uploader gave.
    const bool given = existing.audio == upload.audio && entry.second.empty() &&
                       !core::find_tag_field(entry.first)->get(stored).empty();
    return given || before.has(entry.first, entry.second) ||
           is_reread_correction(existing, upload, before, entry.first, entry.second);
  });
  return differences;
}

/// `record` with the amendments of the row that it replaces, also those that were made for a different file.
Song with_amendments_of(const Song& record, const Song& row) {
  std::vector<core::Amendment> carried;
  for (const auto& amendment : core::amendments_of(row)) {
    carried.push_back(amendment);
    if (!amendment.origin.known() || core::find_amendment(row, amendment.field) != &amendment ||
        core::applies_to(amendment, record))
      continue;
    carried.emplace_back(amendment).origin = core::Origin::of(core::as_stored(record));
  }
  return core::amended(record, carried);
}

std::unexpected<core::Error> replaced_meanwhile() {
  return core::fail(
      Errc::kConflict,
      core::message("audio_replace_conflict",
                    "the song's audio was replaced by someone else just now; check it and try again"));
}

/// A song that was scanned on a standalone node has no source.
Task<Result<bool>> depends_on_folder(const Editing& editing, Song row) {
  if (core::as_stored(row).source) co_return true;
  auto* references = editing.songs.references();
  if (references == nullptr || references->state(row.audio) == blobs::ReferenceState::kNone) co_return false;
  std::vector file{row.audio};
  KADENZA_CO_TRY(const auto stored, co_await references->stored(std::move(file)));
  co_return !stored.front();
}

}  // namespace

core::Principal FiledUpload::principal() const {
  return {uploader_, overrides_.by_admin ? core::Role::kAdmin : core::Role::kUploader};
}

FiledUpload::Outcome FiledUpload::finish(core::TagOverrides overrides, core::Deadline deadline) {
  overrides_ = std::move(overrides);
  deadline_ = deadline;
  const auto level = editing_->songs.check_extended();
  extended_ = level.has_value();
  if (overrides_.update || overrides_.replace) KADENZA_CO_TRY_VOID(level);

  std::optional<Song> target;
  if (overrides_.replace) {
    KADENZA_CO_TRY(target, co_await find_row(*editing_, *overrides_.replace));
    if (target) {
      KADENZA_CO_TRY(target, co_await refreshed_row(*editing_, *target, deadline));
    }
    if (!target || target->attachment || (target->removed && !(expected_ && overrides_.restore)))
      co_return core::fail(Errc::kNotFound, core::message("replace_target_not_found",
                                                          "there is no song with the id to replace"));
    KADENZA_CO_TRY_VOID(check_permission(*target, principal()));
    if (expected_ && target->audio != expected_->current) co_return replaced_meanwhile();
    overrides_.title = target->tags.title;  // the new file needs no tags
    overrides_.artist = target->tags.artist;
  }
  KADENZA_CO_TRY(examined_, co_await incoming_->examine(overrides_, deadline));
  auto& song = examined_.record.song;
  if (expected_ && song.audio != expected_->file)
    co_return core::fail(Errc::kCorrupted, "the stored file does not match its hash");
  song.owner = uploader_;
  song.parser_version = core::kParserVersion;
  if (examined_.lyrics && !examined_.lyrics->empty()) song.lyrics = core::sha256(*examined_.lyrics);
  KADENZA_CO_TRY_VOID(check_row_size(song));
  KADENZA_CO_TRY_VOID(formats::check_limits(song));
  if (formats::is_extended(formats::without_extensions(song))) KADENZA_CO_TRY_VOID(level);

  auto filing = !target           ? file()
                : target->removed ? restore(std::move(*target))
                                  : replace(std::move(*target));
  KADENZA_CO_TRY(auto outcome, co_await std::move(filing));
  KADENZA_CO_TRY(outcome.song, co_await mark_as_uploaded(outcome.song));
  KADENZA_CO_TRY(outcome.song, co_await mark_cue_track(outcome.song, outcome.added));
  outcome.warnings = std::move(examined_.warnings);
  if (overrides_.artist_picture) {
    auto by = principal();
    by.receipt = overrides_.receipt;
    KADENZA_CO_TRY(outcome.song,
                   co_await attach_artist_picture(*editing_, outcome.song, *overrides_.artist_picture, by,
                                                  overrides_.update || overrides_.follow, deadline));
  }
  outcome.source = {outcome.song.id, song.audio, song.stream.value_or(core::Digest{}),
                    applied_.value_or(print_of(song)), outcome.song.first_stored};
  co_return outcome;
}

/// A record with a source came from a library folder alone, so that folder's prune or retag releases its
/// file. An upload of that audio stores the record again without one.
Task<Result<Song>> FiledUpload::mark_as_uploaded(Song row) {
  const auto& upload = examined_.record.song;
  if (row.removed || incoming_->is_reference() || !editing_->songs.has_holds()) co_return row;
  const bool same_file = row.audio == upload.audio;
  if (!same_file && (!core::have_same_audio(row, upload) || is_cut_by_scan())) co_return row;
  KADENZA_CO_TRY(const bool depends, co_await depends_on_folder(*editing_, row));
  if (!depends) co_return row;
  if (same_file) co_return co_await store_without_source(std::move(row));
  co_return co_await keep_folder_audio(std::move(row));
}

Task<Result<Song>> FiledUpload::mark_cue_track(Song row, bool added) {
  const bool scanned = is_cut_by_scan() && added;
  const bool uploaded = !overrides_.follow && !incoming_->is_reference() && !row.removed &&
                        is_scanned_track(row) && core::have_same_audio(row, examined_.record.song);
  if (!scanned && !uploaded) co_return row;
  const core::TagValues values{{std::string(kScannedTrackField), scanned ? row.audio.text() : ""}};
  row = with_amendments(*editing_, row, values);
  KADENZA_CO_TRY_VOID(co_await publish_row(row));
  co_return row;
}

/// For a retagged copy. The uploader may have no right to replace the song's file, so that file is stored as
/// if it had been uploaded. If it cannot be read, the upload becomes an alternate.
Task<Result<Song>> FiledUpload::keep_folder_audio(Song row) {
  RangeReader read = [this, &row](core::ByteRange range) {
    return editing_->replication.read(row.id, row.audio, range, deadline_);
  };
  auto purpose = SongStore::Purpose::upload(uploader_);
  purpose.file = row.audio;
  const auto copy =
      co_await receive_copy(*editing_, std::move(purpose), row.size, std::move(read), deadline_);
  if (copy) {
    FiledUpload original(editing_, *copy, uploader_);
    original.deadline_ = deadline_;
    original.overrides_.receipt = overrides_.receipt;
    original.overrides_.title = row.tags.title;
    original.overrides_.artist = row.tags.artist;
    auto examined = co_await (*copy)->examine(original.overrides_, deadline_);
    if (examined && examined->record.song.audio == row.audio) {
      original.examined_ = std::move(*examined);
      co_return co_await original.store_without_source(std::move(row));
    }
  }
  KADENZA_CO_TRY_VOID(co_await store_as_alternate(row));
  co_return row;
}

Task<Result<void>> FiledUpload::store_as_alternate(Song row) {
  auto upload = examined_.record.song;
  upload.id = row.id;
  upload.first_stored = row.first_stored;
  KADENZA_CO_TRY(const auto earlier, co_await hold_of(*editing_, upload));
  upload.stamp = next_record_stamp(*editing_, earlier.stamp);  // so that no earlier release applies
  auto hold = core::song_hold({.song = std::move(upload)}).song;
  KADENZA_CO_TRY_VOID(co_await store_as(std::move(hold)));
  co_return Result<void>();
}

/// The stamp is only the next number, so that the record loses to any concurrent replacement, and is then
/// kept as an alternate.
Task<Result<Song>> FiledUpload::store_without_source(Song row) {
  auto record = core::as_stored(row);
  if (record.source) ++record.stamp;
  record.source.reset();
  KADENZA_CO_TRY(auto outcome, co_await store_as(std::move(record)));
  if (outcome.song.audio != row.audio) co_return replaced_meanwhile();
  co_return std::move(outcome.song);
}

FiledUpload::Outcome FiledUpload::file() {
  KADENZA_CO_TRY(auto filing, co_await match_upload(*editing_, examined_.record.song, overrides_));
  examined_.record.song = std::move(filing.song);
  if (!filing.existing) co_return co_await add();
  matched_ = filing.existing->id;
  co_return co_await meet(std::move(*filing.existing));
}

/// The replicas may know of a song with this id that this node's catalogue does not have yet.
FiledUpload::Outcome FiledUpload::add() {
  auto& song = examined_.record.song;
  if (song.lyrics && extended_) KADENZA_CO_TRY_VOID(co_await store_lyrics());
  while (true) {
    auto stored = extended_ ? song : formats::without_extensions(song);
    KADENZA_CO_TRY(auto outcome, co_await store_as(std::move(stored)));
    if (outcome.added) co_return outcome;
    if (outcome.song.id == matched_ || !is_another_song(outcome.song, song, overrides_))
      co_return co_await compare(std::move(outcome.song), false);
    song = with_next_qualifier(std::move(song));
  }
}

FiledUpload::Outcome FiledUpload::meet(Song existing) {
  const auto& song = examined_.record.song;
  if (extended_ && (overrides_.restore || overrides_.update)) {
    KADENZA_CO_TRY(existing, co_await refreshed_row(*editing_, existing, overrides_.receipt, deadline_));
  }
  if (existing.removed && overrides_.restore) co_return co_await restore(std::move(existing));
  if (existing.removed) {
    const bool same_audio = core::have_same_audio(existing, song);
    co_return UploadOutcome{.song = std::move(existing), .same_audio = same_audio, .searchable = false};
  }
  if (overrides_.restore && extended_ && check_permission(existing, principal())) {
    // It may have been removed on the other side of a partition.
    const core::TagValues values{{std::string(core::kRemovedField), ""}};
    existing = with_amendments(*editing_, existing, values);
    KADENZA_CO_TRY_VOID(co_await publish_row(existing));
  }
  // The same file completes and repairs the song's copies; another file takes the place of a lost one.
  if (existing.audio != song.audio && existing.id == song.id && !upgrades(existing)) {
    KADENZA_CO_TRY(auto outcome, co_await add());
    if (!outcome.added || outcome.song.id != existing.id || !existing.overlay) co_return outcome;
    outcome.song = with_amendments_of(outcome.song, existing);
    KADENZA_CO_TRY_VOID(co_await publish_row(outcome.song));
    co_return outcome;
  }
  if (existing.audio == song.audio) {
    KADENZA_CO_TRY(auto outcome, co_await store_as(core::as_stored(existing)));
    if (outcome.added) co_return outcome;
  }
  co_return co_await compare(std::move(existing), false);
}

FiledUpload::Outcome FiledUpload::restore(Song existing) {
  KADENZA_CO_TRY_VOID(check_permission(existing, principal()));
  KADENZA_CO_TRY(auto values, co_await without_freed_attachments(existing));
  values.emplace(core::kRemovedField, "");
  auto restored = with_amendments(*editing_, existing, values);
  KADENZA_CO_TRY(auto alternates, co_await restored_alternates(*editing_, existing.id));
  bool whole = false;
  if (!core::is_expired(existing)) whole = co_await editing_->replication.confirm(restored, deadline_);
  if (!whole) {
    KADENZA_CO_TRY(auto replaced, co_await replace(std::move(existing)));
    restored = with_amendments(*editing_, replaced.song, values);
  }
  KADENZA_CO_TRY_VOID(co_await publish_row(restored));
  for (auto& alternate : alternates) KADENZA_CO_TRY_VOID(co_await publish_row(std::move(alternate)));
  co_return co_await compare(std::move(restored), true);
}

Task<Result<core::TagValues>> FiledUpload::without_freed_attachments(Song song) {
  static constexpr std::array kFields{core::kCoverField, core::kLyricsField, core::kArtistPictureField};
  core::TagValues values;
  for (const auto field : kFields) {
    auto content = song.artist_picture;
    if (field != core::kArtistPictureField) content = field == core::kCoverField ? song.cover : song.lyrics;
    if (!content) continue;
    KADENZA_CO_TRY(const auto attachment, co_await find_row(*editing_, core::attachment_id(*content)));
    if (!attachment || !core::is_expired(*attachment)) continue;
    std::optional<core::Digest> fallback;
    if (field == core::kCoverField) fallback = core::as_stored(song).cover;
    if (field == core::kLyricsField) fallback = examined_.record.song.lyrics;
    if (field == core::kLyricsField && fallback) KADENZA_CO_TRY_VOID(co_await store_lyrics());
    values.emplace(field, fallback ? fallback->text() : "");
  }
  co_return values;
}

Task<Result<void>> FiledUpload::publish_row(Song row) {
  std::vector rows{std::move(row)};
  KADENZA_CO_TRY(const bool replicated, co_await publish(*editing_, std::move(rows)));
  if (!replicated) overrides_.receipt.note_unreplicated();
  co_return Result<void>();
}

bool FiledUpload::upgrades(const Song& existing) const {
  return (overrides_.update || overrides_.upgrade || overrides_.follow) && extended_ && !existing.removed &&
         is_better_audio(existing, examined_.record.song) &&
         check_permission(existing, principal()).has_value();
}

FiledUpload::Outcome FiledUpload::compare(Song existing, bool updated) {
  const auto& song = examined_.record.song;
  if (upgrades(existing)) {
    KADENZA_CO_TRY(existing, co_await refreshed_row(*editing_, existing, overrides_.receipt, deadline_));
  }
  const bool upgraded = upgrades(existing);
  if (upgraded) {
    KADENZA_CO_TRY(auto replaced, co_await replace(std::move(existing)));
    existing = std::move(replaced.song);
  }
  UploadOutcome outcome{.same_audio = core::have_same_audio(existing, song),
                        .searchable = !existing.removed,
                        .updated = updated || upgraded};
  const auto* earlier = earlier_file(existing, overrides_);
  const bool is_its_file = outcome.same_audio || (earlier != nullptr && earlier->stream == song.stream);
  if (is_its_file && extended_ && !existing.removed) {
    const auto remembered = earlier != nullptr ? earlier->tags : core::TagPrint();
    const auto before = remembered.bytes.empty() ? last_read(existing) : remembered;
    auto differences = differences_of(existing, song, before);
    for (const auto& [field, value] : differences) outcome.differences.push_back(field);
    const bool permitted = check_permission(existing, principal()).has_value();
    const bool follows = overrides_.follow && permitted && is_own_file(existing, song, overrides_);
    // Also a retag that only catches up with a correction, so that it is not taken for a later one.
    const bool caught_up = permitted && !amendments_of(existing).empty() && print_of(song) != before &&
                           existing.audio != song.audio;
    if (!overrides_.update && !follows && !upgraded) {
      if (!differences.empty() && !overrides_.follow) applied_ = remembered;
    } else if (!differences.empty() || caught_up) {
      outcome.updated = outcome.updated || !differences.empty();
      KADENZA_CO_TRY(existing, co_await update(std::move(existing), std::move(differences)));
    }
  }
  if (extended_ && is_better_audio(existing, song)) outcome.differences.emplace_back("audio");
  outcome.song = std::move(existing);
  co_return outcome;
}

Task<Result<Song>> FiledUpload::update(Song existing, core::TagValues differences) {
  KADENZA_CO_TRY_VOID(check_permission(existing, principal()));
  const auto& song = examined_.record.song;
  auto cover = differences.extract(std::string(core::kCoverField));
  auto lyrics = differences.extract(std::string(core::kLyricsField));
  // A new name must not merge the album with another release of that name.
  if (differences.contains("album") && !song.tags.album_qualifier.empty())
    differences.emplace("album_qualifier", song.tags.album_qualifier);
  KADENZA_CO_TRY(auto values, co_await tag_amendments(*editing_, existing, std::move(differences), true));
  const auto print = print_of(song).bytes;
  values.emplace(core::kAsReadField, core::base32_encode(Bytes(print.begin(), print.end())));
  if (cover && examined_.cover) {
    KADENZA_CO_TRY_VOID(
        co_await store_attachment(*editing_, examined_.cover->bytes, overrides_.receipt, deadline_));
    values.insert(std::move(cover));
  }
  if (lyrics) {
    KADENZA_CO_TRY_VOID(co_await store_lyrics());
    values.insert(std::move(lyrics));
  }
  auto row = with_amendments(*editing_, existing, values);
  KADENZA_CO_TRY_VOID(check_row_size(row));
  KADENZA_CO_TRY_VOID(co_await publish_row(row));
  co_return row;
}

Task<Result<core::Digest>> FiledUpload::store_lyrics() {
  const auto text = examined_.lyrics.value_or("");
  return store_attachment(*editing_, Bytes(text.begin(), text.end()), overrides_.receipt, deadline_);
}

/// The record keeps its names, so that the row stays in its shard and its amendments apply.
FiledUpload::Outcome FiledUpload::replace(Song existing) {
  const auto& file = examined_.record.song;
  auto song = core::as_stored(existing);
  // Also for the same file, which must win over a replacement that this node has missed.
  song.stamp = next_record_stamp(*editing_, song.stamp);
  if (song.audio == file.audio && !existing.removed) {
    KADENZA_CO_TRY(auto same, co_await store_as(std::move(song)));
    same.added = false;
    co_return same;
  }
  std::optional<core::Image> cover;
  if (song.cover && song.cover != file.cover) {
    auto kept = co_await editing_->replication.stored_cover(song, deadline_);
    if (kept) cover = std::move(*kept);
    if (!kept && kept.error().code != Errc::kNotFound) co_return std::unexpected(kept.error());
  }
  if (cover) {
    examined_.cover = std::move(cover);
    examined_.record.song.cover = song.cover;
  }
  song.cover = file.cover;
  song.audio = file.audio;
  song.size = file.size;
  song.stream = file.stream;
  song.properties = file.properties;
  song.source.reset();
  ++song.generation;
  KADENZA_CO_TRY(auto outcome, co_await store_as(song));
  if (!outcome.same_audio) co_return replaced_meanwhile();

  // Gains that were tagged for the old file do not fit the new one.
  auto tags = existing.tags;
  tags.replay_gain = file.tags.replay_gain;
  auto values = core::changed_tags(existing.tags, tags);
  if (existing.audio != song.audio) {
    const core::PreviousAudio previous{existing.audio, existing.size, existing.stamp};
    values.emplace(core::kPreviousAudioField, previous.text());
    if (is_cut_by_scan()) values.emplace(kScannedTrackField, song.audio.text());
  }
  auto row = with_amendments(*editing_, with_amendments_of(outcome.song, existing), values);
  KADENZA_CO_TRY_VOID(co_await publish_row(row));
  if (existing.audio != song.audio) KADENZA_CO_TRY_VOID(co_await release_replaced(std::move(existing)));
  co_return UploadOutcome{.song = std::move(row), .updated = true};
}

/// Each replica has kept the file as an alternate. Only a person's replacement, or the removal that came
/// before, moves it on to the trash.
Task<Result<void>> FiledUpload::release_replaced(Song replaced) {
  const bool deliberate = (overrides_.replace || overrides_.update) && !incoming_->is_reference() &&
                          !(expected_ && expected_->keep_current);
  auto release = core::release_of(replaced);
  if (!editing_->songs.has_holds() || (!release && !deliberate)) co_return Result<void>();
  if (!release)
    release = core::Release{core::Release::Cause::kReplaced, editing_->clock.wall_now(), uploader_};
  KADENZA_CO_TRY(auto hold, co_await hold_of(*editing_, replaced));
  if (catalogue::replaces(hold, replaced)) co_return Result<void>();
  const auto here = co_await editing_->songs.record(hold.id);
  if (!here && (replaced.missing || core::is_expired(replaced)))
    hold = core::with_missing(hold, true, editing_->clock.wall_now());
  hold = with_release(*editing_, hold, release);
  co_return co_await publish_row(std::move(hold));
}

FiledUpload::Outcome FiledUpload::store_as(Song song) {
  KADENZA_CO_TRY_VOID(formats::check_limits(song));
  ExaminedSong stored{.record = examined_.record, .cover = examined_.cover, .receipt = overrides_.receipt};
  if (song.cover != examined_.record.song.cover) {
    stored.cover.reset();
    if (song.cover) {
      auto cover = co_await editing_->replication.stored_cover(song, deadline_);
      if (!cover) co_return UploadOutcome{.song = std::move(song)};
      stored.cover = std::move(*cover);
    }
  }
  stored.record.song = std::move(song);
  auto bytes = incoming_;
  if (std::exchange(offered_, true) && !incoming_->is_reference()) {
    RangeReader read = [this](core::ByteRange range) { return incoming_->read(range); };
    KADENZA_CO_TRY(bytes, co_await receive_copy(*editing_, SongStore::Purpose::replica(),
                                                stored.record.song.size, std::move(read), deadline_));
  }
  KADENZA_CO_TRY(auto outcome,
                 co_await editing_->replication.store(std::move(bytes), std::move(stored), deadline_));
  KADENZA_CO_TRY(const auto row, co_await find_row(*editing_, outcome.song.id));
  if (row) outcome.song = core::amended(outcome.song, core::amendments_of(*row));
  co_return outcome;
}

}  // namespace kadenza::services::library
