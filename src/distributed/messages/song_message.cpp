// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/messages/song_message.hpp"

#include <algorithm>
#include <utility>

#include "core/identity.hpp"
#include "core/text.hpp"
#include "services/formats/song_limits.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::distributed::messages {
namespace {

using core::Errc;
using core::Result;

/// Only ASCII is normalised alike by every ICU version, and a newer node may hash fields unknown here.
bool has_wrong_id(const core::Song& song) {
  const auto& tags = song.tags;
  return !services::formats::is_extended(song) && core::is_ascii(tags.title) && core::is_ascii(tags.artist) &&
         core::is_ascii(tags.album) && song.id != core::song_id(tags.title, tags.artist, tags.album);
}

Result<void> check_received(const core::Song& song) {
  if (const auto fits = services::formats::check_limits(song); !fits)
    return core::fail(Errc::kInvalidArgument, fits.error().detail);
  if (has_wrong_id(song)) {
    return core::fail(Errc::kInvalidArgument,
                      "a song's id in a message does not match its title, artist and album");
  }
  return {};
}

std::unexpected<core::Error> malformed_song() {
  return core::fail(Errc::kInvalidArgument,
                    "a song in a message has a hash of the wrong length or a number out of range");
}

}  // namespace

void to_message(const core::Song& song, v1::Song& message) {
  services::formats::to_proto(song, message);
}

Result<core::Song> song_from(const v1::Song& message) {
  auto song = services::formats::from_proto(message);
  if (!song) return malformed_song();
  KADENZA_TRY_VOID(check_received(*song));
  return std::move(*song);
}

void to_message(const core::SongRecord& record, v1::SongRecord& message) {
  services::formats::to_proto(record, message);
}

Result<core::SongRecord> record_from(const v1::SongRecord& message) {
  auto record = services::formats::from_proto(message);
  if (!record) return malformed_song();
  KADENZA_TRY_VOID(check_received(record->song));
  if (record->song.overlay) return core::fail(Errc::kInvalidArgument, "a record in a message has amendments");
  if (!services::formats::has_all_chunks(*record)) {
    return core::fail(Errc::kInvalidArgument, "a record's chunk hashes do not cover the song");
  }
  return std::move(*record);
}

}  // namespace kadenza::distributed::messages
