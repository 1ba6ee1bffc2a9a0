// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/matching.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/identity.hpp"

namespace kadenza::services::library {
namespace {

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

/// For a row with the upload's audio. The same audio on another album is another song, unless the uploader
/// asks for an update.
bool is_retagged(const Song& row, const Song& upload, bool update) {
  const auto& theirs = row.tags;
  const auto& ours = upload.tags;
  if (!update && both_differ(theirs.musicbrainz_release, ours.musicbrainz_release)) return false;
  if (same_names(theirs, ours) || same_names(core::as_stored(row).tags, ours)) return true;
  if (row.audio == upload.audio) return false;
  const bool title = same_name(theirs.title, ours.title), artist = same_name(theirs.artist, ours.artist);
  const bool place = !ours.album.empty() && same_name(theirs.album, ours.album) && ours.track != 0 &&
                     TrackPosition::of(theirs) == TrackPosition::of(ours);
  return update ? title || place : place && (title || artist);
}

Task<Result<std::optional<Song>>> find_by_audio(const Editing& editing, const Song& upload,
                                                const core::TagOverrides& overrides) {
  const auto by_file = RowQuery::of(RowQuery::By::kAudio, upload.audio);
  KADENZA_CO_TRY(auto rows, co_await editing.rows.find(by_file));
  for (auto& row : rows) {
    // An older tag reader may have read other names from this very file.
    const bool misread = row.parser_version < 2 && overrides.lead_to(row);
    if (!row.attachment && (misread || is_retagged(row, upload, false))) co_return std::move(row);
  }
  if (!upload.stream) co_return std::nullopt;
  const auto by_stream = RowQuery::of(RowQuery::By::kStream, *upload.stream);
  KADENZA_CO_TRY(rows, co_await editing.rows.find(by_stream));
  for (auto& row : rows) {
    if (same_names(row.tags, upload.tags) && is_retagged(row, upload, overrides.update))
      co_return std::move(row);
  }
  std::erase_if(rows, [&](const Song& row) { return !is_retagged(row, upload, overrides.update); });
  if (rows.size() != 1) co_return std::nullopt;
  co_return std::move(rows.front());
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

bool is_another_song(const Song& existing, const Song& upload) {
  if (core::have_same_audio(existing, upload)) return false;
  if (both_differ(existing.tags.musicbrainz_release, upload.tags.musicbrainz_release)) return true;
  const auto position = TrackPosition::of(upload.tags);
  if (position.differs_from(TrackPosition::of(existing.tags)) && core::are_distinct_tracks(existing, upload))
    return true;
  // The id's names were a mistake that has been corrected, and this is the song that really has them.
  return core::alias_of(existing.tags) != core::alias_of(upload.tags) && !similar_duration(existing, upload);
}

std::string position_qualifier(TrackPosition position) {
  if (position.track == 0) return fmt::format("disc {}", std::max<int>(position.disc, 1));
  if (position.disc <= 1) return fmt::format("track {}", position.track);
  return fmt::format("disc {}, track {}", position.disc, position.track);
}

Song with_next_qualifier(Song song) {
  auto& qualifier = song.tags.title_qualifier;
  qualifier = qualifier.empty() ? position_qualifier(TrackPosition::of(song.tags)) : qualifier + ", 2";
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
        std::ranges::find_if(rows, [&](const Song& row) { return !is_another_song(row, upload); });
    if (same != rows.end()) co_return Filing{std::move(upload), std::move(*same)};
    if (rows.empty()) co_return Filing{std::move(upload), std::nullopt};
    upload = with_next_qualifier(std::move(upload));
  }
}

}  // namespace kadenza::services::library
