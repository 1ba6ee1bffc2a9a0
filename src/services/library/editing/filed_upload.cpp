// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/filed_upload.hpp"

#include <array>
#include <variant>

#include "core/attachments.hpp"
#include "core/base32.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/sha256.hpp"
#include "services/library/cue_tracks.hpp"
#include "services/library/editing/artist_picture.hpp"
#include "services/library/editing/conflicts.hpp"
#include "services/library/editing/editions.hpp"
#include "services/library/editing/matching.hpp"
#include "services/library/editing/received_file.hpp"
#include "services/library/file_references.hpp"
#include "services/library/holds/alternates.hpp"

namespace kadenza::services::library {
namespace {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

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

/// Why an upload has stored nothing on purpose.
enum class NotStored : std::uint8_t {
  kRemovedSong,
  kOtherAudio,
  kFolderFile,  ///< the scan that sent it takes the folder's hold; never for a client
};
using Whereabouts = std::variant<KeptRecording, NotStored>;

/// Carries out one upload. Each step leaves the song's current row in `row_`.
class UploadExecutor {
 public:
  /// `displaced`: where audio goes that the request replaces or upgrades.
  UploadExecutor(const Editing& editing, UploadRequest request, ReceivedFile& file, Displaced displaced,
                 core::Deadline deadline)
      : editing_(editing),
        request_(std::move(request)),
        file_(file),
        displaced_(displaced),
        deadline_(deadline) {}

  Task<Result<Whereabouts>> run(std::optional<Song> existing);
  core::UploadOutcome report(const Whereabouts& whereabouts);

 private:
  using Done = Task<Result<void>>;

  Done add(std::optional<Song> matched);
  Done meet();
  Done restore();
  Done replace(Displaced displaced);
  Done release_replaced(Song replaced, Displaced displaced);
  Done hold_overwritten_upload(Song replaced);
  Done reconcile();
  Done update(core::TagValues differences);
  Done supplement(core::TagValues values);
  Task<Result<Whereabouts>> keep();
  Done store_again(ReceivedFile& file);
  Done store_folder_file();
  Task<Result<Whereabouts>> store_as_alternate();
  /// The values that replace the song's cover and lyrics, if those have been freed.
  Task<Result<core::TagValues>> without_freed_attachments(Song song);
  Task<Result<core::Digest>> store_lyrics();
  Done amend(std::string_view field, std::string value);
  Done publish_row(Song row);

  const Editing& editing_;
  UploadRequest request_;
  Song& upload_ = request_.upload;
  const core::TagOverrides& overrides_ = request_.overrides;
  ReceivedFile& file_;
  const Displaced displaced_;
  const core::Deadline deadline_;
  Song row_;
  core::UploadOutcome outcome_;
  std::optional<core::TagPrint> applied_;  ///< if the file's tags still wait for an update
};

Task<Result<Whereabouts>> UploadExecutor::run(std::optional<Song> existing) {
  if (existing) row_ = *existing;
  auto filing = existing ? meet() : add(std::nullopt);
  KADENZA_CO_TRY_VOID(co_await std::move(filing));
  KADENZA_CO_TRY(const auto whereabouts, co_await keep());
  if (request_.sender == Sender::kClient && std::holds_alternative<KeptRecording>(whereabouts) &&
      is_scanned_track(row_)) {
    const std::string uploaded;
    KADENZA_CO_TRY_VOID(co_await amend(kScannedTrackField, uploaded));
  }
  if (overrides_.artist_picture) {
    auto by = request_.by();
    by.receipt = overrides_.receipt;
    KADENZA_CO_TRY(row_, co_await attach_artist_picture(editing_, row_, *overrides_.artist_picture, by,
                                                        overrides_.update || overrides_.follow, deadline_));
  }
  co_return whereabouts;
}

/// Clients say "already there" only with `same_audio`, and for a song that is not removed.
core::UploadOutcome UploadExecutor::report(const Whereabouts& whereabouts) {
  outcome_.warnings = file_.examined().warnings;
  if (const auto* reason = std::get_if<NotStored>(&whereabouts)) {
    outcome_.same_audio = *reason != NotStored::kOtherAudio && core::have_same_audio(row_, upload_);
    if (*reason == NotStored::kRemovedSong) outcome_.added = outcome_.updated = outcome_.searchable = false;
    if (!outcome_.same_audio && outcome_.updated)
      outcome_.warnings.push_back(core::message(
          "upload_audio_not_stored", "this file was not stored: the song keeps the audio of another file"));
  } else if (std::get<KeptRecording>(whereabouts).record() != row_.id) {
    outcome_.warnings.push_back(
        core::message("upload_kept_as_alternate",
                      "stored as an alternate of song {}, whose own file is unreadable or has other audio "
                      "data. To play this one: kadenza song alternate {} {} --choose",
                      row_.id.text(), row_.id.text(), upload_.audio.text()));
  }
  outcome_.source = {row_.id, upload_.audio, upload_.stream.value_or(core::Digest{}),
                     applied_.value_or(print_of(upload_)), row_.first_stored};
  outcome_.song = row_;
  return outcome_;
}

/// The replicas may know of a song with this id that this node's catalogue does not have yet.
UploadExecutor::Done UploadExecutor::add(std::optional<Song> matched) {
  if (upload_.lyrics) KADENZA_CO_TRY_VOID(co_await store_lyrics());
  std::optional<LoserIds> refiled;
  while (true) {
    KADENZA_CO_TRY(auto stored, co_await file_.store_as(upload_));
    row_ = std::move(stored.song);
    outcome_.added = stored.added;
    outcome_.searchable = stored.searchable || !stored.added;
    if (stored.added) break;
    if (matched || !is_another_song(row_, upload_, overrides_)) co_return co_await reconcile();
    // A replica that has stored the file under the lost id files it again too.
    if (stored.partly_stored && !refiled) refiled.emplace(upload_, core::as_stored(row_));
    upload_ = refiled ? refiled->next(std::move(upload_)) : with_next_qualifier(std::move(upload_));
  }
  if (matched && matched->overlay) {
    row_ = with_amendments_of(row_, *matched);
    KADENZA_CO_TRY_VOID(co_await publish_row(row_));
  }
  if (request_.sender != Sender::kCueImage) co_return Result<void>();
  co_return co_await amend(kScannedTrackField, row_.audio.text());
}

UploadExecutor::Done UploadExecutor::meet() {
  if (!overrides_.replace && (overrides_.restore || overrides_.update)) {
    KADENZA_CO_TRY(row_, co_await refreshed_row(editing_, row_, overrides_.receipt, deadline_));
    // It may have been removed on the other side of a partition.
    const std::string listed;
    if (overrides_.restore && !row_.removed && request_.may_change(row_))
      KADENZA_CO_TRY_VOID(co_await amend(core::kRemovedField, listed));
  }
  switch (plan_audio(request_, row_)) {
    case AudioStep::kReplace:
      outcome_.updated = row_.audio != upload_.audio;
      co_return co_await replace(displaced_);
    case AudioStep::kOffer: {
      std::optional matched(row_);
      co_return co_await add(std::move(matched));
    }
    case AudioStep::kRestore: {
      KADENZA_CO_TRY_VOID(co_await restore());
      break;
    }
    case AudioStep::kComplete: {
      KADENZA_CO_TRY(const auto stored, co_await file_.store_as(core::as_stored(row_)));
      row_ = catalogue::merged_row(row_, stored.song);
      outcome_.added = stored.added;
      outcome_.searchable = stored.searchable || !stored.added;
      break;
    }
    case AudioStep::kUpgrade:
    case AudioStep::kNone:
      break;
  }
  co_return co_await reconcile();
}

UploadExecutor::Done UploadExecutor::restore() {
  KADENZA_CO_TRY_VOID(check_permission(row_, request_.by()));
  KADENZA_CO_TRY(auto values, co_await without_freed_attachments(row_));
  values.emplace(core::kRemovedField, "");
  auto restored = with_amendments(editing_, row_, values);
  KADENZA_CO_TRY(auto alternates, co_await restored_alternates(editing_, row_.id));
  bool whole = false;
  if (!core::is_expired(row_)) whole = co_await editing_.replication.confirm(restored, deadline_);
  if (!whole) {
    KADENZA_CO_TRY_VOID(co_await replace(displaced_));
    restored = with_amendments(editing_, row_, values);
  }
  row_ = std::move(restored);
  outcome_.updated = true;
  KADENZA_CO_TRY_VOID(co_await publish_row(row_));
  for (auto& alternate : alternates) KADENZA_CO_TRY_VOID(co_await publish_row(std::move(alternate)));
  co_return Result<void>();
}

/// The record keeps its names, so that the row stays in its shard and its amendments apply.
UploadExecutor::Done UploadExecutor::replace(Displaced displaced) {
  const auto existing = row_;
  const bool same_file = existing.audio == upload_.audio;
  auto song = core::as_stored(existing);
  // Also for the same file, which must win over a replacement that this node has missed.
  song.stamp = next_record_stamp(editing_, song.stamp);
  if (!same_file || existing.removed) {
    if (!song.cover) song.cover = upload_.cover;
    song.audio = upload_.audio;
    song.size = upload_.size;
    song.stream = upload_.stream;
    song.properties = upload_.properties;
    song.source.reset();
    ++song.generation;
  }
  KADENZA_CO_TRY(auto stored, co_await file_.store_as(std::move(song)));
  if (!stored.same_audio) co_return replaced_meanwhile();
  row_ = std::move(stored.song);
  if (same_file && !existing.removed) co_return Result<void>();
  upload_.cover = core::as_stored(row_).cover;  // so that the file's cover is not taken for a retag

  // Gains that were tagged for the old file do not fit the new one.
  auto tags = existing.tags;
  tags.replay_gain = upload_.tags.replay_gain;
  auto values = core::changed_tags(existing.tags, tags);
  if (!same_file) {
    const core::PreviousAudio previous{existing.audio, existing.size, existing.stamp};
    values.emplace(core::kPreviousAudioField, previous.text());
    if (request_.sender == Sender::kCueImage) values.emplace(kScannedTrackField, upload_.audio.text());
  }
  row_ = with_amendments(editing_, with_amendments_of(row_, existing), values);
  KADENZA_CO_TRY_VOID(co_await publish_row(row_));
  if (!same_file) KADENZA_CO_TRY_VOID(co_await release_replaced(existing, displaced));
  co_return Result<void>();
}

/// Each replica has kept the file as an alternate. Only a person's replacement, or the removal that came
/// before, moves it on to the trash.
UploadExecutor::Done UploadExecutor::release_replaced(Song replaced, Displaced displaced) {
  auto release = core::release_of(replaced);
  if (!release && displaced != Displaced::kTrash)
    co_return co_await hold_overwritten_upload(std::move(replaced));
  if (!release)
    release = core::Release{core::Release::Cause::kReplaced, editing_.clock.wall_now(), upload_.owner};
  KADENZA_CO_TRY(auto hold, co_await hold_of(editing_, replaced));
  if (catalogue::replaces(hold, replaced)) co_return Result<void>();
  const auto here = co_await editing_.songs.record(hold.id);
  if (!here && (replaced.missing || core::is_expired(replaced)))
    hold = core::with_missing(hold, true, editing_.clock.wall_now());
  hold = with_release(editing_, hold, release);
  co_return co_await publish_row(std::move(hold));
}

/// If this node's copy of an upload was the overwritten file, it has stored no alternate. The other replicas
/// may die before they store theirs, and the folder's backup of that file would then expire. The row alone
/// prevents that. There may be no other copy, so it is marked as missing until a node stores its record.
UploadExecutor::Done UploadExecutor::hold_overwritten_upload(Song replaced) {
  if (core::as_stored(replaced).source || !core::as_stored(row_).source || replaced.missing)
    co_return Result<void>();
  KADENZA_CO_TRY(auto hold, co_await hold_of(editing_, std::move(replaced)));
  KADENZA_CO_TRY(const auto known, co_await find_row(editing_, hold.id));
  if (known && !catalogue::replaces(hold, *known)) co_return Result<void>();
  hold = core::with_missing(hold, true, editing_.clock.wall_now());
  co_return co_await publish_row(std::move(hold));
}

/// Gives the song the file's better audio and its tags. An upgrade waits until here, because a restore or the
/// replicas' answer may reveal one.
UploadExecutor::Done UploadExecutor::reconcile() {
  if (plan_audio(request_, row_) == AudioStep::kUpgrade) {
    KADENZA_CO_TRY(row_, co_await refreshed_row(editing_, row_, overrides_.receipt, deadline_));
  }
  const bool upgraded = plan_audio(request_, row_) == AudioStep::kUpgrade;
  const bool is_second = is_second_persons(request_, row_, editing_.replication.node());
  const auto own_cover = upload_.cover;
  if (upgraded) KADENZA_CO_TRY_VOID(co_await replace(displaced_));
  auto tags = plan_tags(request_, row_, upgraded);
  if (is_second) {
    tags.apply = false;
    upload_.cover = own_cover;  // or its next scan would seem to have deleted the first person's
    const auto additions = plan_additions(request_, row_);
    for (const auto& added : additions) tags.differences.erase(added.first);
    KADENZA_CO_TRY_VOID(co_await supplement(additions));
  }
  const bool differs = !tags.differences.empty();
  Result<void> applied;
  if (tags.apply) applied = co_await update(tags.differences);
  if (!applied) {
    // The folder's old file is gone, so a song that did not follow the new one would stop playing.
    const auto code = applied.error().code;
    if (!overrides_.follow || (code != Errc::kInvalidArgument && code != Errc::kTooLarge)) co_return applied;
    core::log::warn("song {} keeps its old tags: {}", row_.id.text(), applied.error().detail);
  }
  if (!applied || (differs && !tags.apply && !overrides_.follow)) applied_ = tags.remembered;
  outcome_.updated = outcome_.updated || upgraded || (differs && tags.apply && applied);
  for (const auto& [field, value] : tags.differences) outcome_.differences.push_back(field);
  if (!row_.removed && is_better_audio(row_, upload_)) outcome_.differences.emplace_back("audio");
  co_return Result<void>();
}

UploadExecutor::Done UploadExecutor::supplement(core::TagValues values) {
  if (values.empty()) co_return Result<void>();
  auto row = with_amendments(editing_, row_, values);
  if (!check_storable(row)) co_return Result<void>();
  if (values.contains(std::string(core::kLyricsField))) KADENZA_CO_TRY_VOID(co_await store_lyrics());
  row_ = std::move(row);
  co_return co_await publish_row(row_);
}

UploadExecutor::Done UploadExecutor::update(core::TagValues differences) {
  KADENZA_CO_TRY_VOID(check_permission(row_, request_.by()));
  auto cover = differences.extract(std::string(core::kCoverField));
  auto lyrics = differences.extract(std::string(core::kLyricsField));
  // A new name must not merge the album with another release of that name.
  if (differences.contains("album") && !upload_.tags.album_qualifier.empty())
    differences.emplace("album_qualifier", upload_.tags.album_qualifier);
  KADENZA_CO_TRY(differences, co_await with_free_edition(editing_, row_, std::move(differences)));
  auto amending = overrides_.follow ? qualified_retag(editing_, row_, differences)
                                    : tag_amendments(editing_, row_, differences, true);
  KADENZA_CO_TRY(auto values, co_await std::move(amending));
  const auto print = print_of(upload_).bytes;
  values.emplace(core::kAsReadField, core::base32_encode(Bytes(print.begin(), print.end())));
  if (const auto& file = file_.examined(); cover && file.cover && upload_.cover == file.record.song.cover) {
    KADENZA_CO_TRY_VOID(
        co_await store_attachment(editing_, file.cover->bytes, overrides_.receipt, deadline_));
    values.insert(std::move(cover));
  }
  if (lyrics) {
    KADENZA_CO_TRY_VOID(co_await store_lyrics());
    values.insert(std::move(lyrics));
  }
  auto row = with_amendments(editing_, row_, values);
  KADENZA_CO_TRY_VOID(check_storable(row));
  row_ = std::move(row);
  co_return co_await publish_row(row_);
}

Task<Result<Whereabouts>> UploadExecutor::keep() {
  auto stored = StoredAudio::kUnread;
  bool folder_only = false;
  while (true) {
    Result<void> done;
    switch (plan_keeping(request_, row_, stored, folder_only)) {
      case Keeping::kReadFirst: {
        KADENZA_CO_TRY(folder_only, co_await depends_on_folder(editing_, row_));
        stored = co_await file_.inspect(row_);
        continue;
      }
      case Keeping::kSkipRemoved:
        co_return NotStored::kRemovedSong;
      case Keeping::kSkipOtherAudio:
        co_return NotStored::kOtherAudio;
      case Keeping::kLeaveToFolder:
        co_return NotStored::kFolderFile;
      case Keeping::kAsAlternate:
        co_return co_await store_as_alternate();
      case Keeping::kStoreFolderFile:
        done = co_await store_folder_file();
        if (!done) co_return co_await store_as_alternate();
        break;
      case Keeping::kStoreAgain:
        done = co_await store_again(file_);
        break;
      case Keeping::kReplaceLost:
        outcome_.added = true;
        done = co_await replace(Displaced::kAlternate);
        break;
      case Keeping::kBySong:
        break;
    }
    KADENZA_CO_TRY_VOID(done);
    KADENZA_CO_TRY(const auto kept, co_await file_.kept_by(row_));
    co_return kept;
  }
}

/// The stamp is only the next number, so that the record loses to any concurrent replacement, and is then
/// kept as an alternate.
UploadExecutor::Done UploadExecutor::store_again(ReceivedFile& file) {
  auto record = core::as_stored(row_);
  ++record.stamp;
  record.source.reset();
  KADENZA_CO_TRY(auto stored, co_await file.store_as(std::move(record)));
  if (!stored.same_audio) co_return replaced_meanwhile();
  row_ = std::move(stored.song);
  co_return Result<void>();
}

UploadExecutor::Done UploadExecutor::store_folder_file() {
  RangeReader read = [this](core::ByteRange range) {
    return editing_.replication.read(row_.id, row_.audio, range, deadline_);
  };
  auto purpose = SongStore::Purpose::upload(upload_.owner);
  purpose.file = row_.audio;
  KADENZA_CO_TRY(const auto copy,
                 co_await receive_copy(editing_, std::move(purpose), row_.size, std::move(read), deadline_));
  const core::TagOverrides names{.title = row_.tags.title, .artist = row_.tags.artist};
  KADENZA_CO_TRY(auto examined, co_await copy->examine(names, deadline_));
  if (examined.record.song.audio != row_.audio) co_return replaced_meanwhile();
  examined.receipt = overrides_.receipt;
  ReceivedFile original(editing_, copy, std::move(examined), deadline_);
  co_return co_await store_again(original);
}

Task<Result<Whereabouts>> UploadExecutor::store_as_alternate() {
  auto upload = upload_;
  upload.id = row_.id;
  upload.first_stored = row_.first_stored;
  KADENZA_CO_TRY(const auto earlier, co_await hold_of(editing_, upload));
  upload.stamp = next_record_stamp(editing_, earlier.stamp);  // so that no earlier release applies
  const auto hold = core::song_hold({.song = std::move(upload)}).song;
  KADENZA_CO_TRY_VOID(co_await file_.store_as(hold));
  KADENZA_CO_TRY(const auto kept, co_await file_.kept_by(hold));
  co_return kept;
}

Task<Result<core::TagValues>> UploadExecutor::without_freed_attachments(Song song) {
  static constexpr std::array kFields{core::kCoverField, core::kLyricsField, core::kArtistPictureField};
  core::TagValues values;
  for (const auto field : kFields) {
    auto content = song.artist_picture;
    if (field != core::kArtistPictureField) content = field == core::kCoverField ? song.cover : song.lyrics;
    if (!content) continue;
    KADENZA_CO_TRY(const auto attachment, co_await find_row(editing_, core::attachment_id(*content)));
    if (!attachment || !core::is_expired(*attachment)) continue;
    std::optional<core::Digest> fallback;
    if (field == core::kCoverField) fallback = core::as_stored(song).cover;
    if (field == core::kLyricsField) fallback = upload_.lyrics;
    if (field == core::kLyricsField && fallback) KADENZA_CO_TRY_VOID(co_await store_lyrics());
    values.emplace(field, fallback ? fallback->text() : "");
  }
  co_return values;
}

UploadExecutor::Done UploadExecutor::publish_row(Song row) {
  std::vector rows{std::move(row)};
  KADENZA_CO_TRY(const bool replicated, co_await publish(editing_, std::move(rows)));
  if (!replicated) overrides_.receipt.note_unreplicated();
  co_return Result<void>();
}

UploadExecutor::Done UploadExecutor::amend(std::string_view field, std::string value) {
  row_ = with_amendments(editing_, row_, {{std::string(field), std::move(value)}});
  return publish_row(row_);
}

Task<Result<core::Digest>> UploadExecutor::store_lyrics() {
  const auto text = file_.examined().lyrics.value_or("");
  return store_attachment(editing_, Bytes(text.begin(), text.end()), overrides_.receipt, deadline_);
}

}  // namespace

Task<Result<Song>> FiledUpload::song_to_replace(const core::TagOverrides& overrides, core::Principal by,
                                                core::Deadline deadline) const {
  KADENZA_CO_TRY(auto target, co_await find_row(*editing_, *overrides.replace));
  if (target) {
    KADENZA_CO_TRY(target, co_await refreshed_row(*editing_, *target, deadline));
  }
  if (!target || target->attachment || (target->removed && !(expected_ && overrides.restore)))
    co_return core::fail(Errc::kNotFound, core::message("replace_target_not_found",
                                                        "there is no song with the id to replace"));
  KADENZA_CO_TRY_VOID(check_permission(*target, by));
  if (expected_ && target->audio != expected_->current) co_return replaced_meanwhile();
  co_return std::move(*target);
}

Task<Result<core::UploadOutcome>> FiledUpload::finish(core::TagOverrides overrides, core::Deadline deadline) {
  const auto sender = incoming_->is_reference() ? Sender::kFolder
                      : overrides.follow        ? Sender::kCueImage
                                                : Sender::kClient;
  UploadRequest request{{.owner = uploader_}, std::move(overrides), sender};
  auto& asked = request.overrides;
  std::optional<Song> existing;
  if (asked.replace) {
    const auto by = request.by();
    KADENZA_CO_TRY(existing, co_await song_to_replace(asked, by, deadline));
    asked.title = existing->tags.title;  // the new file needs no tags
    asked.artist = existing->tags.artist;
  }
  KADENZA_CO_TRY(auto examined, co_await incoming_->examine(asked, deadline));
  examined.receipt = asked.receipt;
  auto& song = request.upload;
  song = examined.record.song;
  if (expected_ && song.audio != expected_->file)
    co_return core::fail(Errc::kCorrupted, "the stored file does not match its hash");
  song.owner = uploader_;
  song.parser_version = core::kParserVersion;
  if (examined.lyrics && !examined.lyrics->empty()) song.lyrics = core::sha256(*examined.lyrics);
  if (!existing) {
    KADENZA_CO_TRY(auto filing, co_await match_upload(*editing_, song, asked));
    song = std::move(filing.song);
    existing = std::move(filing.existing);
  }
  // A song follows its file in a folder whatever that is retagged to.
  if (!existing || sender == Sender::kClient) KADENZA_CO_TRY_VOID(check_storable(song));

  const bool deliberate =
      (asked.replace || asked.update) && sender != Sender::kFolder && !(expected_ && expected_->keep_current);
  ReceivedFile file(*editing_, incoming_, std::move(examined), deadline);
  UploadExecutor executor(*editing_, std::move(request), file,
                          deliberate ? Displaced::kTrash : Displaced::kAlternate, deadline);
  KADENZA_CO_TRY(const auto whereabouts, co_await executor.run(std::move(existing)));
  co_return executor.report(whereabouts);
}

}  // namespace kadenza::services::library
