// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/attachments.hpp"

#include <sstream>

#include "core/amendments.hpp"
#include "core/sha256.hpp"

namespace kadenza::core {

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
