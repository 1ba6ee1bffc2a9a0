// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/editor.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/attachments.hpp"
#include "core/date_added.hpp"
#include "core/identity.hpp"
#include "services/library/editing/editions.hpp"
#include "services/library/holds/alternates.hpp"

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
  if (core::artist_id(song.tags.artist) != core::artist_id(song.tags.listed_artist())) values.erase(artist);
  return values;
}

/// The file to go back to: the previous one, or that of a later replacement which lost to a concurrent one.
core::Task<Result<std::optional<core::PreviousAudio>>> audio_to_revert_to(const Editing& editing, Song song) {
  auto latest = core::PreviousAudio::of(song);
  KADENZA_CO_TRY(const auto files, co_await holds_of(editing, song.id));
  for (const auto& file : files) {
    if (file.audio == song.audio || file.first_stored != song.first_stored || file.missing ||
        core::is_expired(file))
      continue;
    if (!latest || file.stamp > latest->stamp)
      latest = core::PreviousAudio{file.audio, file.size, file.stamp};
  }
  co_return latest;
}

std::unexpected<core::Error> no_replica_to_restore(const Song& song) {
  return core::fail(
      Errc::kUnavailable,
      core::message("restore_replicas_unreachable",
                    "no replica of \"{}\" can be reached; try again later, or upload the file with --restore",
                    song.tags.title));
}

}  // namespace

Editor::Songs Editor::rows_of(const Correction& correction) {
  if (const auto* album = std::get_if<core::AlbumId>(&correction.target)) {
    const auto query = RowQuery::of(RowQuery::By::kAlbum, *album, kAlbumSongsMax);
    co_return co_await editing_->rows.find(query);
  }
  std::vector<Song> songs;
  KADENZA_CO_TRY(auto row, co_await find_row(*editing_, std::get<core::SongId>(correction.target)));
  if (row && !row->attachment) songs.push_back(std::move(*row));
  co_return songs;
}

/// This node's rows may be stale, so a song that they show as already changed is a target all the same.
Editor::Songs Editor::targets(const Correction& correction, core::Deadline deadline) {
  const bool restoring = std::holds_alternative<Correction::Restore>(correction.change);
  const bool needs_replicas = restoring || std::holds_alternative<Correction::RevertAudio>(correction.change);
  KADENZA_CO_TRY(auto songs, co_await rows_of(correction));
  bool cut_off = false;
  if (needs_replicas || songs.empty() || std::ranges::any_of(songs, &Song::hidden)) {
    const auto refreshed = co_await editing_->replication.refresh(songs, deadline);
    const bool needs_quorum = restoring ? !correction.by.receipt.accepts_unreplicated() : needs_replicas;
    if (!refreshed && (needs_quorum || songs.empty())) co_return std::unexpected(refreshed.error());
    cut_off = !refreshed;
    const auto before = std::move(songs);
    KADENZA_CO_TRY(songs, co_await rows_of(correction));
    for (const auto& row : before) {
      const auto current = std::ranges::find(songs, row.id, &Song::id);
      if (current != songs.end()) KADENZA_CO_TRY_VOID(check_same_recording(row, *current));
    }
  }
  const auto restorable = [](const Song& song) { return song.removed && !core::is_expired(song); };
  if (restoring && std::ranges::any_of(songs, restorable)) {
    // Of an album, the songs whose audio has been freed stay removed, unless there are no others.
    std::erase_if(songs, [&](const Song& song) {
      return core::is_expired(song) || (!song.removed && !check_permission(song, correction.by));
    });
  } else if (!restoring) {
    const bool again = cut_off && std::holds_alternative<Correction::Remove>(correction.change);
    std::erase_if(songs, [&](const Song& song) {
      return song.removed && !(again && restorable(song) && check_permission(song, correction.by));
    });
  }
  if (songs.empty())
    co_return core::fail(Errc::kNotFound,
                         core::message("song_or_album_unknown", "there is no song or album with this id"));
  for (const auto& song : songs) KADENZA_CO_TRY_VOID(check_permission(song, correction.by));
  co_return songs;
}

Editor::Songs Editor::correct(Correction correction, core::Deadline deadline) {
  KADENZA_CO_TRY(auto songs, co_await targets(correction, deadline));
  if (std::holds_alternative<Correction::RevertAudio>(correction.change))
    co_return co_await revert_audio(std::move(songs), std::move(correction.by), deadline);
  if (const auto* removal = std::get_if<Correction::Remove>(&correction.change))
    co_return co_await remove(std::move(songs), std::move(correction.by), removal->with_alternates);
  const auto receipt = correction.by.receipt;
  const bool restoring = std::holds_alternative<Correction::Restore>(correction.change);
  KADENZA_CO_TRY(songs, co_await amend(std::move(songs), std::move(correction), deadline));
  auto rows = songs;
  for (std::size_t i = 0; restoring && i < songs.size(); ++i) {
    KADENZA_CO_TRY(const auto alternates, co_await restored_alternates(*editing_, songs[i].id));
    rows.insert(rows.end(), alternates.begin(), alternates.end());
  }
  KADENZA_CO_TRY(const bool replicated, co_await publish(*editing_, std::move(rows)));
  if (!replicated) receipt.note_unreplicated();
  co_return songs;
}

/// A removal names its file. If this node has missed a replacement, the replies to the first round bring it.
Editor::Songs Editor::remove(std::vector<Song> songs, core::Principal by, bool with_alternates) {
  const core::Release release{core::Release::Cause::kRemoved, editing_->clock.wall_now(),
                              core::owner_key(by)};
  for (int round = 0; round < 2; ++round) {
    std::vector<Song> rows;
    for (auto& song : songs) {
      if (round > 0) {
        KADENZA_CO_TRY(auto current, co_await find_row(*editing_, song.id));
        if (!current || current->removed || current->first_stored != song.first_stored ||
            !catalogue::replaces(*current, song))
          continue;
        song = std::move(*current);
      }
      song = with_release(*editing_, song, release);
      rows.push_back(song);
      if (!with_alternates) continue;
      KADENZA_CO_TRY(const auto holds, co_await holds_of(*editing_, song.id));
      for (const auto& hold : holds) {
        if (core::is_active_hold(hold)) rows.push_back(with_release(*editing_, hold, release));
      }
    }
    if (rows.empty()) break;
    KADENZA_CO_TRY(const bool replicated, co_await publish(*editing_, std::move(rows)));
    if (!replicated) by.receipt.note_unreplicated();
  }
  co_return songs;
}

Editor::Songs Editor::amend(std::vector<Song> songs, Correction correction, core::Deadline deadline) {
  auto& change = correction.change;
  if (auto* tags = std::get_if<Correction::SetTags>(&change)) {
    const bool of_album = std::holds_alternative<core::AlbumId>(correction.target);
    co_return co_await set_tags(std::move(songs), std::move(tags->values), of_album);
  }
  if (auto* cover = std::get_if<Correction::SetCover>(&change)) {
    if (!cover->image.empty())
      KADENZA_CO_TRY_VOID(co_await editing_->songs.check_cover(cover->image, deadline));
    co_return co_await set_blob(std::move(songs), core::kCoverField, std::move(cover->image),
                                correction.by.receipt, deadline);
  }
  if (const auto* lyrics = std::get_if<Correction::SetLyrics>(&change)) {
    Bytes text(lyrics->text.begin(), lyrics->text.end());
    co_return co_await set_blob(std::move(songs), core::kLyricsField, std::move(text), correction.by.receipt,
                                deadline);
  }
  co_return co_await restore(std::move(songs), deadline);
}

Editor::Songs Editor::set_tags(std::vector<Song> songs, core::TagValues values, bool of_album) {
  if (!of_album && !values.contains("album_qualifier")) {
    const auto tried = co_await tag_amendments(*editing_, songs.front(), values);
    if (!tried && tried.error().code == Errc::kConflict) {
      KADENZA_CO_TRY(values, co_await with_free_edition(*editing_, songs.front(), values));
    }
  }
  if (of_album && !values.contains("album_qualifier")) {
    KADENZA_CO_TRY(auto qualified, co_await with_free_edition(*editing_, songs.front(),
                                                              values_for_album_song(values, songs.front())));
    values.insert(qualified.extract("album_qualifier"));
  }
  std::set<std::pair<core::SongId, core::TrackPosition>> aliases;
  for (auto& song : songs) {
    auto own = of_album ? values_for_album_song(values, song) : values;
    KADENZA_CO_TRY(const auto amendments, co_await tag_amendments(*editing_, song, std::move(own)));
    const auto before = core::alias_of(song.tags);
    song = with_amendments(*editing_, song, amendments);
    KADENZA_CO_TRY_VOID(check_row_size(song));
    const auto alias = core::alias_of(song.tags);
    if (!aliases.emplace(alias, core::TrackPosition::of(song.tags)).second && alias != before) {
      co_return core::fail(Errc::kConflict,
                           core::message("album_song_name_conflict",
                                         "two songs of the album would be \"{}\" by {}; rename one first",
                                         song.tags.title, song.tags.artist));
    }
  }
  co_return songs;
}

Editor::Songs Editor::set_blob(std::vector<Song> songs, std::string_view field, Bytes content,
                               core::Receipt receipt, core::Deadline deadline) {
  std::string value;
  if (!content.empty()) {
    KADENZA_CO_TRY(const auto digest,
                   co_await store_attachment(*editing_, std::move(content), std::move(receipt), deadline));
    value = digest.text();
  }
  co_return set_field(std::move(songs), field, std::move(value));
}

std::vector<Song> Editor::set_field(std::vector<Song> songs, std::string_view field,
                                    std::string value) const {
  const core::TagValues values{{std::string(field), std::move(value)}};
  for (auto& song : songs) song = with_amendments(*editing_, song, values);
  return songs;
}

Editor::Songs Editor::restore(std::vector<Song> songs, core::Deadline deadline) {
  for (const auto& song : songs) {
    if (core::is_expired(song)) {
      co_return core::fail(Errc::kConflict,
                           core::message("removed_audio_expired",
                                         "the audio of \"{}\" was deleted from the trash, which keeps it for "
                                         "up to {} days; upload the file with --restore",
                                         song.tags.title, core::kRetention.count()));
    }
    // A replica that confirms a restored row applies it, so all songs of an album are checked first.
    if (songs.size() == 1) continue;
    const bool there = co_await editing_->replication.confirm(song, deadline);
    if (!there) co_return no_replica_to_restore(song);
  }
  auto restored = set_field(std::move(songs), core::kRemovedField, "");
  for (const auto& song : restored) {
    const bool confirmed = co_await editing_->replication.confirm(song, deadline);
    if (!confirmed && restored.size() == 1) co_return no_replica_to_restore(song);
  }
  co_return restored;
}

Editor::Songs Editor::revert_audio(std::vector<Song> songs, core::Principal by, core::Deadline deadline) {
  for (auto& song : songs) {
    KADENZA_CO_TRY(const auto previous, co_await audio_to_revert_to(*editing_, song));
    if (!previous) {
      co_return core::fail(Errc::kConflict, core::message("audio_never_replaced",
                                                          "the audio of this song was never replaced"));
    }
    const Song file{.id = song.id, .size = previous->size, .audio = previous->audio};
    KADENZA_CO_TRY(song,
                   co_await replace_with_kept_file(*editing_, song, file, by, Displaced::kTrash, deadline));
  }
  co_return songs;
}

core::Task<Result<std::size_t>> Editor::set_dates_added(std::vector<core::DateAdded> dates,
                                                        core::Principal by, bool dry_run,
                                                        core::Deadline deadline) {
  std::map<core::SongId, std::vector<core::WallTime>> dates_of;
  std::vector<core::SongId> ids;  // in the caller's order, which tends to keep an album in one transaction
  for (const auto& one : dates) {
    auto& given = dates_of[one.song];
    if (given.empty()) ids.push_back(one.song);
    given.push_back(one.date);
  }
  std::size_t changed = 0;
  std::vector<Song> last;
  for (std::span rest(ids); !rest.empty();) {
    if (editing_->clock.now() >= deadline) {
      co_return core::fail(
          Errc::kDeadlineExceeded,
          core::message("dates_added_timeout",
                        "Not all dates added were set in time. Repeat the import to continue."));
    }
    const auto some = rest.first(std::min(rest.size(), kMergedMax));
    rest = rest.subspan(some.size());
    std::vector<core::SongId> batch(some.begin(), some.end());
    KADENZA_CO_TRY(auto rows, co_await editing_->rows.rows(std::move(batch)));
    std::vector<Song> dated;
    for (auto& row : rows) {
      if (row.hidden() || !check_permission(row, by)) continue;
      const auto before = core::date_added(row);
      for (const auto date : dates_of.at(row.id)) row = core::with_date_added(row, date);
      if (core::date_added(row) != before) dated.push_back(std::move(row));
    }
    changed += dated.size();
    if (dry_run || dated.empty()) continue;
    last.assign(1, dated.back());
    KADENZA_CO_TRY_VOID(co_await editing_->rows.merge(std::move(dated)));
  }
  if (last.empty()) co_return changed;
  // Other nodes follow this one's changes a page at a time; announcing each row would take minutes. One
  // announcement tells whether they can be reached.
  const bool replicated = co_await editing_->replication.spread(std::move(last));
  if (!replicated) by.receipt.note_unreplicated();
  co_return changed;
}

core::Task<Result<core::Page<Song>>> Editor::removed(core::Principal by, core::PageRequest page,
                                                     core::Deadline /*deadline*/) {
  RowQuery query{.by = RowQuery::By::kRemoved, .limit = page.limit + 1};
  if (by.role != core::Role::kAdmin) query.owner = core::owner_key(by);
  KADENZA_CO_TRY(query.offset, page_offset(page));
  core::Page<Song> found;
  KADENZA_CO_TRY(found.items, co_await editing_->rows.find(query));
  if (found.items.size() > page.limit) {
    found.items.pop_back();
    found.next = std::to_string(query.offset + page.limit);
  }
  co_return found;
}

}  // namespace kadenza::services::library
