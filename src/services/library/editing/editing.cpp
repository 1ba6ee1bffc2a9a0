// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/editing.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/attachments.hpp"
#include "core/sha256.hpp"
#include "core/text.hpp"
#include "services/catalogue/former_ids.hpp"
#include "services/formats/song_proto.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

Task<Result<std::optional<Song>>> find_row(const Editing& editing, core::SongId id) {
  std::vector<core::SongId> ids{id};
  KADENZA_CO_TRY(auto rows, co_await editing.rows.rows(std::move(ids)));
  if (rows.empty()) co_return std::nullopt;
  co_return std::move(rows.front());
}

Task<Result<std::vector<Song>>> rows_with_audio(const Editing& editing, core::Digest audio) {
  constexpr std::uint32_t kRowsOfOneFileMax = 10'000;
  return editing.rows.find(RowQuery::of(RowQuery::By::kAudio, audio, kRowsOfOneFileMax));
}

Result<std::uint64_t> page_offset(const core::PageRequest& page) {
  if (page.cursor.empty()) return page.offset;
  if (const auto offset = core::parse_integer<std::uint64_t>(page.cursor)) return *offset;
  return core::fail(Errc::kInvalidArgument,
                    "the cursor does not belong to this library; start again without one");
}

Result<void> check_permission(const Song& song, const core::Principal& by) {
  if (by.role == core::Role::kAdmin) return {};
  if (by.role == core::Role::kUploader && !song.owner.empty() && song.owner == core::owner_key(by)) return {};
  return core::fail(
      Errc::kForbidden,
      core::message("edit_not_permitted", "only an admin or the user who uploaded it can change \"{}\"",
                    song.tags.title));
}

Result<void> check_row_size(const Song& row) {
  constexpr std::size_t kRowBytesMax = 40'000;
  if (formats::serialize(row).size() <= kRowBytesMax) return {};
  return core::fail(
      Errc::kTooLarge,
      core::message("tags_too_large", "the tags of a song may have at most {} bytes; shorten them",
                    kRowBytesMax));
}

Song with_amendments(const Editing& editing, const Song& song, const core::TagValues& values) {
  const auto now = editing.clock.wall_now();
  const auto origin = core::Origin::of(core::as_stored(song));
  std::vector<core::Amendment> amendments;
  for (const auto& [field, value] : values)
    amendments.emplace_back(core::next_amendment(song, field, value, now)).origin = origin;
  auto result = core::amended(song, amendments);
  if (catalogue::group_ids(result.tags) == catalogue::group_ids(song.tags)) return result;
  // The new ids too, because a concurrent edit may override them before other nodes have seen them.
  for (const auto& tags : {song.tags, result.tags}) {
    auto ids = catalogue::former_ids_amendment(result, tags, now);
    if (!ids) continue;
    ids->origin = origin;
    result = core::amended(result, std::span(&*ids, 1));
  }
  return result;
}

std::uint64_t next_record_stamp(const Editing& editing, std::uint64_t replaced) {
  return core::next_stamp(editing.clock.wall_now(), replaced);
}

Result<void> check_same_recording(const Song& row, const Song& current) {
  if (!core::are_distinct_recordings(row, current)) return {};
  return core::fail(
      core::Errc::kConflict,
      core::message(
          "song_id_reassigned",
          "this id has just gone to another recording with the same names; find the song and try again"));
}

Task<Result<Song>> refreshed_row(const Editing& editing, Song row, core::Deadline deadline) {
  return refreshed_row(editing, std::move(row), core::Receipt(), deadline);
}

Task<Result<Song>> refreshed_row(const Editing& editing, Song row, core::Receipt receipt,
                                 core::Deadline deadline) {
  std::vector rows{row};
  const auto refreshed = co_await editing.replication.refresh(std::move(rows), deadline);
  if (!refreshed && !receipt.accepts_unreplicated()) co_return std::unexpected(refreshed.error());
  KADENZA_CO_TRY(const auto current, co_await find_row(editing, row.id));
  if (current) KADENZA_CO_TRY_VOID(check_same_recording(row, *current));
  co_return current.value_or(row);
}

Task<Result<bool>> publish(const Editing& editing, std::vector<Song> rows) {
  for (std::span rest(rows); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kMergedMax));
    std::vector<Song> batch(some.begin(), some.end());
    KADENZA_CO_TRY_VOID(co_await editing.rows.merge(std::move(batch)));
    rest = rest.subspan(some.size());
  }
  co_return co_await editing.replication.spread(std::move(rows));
}

Task<Result<void>> publish_one(const Editing& editing, Song row) {
  std::vector rows{std::move(row)};
  KADENZA_CO_TRY_VOID(co_await publish(editing, std::move(rows)));
  co_return Result<void>();
}

Task<Result<core::TagValues>> tag_amendments(const Editing& editing, Song song, core::TagValues values,
                                             bool retag) {
  for (const auto& [name, value] : values) {
    const auto* field = core::find_tag_field(name);
    core::Tags scratch;
    if (field == nullptr || !field->set(scratch, value)) {
      co_return core::fail(
          Errc::kInvalidArgument,
          core::message("invalid_tag_edit", "{} is not a tag, or its value is invalid", name));
    }
  }
  const auto tags = core::checked_tags(core::with_values(song.tags, values));
  if (!tags)
    co_return core::fail(Errc::kInvalidArgument,
                         core::message("song_tags_required", "a song needs a title and an artist"));

  if (const auto alias = core::alias_of(*tags);
      alias != core::alias_of(song.tags) && (!retag || tags->album != song.tags.album)) {
    const auto query = RowQuery::of(RowQuery::By::kAlias, alias);
    KADENZA_CO_TRY(const auto others, co_await editing.rows.find(query));
    for (const auto& other : others) {
      if (other.id == song.id || other.hidden() ||
          core::TrackPosition::of(other.tags).differs_from(core::TrackPosition::of(*tags)))
        continue;
      co_return core::fail(
          Errc::kConflict,
          core::message("song_name_conflict",
                        "song {} is already \"{}\" by {} on this album; remove it or choose another name",
                        other.id.text(), other.tags.title, other.tags.artist));
    }
  }
  // A value that is given but unchanged still overrides later re-reads and concurrent older edits.
  auto amendments = core::changed_tags(song.tags, *tags);
  for (const auto& [name, value] : values) amendments[name] = core::find_tag_field(name)->get(*tags);
  co_return amendments;
}

Task<Result<core::Digest>> store_attachment(const Editing& editing, Bytes content, core::Receipt receipt,
                                            core::Deadline deadline) {
  ExaminedSong examined;
  examined.receipt = std::move(receipt);
  auto& song = examined.record.song;
  song.audio = core::sha256(content);
  song.id = core::attachment_id(song.audio);
  song.size = content.size();
  song.attachment = true;
  KADENZA_CO_TRY(const auto known, co_await find_row(editing, song.id));
  song.stamp = next_record_stamp(editing, known ? known->stamp : 0);
  song.tags.title = "attachment";
  song.tags.artist = song.audio.text();  // spreads the rows over the shards
  for (std::span<const std::uint8_t> rest(content); !rest.empty();) {
    const auto chunk = rest.first(std::min<std::size_t>(rest.size(), core::kChunkBytes));
    examined.record.chunks.push_back(core::sha256(chunk));
    rest = rest.subspan(chunk.size());
  }
  auto purpose = SongStore::Purpose::replica();
  purpose.may_overflow = true;
  KADENZA_CO_TRY(std::shared_ptr<IncomingSong> incoming,
                 co_await editing.songs.receive(song.size, std::move(purpose), deadline));
  KADENZA_CO_TRY_VOID(co_await incoming->write(content, deadline));
  KADENZA_CO_TRY_VOID(co_await incoming->prepare(deadline));
  KADENZA_CO_TRY(const auto stored,
                 co_await editing.replication.store(std::move(incoming), std::move(examined), deadline));
  co_return stored.song.audio;
}

Task<Result<std::shared_ptr<IncomingSong>>> receive_copy(const Editing& editing, SongStore::Purpose purpose,
                                                         std::uint64_t size, RangeReader read,
                                                         core::Deadline deadline) {
  constexpr std::uint64_t kPiece = std::uint64_t{4} * core::kChunkBytes;
  const bool to_examine = purpose.uploader.has_value();
  KADENZA_CO_TRY(std::shared_ptr<IncomingSong> incoming,
                 co_await editing.songs.receive(size, std::move(purpose), deadline));
  for (std::uint64_t offset = 0; offset < size; offset += kPiece) {
    const core::ByteRange range{offset, std::min(kPiece, size - offset)};
    KADENZA_CO_TRY(const auto bytes, co_await read(range));
    KADENZA_CO_TRY_VOID(co_await incoming->write(bytes, deadline));
  }
  if (!to_examine) KADENZA_CO_TRY_VOID(co_await incoming->prepare(deadline));
  co_return incoming;
}

}  // namespace kadenza::services::library
