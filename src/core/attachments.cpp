// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/attachments.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "core/amendments.hpp"
#include "core/sha256.hpp"

namespace kadenza::core {
namespace {

/// A cluster has at most 2^24 partitions.
constexpr std::size_t kPartitionPrefixBytes = 3;
constexpr const char* kReplacedAudioTitle = "replaced audio";

}  // namespace

SongId attachment_id(const Digest& content) {
  return SongId{Sha256().update("kadenza attachment").update(content.bytes).finish().bytes};
}

std::set<SongId> attachments_of(const Song& row) {
  std::set<SongId> ids;
  const bool expired = is_expired(row);
  if (row.lyrics && !expired) ids.insert(attachment_id(*row.lyrics));
  for (const auto& amendment : amendments_of(row)) {
    if (amendment.field != kCoverField && amendment.field != kLyricsField &&
        amendment.field != kArtistPictureField)
      continue;
    const bool in_effect = !expired && find_amendment(row, amendment.field) == &amendment;
    const auto content = Digest::parse(amendment.value);
    if (content && (in_effect || !applies_to(amendment, row))) ids.insert(attachment_id(*content));
  }
  return ids;
}

bool retains_audio(const Song& loser, const Song& winner) {
  // A file that was retagged in a library folder: the old one would be a second copy of the same sound.
  if (winner.source && have_same_audio(loser, winner)) return false;
  return loser.audio != winner.audio && (winner.generation > 0 || winner.stamp > 0);
}

SongRecord as_replaced_audio(SongRecord record) {
  const auto& song = record.song;
  Song kept{.id = {Sha256()
                       .update("kadenza replaced audio")
                       .update(song.id.bytes)
                       .update(song.audio.bytes)
                       .finish()
                       .bytes},
            .tags = {.title = kReplacedAudioTitle, .artist = song.id.text()},
            .size = song.size,
            .audio = song.audio,
            .first_stored = song.first_stored,
            .generation = song.generation,
            .attachment = true,
            .stamp = song.stamp};
  std::copy_n(song.id.bytes.begin(), kPartitionPrefixBytes, kept.id.bytes.begin());
  return {.song = std::move(kept), .chunks = std::move(record.chunks)};
}

std::optional<SongId> replaced_audio_of(const Song& row) {
  if (!row.attachment || row.tags.title != kReplacedAudioTitle) return std::nullopt;
  return SongId::parse(row.tags.artist);
}

std::optional<PreviousAudio> PreviousAudio::of(const Song& row) {
  const auto* amendment = find_amendment(row, kPreviousAudioField);
  if (amendment == nullptr) return std::nullopt;
  std::istringstream words(amendment->value);
  std::string hash;
  PreviousAudio previous;
  words >> hash >> previous.size >> previous.stamp;
  const auto digest = Digest::parse(hash);
  if (!digest || previous.size == 0) return std::nullopt;
  previous.audio = *digest;
  return previous;
}

std::string PreviousAudio::text() const {
  return audio.text() + ' ' + std::to_string(size) + (stamp != 0 ? ' ' + std::to_string(stamp) : "");
}

}  // namespace kadenza::core
