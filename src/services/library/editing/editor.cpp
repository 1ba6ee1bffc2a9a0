// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/editor.hpp"

#include <charconv>
#include <set>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "services/library/editing/filed_upload.hpp"

namespace kadenza::services::library {
namespace {

using core::Correction;
using core::Errc;
using core::Result;
using core::Song;

constexpr std::uint32_t kAlbumSongsMax = 10'000;

/// An album's "artist" is its album artist, and the artist of those songs that are by the album artist.
core::TagValues values_for_album_song(core::TagValues values, const Song& song) {
  const auto artist = values.find("artist");
  if (artist == values.end()) return values;
  values.emplace("album_artist", artist->second);
  if (core::artist_id(song.tags.artist) != song.listed_artist_id()) values.erase(artist);
  return values;
}

bool parse_count(std::string_view text, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end();
}

}  // namespace

Editor::Songs Editor::targets(const Correction& correction) {
  const bool restoring = std::holds_alternative<Correction::Restore>(correction.change);
  std::vector<Song> songs;
  if (const auto* album = std::get_if<core::AlbumId>(&correction.target)) {
    const auto query = RowQuery::of(RowQuery::By::kAlbum, *album, kAlbumSongsMax);
    KADENZA_CO_TRY(songs, co_await editing_->rows.find(query));
  } else {
    KADENZA_CO_TRY(auto row, co_await find_row(*editing_, std::get<core::SongId>(correction.target)));
    if (row && !row->attachment) songs.push_back(std::move(*row));
  }
  // Of an album, the songs whose audio has been freed stay removed, unless there are no others.
  const auto restorable = [](const Song& song) { return song.removed && !core::is_expired(song); };
  if (restoring && std::ranges::any_of(songs, restorable)) {
    std::erase_if(songs, std::not_fn(restorable));
  } else if (!restoring) {
    std::erase_if(songs, [](const Song& song) { return song.hidden(); });
  }
  if (songs.empty())
    co_return core::fail(Errc::kNotFound,
                         core::message("song_or_album_unknown", "there is no song or album with this id"));
  for (const auto& song : songs) KADENZA_CO_TRY_VOID(check_permission(song, correction.by));
  co_return songs;
}

Editor::Songs Editor::correct(Correction correction, core::Deadline deadline) {
  KADENZA_CO_TRY(auto songs, co_await targets(correction));
  KADENZA_CO_TRY_VOID(editing_->songs.check_extended());
  auto& change = correction.change;
  if (auto* tags = std::get_if<Correction::SetTags>(&change)) {
    const bool of_album = std::holds_alternative<core::AlbumId>(correction.target);
    co_return co_await set_tags(std::move(songs), std::move(tags->values), of_album);
  }
  if (auto* cover = std::get_if<Correction::SetCover>(&change)) {
    if (!cover->image.empty())
      KADENZA_CO_TRY_VOID(co_await editing_->songs.check_cover(cover->image, deadline));
    co_return co_await set_blob(std::move(songs), core::kCoverField, std::move(cover->image), deadline);
  }
  if (const auto* lyrics = std::get_if<Correction::SetLyrics>(&change)) {
    Bytes text(lyrics->text.begin(), lyrics->text.end());
    co_return co_await set_blob(std::move(songs), core::kLyricsField, std::move(text), deadline);
  }
  if (std::holds_alternative<Correction::Remove>(change)) {
    std::string removed = "1";
    co_return co_await set_field(std::move(songs), core::kRemovedField, std::move(removed));
  }
  if (std::holds_alternative<Correction::Restore>(change))
    co_return co_await restore(std::move(songs), deadline);
  co_return co_await revert_audio(std::move(songs), std::move(correction.by), deadline);
}

Editor::Songs Editor::set_tags(std::vector<Song> songs, core::TagValues values, bool of_album) {
  std::set<core::SongId> aliases;
  for (auto& song : songs) {
    auto own = of_album ? values_for_album_song(values, song) : values;
    KADENZA_CO_TRY(const auto amendments, co_await tag_amendments(*editing_, song, std::move(own)));
    const auto before = core::alias_of(song.tags);
    song = with_amendments(*editing_, song, amendments);
    KADENZA_CO_TRY_VOID(check_row_size(song));
    const auto alias = core::alias_of(song.tags);
    if (!aliases.insert(alias).second && alias != before) {
      co_return core::fail(Errc::kConflict,
                           core::message("album_song_name_conflict",
                                         "two songs of the album would be \"{}\" by {}; rename one first",
                                         song.tags.title, song.tags.artist));
    }
  }
  KADENZA_CO_TRY_VOID(co_await publish(*editing_, songs));
  co_return songs;
}

Editor::Songs Editor::set_blob(std::vector<Song> songs, std::string_view field, Bytes content,
                               core::Deadline deadline) {
  std::string value;
  if (!content.empty()) {
    KADENZA_CO_TRY(const auto digest, co_await store_attachment(*editing_, std::move(content), deadline));
    value = digest.text();
  }
  co_return co_await set_field(std::move(songs), field, std::move(value));
}

Editor::Songs Editor::set_field(std::vector<Song> songs, std::string_view field, std::string value) {
  const core::TagValues values{{std::string(field), std::move(value)}};
  for (auto& song : songs) song = with_amendments(*editing_, song, values);
  KADENZA_CO_TRY_VOID(co_await publish(*editing_, songs));
  co_return songs;
}

Editor::Songs Editor::restore(std::vector<Song> songs, core::Deadline deadline) {
  const core::TagValues values{{std::string(core::kRemovedField), ""}};
  for (auto& song : songs) {
    if (!song.removed) continue;
    if (core::is_expired(song)) {
      co_return core::fail(
          Errc::kConflict,
          core::message(
              "removed_audio_expired",
              "the audio of \"{}\" was deleted {} days after its removal; upload the file with --restore",
              song.tags.title, core::kRetention.count()));
    }
    song = with_amendments(*editing_, song, values);
    const bool confirmed = co_await editing_->replication.confirm(song, deadline);
    if (!confirmed) {
      co_return core::fail(
          Errc::kUnavailable,
          core::message(
              "restore_replicas_unreachable",
              "no replica of \"{}\" can be reached; try again later, or upload the file with --restore",
              song.tags.title));
    }
    std::vector row{song};
    KADENZA_CO_TRY_VOID(co_await publish(*editing_, std::move(row)));
  }
  co_return songs;
}

Editor::Songs Editor::revert_audio(std::vector<Song> songs, core::Principal by, core::Deadline deadline) {
  for (auto& song : songs) {
    const auto* amendment = core::find_amendment(song, core::kPreviousAudioField);
    const std::string previous = amendment != nullptr ? amendment->value : "";
    const auto audio = core::Digest::parse(previous.substr(0, core::Digest::kTextLength));
    std::uint64_t size = 0;
    if (!audio || !parse_count(previous.substr(previous.find(' ') + 1), size)) {
      co_return core::fail(Errc::kConflict, core::message("audio_never_replaced",
                                                          "the audio of this song was never replaced"));
    }
    RangeReader read = [this, id = song.id, file = *audio, deadline](core::ByteRange range) {
      return editing_->replication.read(id, file, range, deadline);
    };
    auto copy = co_await receive_copy(*editing_, SongStore::Purpose::upload(by.user), size, std::move(read),
                                      deadline);
    if (!copy && copy.error().code == Errc::kNotFound) {
      co_return core::fail(
          Errc::kConflict,
          core::message(
              "previous_audio_unavailable",
              "the previous audio is no longer stored; replace the audio with the old file instead"));
    }
    if (!copy) co_return std::unexpected(copy.error());
    core::TagOverrides overrides{.replace = song.id, .by_admin = by.role == core::Role::kAdmin};
    FiledUpload upload(editing_, std::move(*copy), core::owner_key(by));
    upload.expect(*audio);
    KADENZA_CO_TRY(auto outcome, co_await upload.finish(std::move(overrides), deadline));
    song = std::move(outcome.song);
  }
  co_return songs;
}

core::Task<Result<core::Page<Song>>> Editor::removed(core::Principal by, core::PageRequest page,
                                                     core::Deadline /*deadline*/) {
  RowQuery query{.by = RowQuery::By::kRemoved, .limit = page.limit + 1, .offset = page.offset};
  if (by.role != core::Role::kAdmin) query.owner = core::owner_key(by);
  if (!page.cursor.empty() && !parse_count(page.cursor, query.offset)) {
    co_return core::fail(Errc::kInvalidArgument,
                         "the cursor does not belong to this library; start again without one");
  }
  core::Page<Song> found;
  KADENZA_CO_TRY(found.items, co_await editing_->rows.find(query));
  if (found.items.size() > page.limit) {
    found.items.pop_back();
    found.next = std::to_string(query.offset + page.limit);
  }
  co_return found;
}

}  // namespace kadenza::services::library
