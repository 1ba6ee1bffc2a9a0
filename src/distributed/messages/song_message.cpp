// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/messages/song_message.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/tag_fields.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::distributed::messages {
namespace {

using core::Errc;
using core::Result;

/// Longer than any song; bounds what a record of chunks may weigh.
constexpr std::uint64_t kSongBytesMax = std::uint64_t{4} << 30;

/// Keeps a full message of rows below the RPC size limit.
constexpr std::size_t kUnknownBytesMax = 2048;

constexpr std::uint64_t kStampMax = std::numeric_limits<std::int64_t>::max() / 2;

bool fits(const std::string& text) {
  return text.size() <= core::kTagTextBytesMax;
}

struct TagFits {
  bool operator()(const std::string& text) const { return fits(text); }
  bool operator()(const std::vector<std::string>& list) const {
    return list.size() <= core::kTagListMax && std::ranges::all_of(list, fits);
  }
  bool operator()(const auto& /*number*/) const { return true; }
};

bool tags_fit(const core::Tags& tags) {
  const auto field_fits = [&](const core::TagField& field) { return field.visit(tags, TagFits()); };
  return !tags.title.empty() && !tags.artist.empty() && std::ranges::all_of(core::tag_fields(), field_fits);
}

bool extensions_fit(const core::Song& song) {
  const auto stamp_fits = [](const core::Amendment& amendment) { return amendment.stamp <= kStampMax; };
  return fits(song.owner) && song.stamp <= kStampMax &&
         std::ranges::all_of(core::amendments_of(song), stamp_fits);
}

bool is_ascii(const std::string& text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
}

/// Only ASCII is normalised alike by every ICU version, and a newer node may hash fields unknown here.
bool has_wrong_id(const core::Song& song) {
  const auto& tags = song.tags;
  return !services::formats::is_extended(song) && is_ascii(tags.title) && is_ascii(tags.artist) &&
         is_ascii(tags.album) && song.id != core::song_id(tags.title, tags.artist, tags.album);
}

Result<void> check_limits(const core::Song& song, const v1::Song& message) {
  if (!tags_fit(song.tags) || !tags_fit(core::as_stored(song).tags) || !extensions_fit(song) ||
      !extensions_fit(core::as_stored(song)) || song.unknown_fields.size() > kUnknownBytesMax) {
    return core::fail(Errc::kInvalidArgument,
                      "a song's tags in a message are missing or exceed their limits");
  }
  if (message.duration_ms() > std::numeric_limits<std::uint32_t>::max()) {
    return core::fail(Errc::kInvalidArgument, "a song's audio properties in a message are out of range");
  }
  if (has_wrong_id(song)) {
    return core::fail(Errc::kInvalidArgument,
                      "a song's id in a message does not match its title, artist and album");
  }
  if (song.size == 0 || song.size > kSongBytesMax) {
    return core::fail(Errc::kInvalidArgument, "a song's size in a message is out of range");
  }
  if (message.first_stored_ms() > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max() / 2)) {
    return core::fail(Errc::kInvalidArgument, "a song's timestamp in a message is out of range");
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
  KADENZA_TRY_VOID(check_limits(*song, message));
  return std::move(*song);
}

void to_message(const core::SongRecord& record, v1::SongRecord& message) {
  services::formats::to_proto(record, message);
}

Result<core::SongRecord> record_from(const v1::SongRecord& message) {
  auto record = services::formats::from_proto(message);
  if (!record) return malformed_song();
  KADENZA_TRY_VOID(check_limits(record->song, message.song()));
  if (record->song.overlay) return core::fail(Errc::kInvalidArgument, "a record in a message has amendments");
  if (!services::formats::has_all_chunks(*record)) {
    return core::fail(Errc::kInvalidArgument, "a record's chunk hashes do not cover the song");
  }
  return std::move(*record);
}

}  // namespace kadenza::distributed::messages
