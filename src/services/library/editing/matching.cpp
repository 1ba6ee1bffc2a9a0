// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/matching.hpp"

#include <algorithm>
#include <iterator>

#include "core/attachments.hpp"
#include "core/identity.hpp"
#include "rules/ingest/recordings.hpp"

namespace kadenza::services::library {
namespace {

using core::PreviousFile;
using core::Result;
using core::Song;
using core::Tags;
using core::Task;
using core::TrackPosition;

constexpr std::size_t kReleaseQualifierLength = 8;

bool same_name(std::string_view a, std::string_view b) {
  return core::normalise(core::fold_apostrophes(a)) == core::normalise(core::fold_apostrophes(b));
}

bool same_names(const Tags& a, const Tags& b) {
  return same_name(a.title, b.title) && same_name(a.artist, b.artist) && same_name(a.album, b.album);
}

bool both_differ(const std::string& a, const std::string& b) {
  return !a.empty() && !b.empty() && a != b;
}

bool similar_duration(const Song& a, const Song& b) {
  return std::chrono::abs(a.properties.duration - b.properties.duration) <= core::kDurationTolerance;
}

/// Whether another file, which still exists, became this song.
bool is_claimed(const Song& row, const core::TagOverrides& overrides) {
  return std::ranges::any_of(overrides.previous, [&](const PreviousFile& file) {
    return file.relation == PreviousFile::Relation::kPresent && file.identity.song == row.id;
  });
}

/// Whether the upload is another file than the song's. A path that held other audio before shows that files
/// were renumbered, and then the song's own path has probably been taken over too.
bool is_second_file(const Song& row, const Song& upload, const core::TagOverrides& overrides) {
  const auto held_other_audio = [&upload](const PreviousFile& file) {
    return file.relation == PreviousFile::Relation::kSamePath && file.identity.stream != core::Digest{} &&
           file.identity.stream != upload.stream;
  };
  const auto at_path =
      std::ranges::count(overrides.previous, PreviousFile::Relation::kSamePath, &PreviousFile::relation);
  return is_claimed(row, overrides) &&
         (at_path != 1 || std::ranges::none_of(overrides.previous, held_other_audio));
}

/// For a row with the upload's audio: whether the upload is another occurrence of it, as in a box set.
bool is_elsewhere(const Song& row, const Song& upload, const core::TagOverrides& overrides) {
  const auto ours = TrackPosition::of(upload.tags);
  const auto differs = [&](const Tags& tags) {
    const auto theirs = TrackPosition::of(tags);
    if (overrides.match == core::Matching::kExact)
      return theirs.differs_from(ours) || tags.album_qualifier != upload.tags.album_qualifier;
    const bool disc = ours.disc != 0 && theirs.disc != 0 && ours.disc != theirs.disc;
    const bool track = ours.track != 0 && theirs.track != 0 && ours.track != theirs.track;
    if (upload.tags.album.empty()) return false;
    return is_second_file(row, upload, overrides) ? disc || track : disc && !overrides.update;
  };
  return differs(row.tags) && differs(core::as_stored(row).tags);
}

/// For a row with the upload's audio: whether it has, or was stored with, the upload's names and place.
bool is_same_track(const Song& row, const Song& upload, const core::TagOverrides& overrides) {
  const Tags &theirs = row.tags, &ours = upload.tags;
  const bool other_release = both_differ(theirs.musicbrainz_release, ours.musicbrainz_release) ||
                             both_differ(theirs.album_version, ours.album_version);
  if (other_release && (!overrides.update || row.audio == upload.audio || is_claimed(row, overrides)))
    return false;
  return !is_elsewhere(row, upload, overrides) &&
         (same_names(theirs, ours) || same_names(core::as_stored(row).tags, ours));
}

/// For a row with the upload's audio and other names, if the uploader knows no earlier file. The same audio
/// on another album is another song, unless an update finds nothing but the names changed.
bool looks_retagged(const Song& row, const Song& upload, const core::TagOverrides& overrides) {
  const Tags &theirs = row.tags, &ours = upload.tags;
  const bool update = overrides.update && !is_claimed(row, overrides);
  if (row.audio == upload.audio || is_elsewhere(row, upload, overrides)) return false;
  if (!update && both_differ(theirs.musicbrainz_release, ours.musicbrainz_release)) return false;
  const bool title = same_name(theirs.title, ours.title), artist = same_name(theirs.artist, ours.artist);
  const bool position = TrackPosition::of(theirs) == TrackPosition::of(ours);
  const bool place = !ours.album.empty() && ours.track != 0 && position;
  if (same_name(theirs.album, ours.album)) return update ? title || place : place && (title || artist);
  if (!update) return false;
  if (theirs.album.empty()) return title;
  const bool other_year = theirs.year != 0 && ours.year != 0 && theirs.year != ours.year;
  return !other_year &&
         (title ? !TrackPosition::of(theirs).differs_from(TrackPosition::of(ours)) : place && artist);
}

/// The row of the song that `file` became, if the upload has that file's audio.
Task<Result<std::optional<Song>>> row_of(const Editing& editing, const PreviousFile& file,
                                         const Song& upload) {
  const core::FileIdentity& known = file.identity;
  const bool same_stream = upload.stream == known.stream;
  if (!same_stream && known.stream != core::Digest{}) co_return std::nullopt;
  KADENZA_CO_TRY(auto row, co_await find_row(editing, known.song));
  if (!row || row->attachment) co_return std::nullopt;
  // The song may have got better audio since.
  if (!core::have_same_audio(*row, upload) && !(same_stream && row->first_stored == known.first_stored))
    co_return std::nullopt;
  co_return row;
}

/// Whether `file` was only a copy of the song's own file, and is now tagged for another album.
bool has_left_song(const Song& row, const PreviousFile& file, const Song& upload,
                   const core::TagOverrides& overrides) {
  return file.identity.file != row.audio && core::have_same_audio(row, upload) &&
         is_claimed(row, overrides) && !same_name(row.tags.album, upload.tags.album) &&
         !file.identity.tags.bytes.empty() && !file.identity.tags.has("album", upload.tags.album);
}

/// Of several vanished files with this audio, the one whose tags are most alike has moved.
Task<Result<std::optional<Song>>> find_moved(const Editing& editing, const Song& upload,
                                             const core::TagOverrides& overrides) {
  std::optional<Song> best;
  std::size_t most = 0;
  for (const PreviousFile& file : overrides.previous) {
    if (file.relation != PreviousFile::Relation::kVanished) continue;
    KADENZA_CO_TRY(auto row, co_await row_of(editing, file, upload));
    if (!row || row->removed || is_claimed(*row, overrides)) continue;
    // People delete what they have uploaded. Without an update, a doubtful file is better added.
    const bool doubtful = !same_name(row->tags.album, upload.tags.album) &&
                          TrackPosition::of(row->tags).differs_from(TrackPosition::of(upload.tags));
    if (doubtful && !overrides.update && !overrides.follow) continue;
    const std::size_t shared = core::TagPrint::of(upload.tags).shared_with(file.identity.tags);
    if (best && shared <= most) continue;
    best = std::move(row);
    most = shared;
  }
  co_return best;
}

Task<Result<std::optional<Song>>> find_by_audio(const Editing& editing, const Song& upload,
                                                const core::TagOverrides& overrides) {
  for (const PreviousFile& file : overrides.previous) {
    if (file.relation != PreviousFile::Relation::kSamePath) continue;
    KADENZA_CO_TRY(auto row, co_await row_of(editing, file, upload));
    if (row && !has_left_song(*row, file, upload, overrides)) co_return row;
  }
  const auto by_file = RowQuery::of(RowQuery::By::kAudio, upload.audio);
  KADENZA_CO_TRY(auto rows, co_await editing.rows.find(by_file));
  std::erase_if(rows, [](const Song& row) { return row.attachment; });
  if (upload.stream) {
    const auto by_stream = RowQuery::of(RowQuery::By::kStream, *upload.stream);
    KADENZA_CO_TRY(auto others, co_await editing.rows.find(by_stream));
    std::ranges::copy_if(others, std::back_inserter(rows),
                         [&](const Song& row) { return row.audio != upload.audio; });
  }
  std::ranges::stable_partition(rows, [&](const Song& row) {
    return row.tags.album_qualifier == upload.tags.album_qualifier && same_names(row.tags, upload.tags) &&
           TrackPosition::of(row.tags) == TrackPosition::of(upload.tags);
  });
  for (auto& row : rows) {
    // The first tag reader may have read other names from this very file.
    const bool misread = row.audio == upload.audio && row.parser_version < 2 && overrides.lead_to(row);
    if (misread || is_same_track(row, upload, overrides)) co_return std::move(row);
  }
  KADENZA_CO_TRY(auto moved, co_await find_moved(editing, upload, overrides));
  if (moved) co_return moved;
  std::erase_if(rows, [&](const Song& row) { return !looks_retagged(row, upload, overrides); });
  if (rows.size() != 1) co_return std::nullopt;
  co_return std::move(rows.front());
}

bool was_replaced(const Song& existing, const Song& upload) {
  const auto previous = core::PreviousAudio::of(existing);
  return previous && previous->audio == upload.audio;
}

/// For a song with the upload's names and other audio: whether nothing would be lost by taking it for the
/// upload.
bool stands_for(const Song& existing, const Song& upload, const core::TagOverrides& overrides) {
  // Without both streams a retag cannot be told from other audio.
  if (!existing.stream || !upload.stream) return true;
  // In these cases a library folder's file becomes the song's audio.
  const auto was_here = [&existing](const PreviousFile& file) {
    return file.relation == PreviousFile::Relation::kSamePath && file.identity.file == existing.audio;
  };
  if (existing.missing || (overrides.follow && std::ranges::any_of(overrides.previous, was_here)))
    return true;
  return rules::ingest::compare_audio(rules::ingest::AudioTraits::of(existing),
                                      rules::ingest::AudioTraits::of(upload)) ==
         rules::ingest::Likeness::kOtherEncoding;
}

/// Years alone never tell two releases apart: the album must be of one other year and have this track number.
bool is_other_release(const std::vector<Song>& album, const Song& upload) {
  const auto& tags = upload.tags;
  if (!tags.musicbrainz_release.empty()) {
    const auto known = [](const Song& song) { return !song.tags.musicbrainz_release.empty(); };
    const auto same = [&](const Song& song) {
      return song.tags.musicbrainz_release == tags.musicbrainz_release;
    };
    if (std::ranges::any_of(album, known)) return std::ranges::none_of(album, same);
  }
  if (album.empty() || tags.year == 0 || tags.track == 0 || tags.compilation) return false;
  const auto year = album.front().tags.year;
  const auto of_that_year = [year](const Song& song) { return song.tags.year == year; };
  const auto clashes = [&](const Song& song) {
    if (song.removed || song.tags.track == 0 ||
        TrackPosition::of(song.tags).differs_from(TrackPosition::of(tags)))
      return false;
    return same_name(song.tags.title, tags.title) ? !similar_duration(song, upload) : album.size() > 1;
  };
  return year != 0 && year != tags.year && std::ranges::all_of(album, of_that_year) &&
         std::ranges::any_of(album, clashes);
}

Task<Result<std::vector<Song>>> album_rows(const Editing& editing, Tags tags, std::string qualifier) {
  tags.album_qualifier = std::move(qualifier);
  return editing.rows.find(
      RowQuery::of(RowQuery::By::kAlbum, core::album_id(tags.listed_artist(), tags.qualified_album())));
}

Task<Result<std::string>> album_qualifier(const Editing& editing, const Song& upload) {
  const auto& tags = upload.tags;
  if (tags.album.empty() || !tags.album_qualifier.empty() ||
      (tags.year == 0 && tags.musicbrainz_release.empty())) {
    co_return tags.album_qualifier;
  }
  const std::string none;
  KADENZA_CO_TRY(const auto plain, co_await album_rows(editing, tags, none));
  const bool other = is_other_release(plain, upload);
  const bool same_year =
      std::ranges::any_of(plain, [&](const Song& song) { return song.tags.year == tags.year; });
  const bool same_release = !other && std::ranges::any_of(plain, [&](const Song& song) {
    return !tags.musicbrainz_release.empty() && song.tags.musicbrainz_release == tags.musicbrainz_release;
  });
  if (plain.empty() || same_release) co_return none;
  if (tags.year != 0 && !same_year) {
    const auto year = std::to_string(tags.year);
    KADENZA_CO_TRY(const auto dated, co_await album_rows(editing, tags, year));
    if (dated.empty() ? other : !is_other_release(dated, upload)) co_return year;
  }
  if (!other) co_return none;
  // checked_tags() has made it valid UTF-8, which a cut keeps only in ASCII.
  auto release = tags.musicbrainz_release.substr(0, kReleaseQualifierLength);
  const bool ascii = std::ranges::all_of(release, [](unsigned char c) { return c < 0x80; });
  co_return ascii ? release : tags.musicbrainz_release;
}

}  // namespace

const core::FileIdentity* earlier_file(const Song& existing, const core::TagOverrides& overrides) {
  const auto found = std::ranges::find_if(overrides.previous, [&](const PreviousFile& file) {
    return file.relation != PreviousFile::Relation::kPresent && file.identity.song == existing.id &&
           file.identity.first_stored == existing.first_stored;
  });
  return found == overrides.previous.end() ? nullptr : &found->identity;
}

bool is_own_file(const Song& existing, const Song& upload, const core::TagOverrides& overrides) {
  return earlier_file(existing, overrides) != nullptr ||
         (existing.owner == upload.owner && !is_second_file(existing, upload, overrides));
}

bool is_better_audio(const Song& existing, const Song& upload) {
  const auto theirs = existing.properties.channels, ours = upload.properties.channels;
  if (theirs != ours && (theirs != 1 || ours != 2)) return false;
  return core::is_lossless(upload.properties) && !core::is_lossless(existing.properties) &&
         !core::have_same_audio(existing, upload) && similar_duration(existing, upload) &&
         !was_replaced(existing, upload);
}

bool is_another_song(const Song& existing, const Song& upload, const core::TagOverrides& overrides) {
  if (core::have_same_audio(existing, upload)) return is_elsewhere(existing, upload, overrides);
  if (overrides.match != core::Matching::kNames && !was_replaced(existing, upload)) {
    if (core::is_other_recording(existing.tags, existing.properties.duration, upload.tags,
                                 upload.properties.duration))
      return true;
    if (overrides.match != core::Matching::kCopy && !stands_for(existing, upload, overrides)) return true;
  }
  if (both_differ(existing.tags.musicbrainz_release, upload.tags.musicbrainz_release)) return true;
  const auto position = TrackPosition::of(upload.tags);
  if (position.differs_from(TrackPosition::of(existing.tags)) && core::are_distinct_tracks(existing, upload))
    return true;
  // The id's names were a mistake that has been corrected, and this is the song that really has them.
  return core::alias_of(existing.tags) != core::alias_of(upload.tags) && !similar_duration(existing, upload);
}

Song with_next_qualifier(Song song) {
  song.tags.title_qualifier = core::next_title_qualifier(song.tags);
  song.id = song.tags.song_id();
  return song;
}

Task<Result<Filing>> match_upload(const Editing& editing, Song upload, core::TagOverrides overrides) {
  KADENZA_CO_TRY(auto existing, co_await find_by_audio(editing, upload, overrides));
  if (existing) co_return Filing{std::move(upload), std::move(existing)};
  KADENZA_CO_TRY(upload.tags.album_qualifier, co_await album_qualifier(editing, upload));
  upload.id = upload.tags.song_id();
  while (true) {
    const auto by_alias = RowQuery::of(RowQuery::By::kAlias, core::alias_of(upload.tags));
    KADENZA_CO_TRY(auto rows, co_await editing.rows.find(by_alias));
    KADENZA_CO_TRY(existing, co_await find_row(editing, upload.id));
    if (existing) rows.push_back(std::move(*existing));
    std::ranges::stable_partition(rows, [](const Song& row) { return !row.removed; });
    const auto same =
        std::ranges::find_if(rows, [&](const Song& row) { return !is_another_song(row, upload, overrides); });
    if (same != rows.end()) co_return Filing{std::move(upload), std::move(*same)};
    if (rows.empty()) co_return Filing{std::move(upload), std::nullopt};
    upload = with_next_qualifier(std::move(upload));
  }
}

}  // namespace kadenza::services::library
