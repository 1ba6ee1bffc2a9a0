// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/amendments.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "core/tag_fields.hpp"

namespace kadenza::core {
namespace {

bool overrides(const Amendment& a, const Amendment& b) {
  return std::tie(a.stamp, a.value) > std::tie(b.stamp, b.value);
}

bool applies_to(const Amendment& amendment, const Song& record) {
  return !amendment.recording.differs_from(TrackPosition::of(record.tags));
}

void apply_amendment(const Amendment& amendment, Song& song) {
  const auto& [field, recording, stamp, value] = amendment;
  if (const auto* tag = find_tag_field(field)) {
    if (!value.empty() || (field != "title" && field != "artist")) tag->set(song.tags, value);
  } else if (field == kCoverField) {
    song.cover = Digest::parse(value);
  } else if (field == kLyricsField) {
    song.lyrics = Digest::parse(value);
  } else if (field == kStreamField && song.generation == 0) {
    song.stream = Digest::parse(value);
  } else if (field == kRemovedField && !value.empty()) {
    song.removed = WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(stamp)));
  }
}

}  // namespace

bool operator==(const SharedOverlay& a, const SharedOverlay& b) {
  return a.get() == b.get() || (a && b && *a == *b);
}

bool TrackPosition::differs_from(const TrackPosition& other) const {
  return (track != 0 && other.track != 0 && track != other.track) ||
         std::max<int>(disc, 1) != std::max<int>(other.disc, 1);
}

const Song& as_stored(const Song& song) {
  return song.overlay ? song.overlay->record : song;
}

std::span<const Amendment> amendments_of(const Song& song) {
  if (!song.overlay) return {};
  return song.overlay->amendments;
}

const Amendment* find_amendment(const Song& song, std::string_view field) {
  const Amendment* found = nullptr;
  for (const auto& amendment : amendments_of(song)) {
    if (amendment.field != field || !applies_to(amendment, as_stored(song))) continue;
    if (found == nullptr || overrides(amendment, *found)) found = &amendment;
  }
  return found;
}

Song amended(const Song& song, std::span<const Amendment> more) {
  if (more.empty()) return song;
  std::map<std::pair<std::string_view, TrackPosition>, const Amendment*> latest;
  for (const auto some : {amendments_of(song), more}) {
    for (const auto& amendment : some) {
      auto& entry = latest[{amendment.field, amendment.recording}];
      if (entry == nullptr || overrides(amendment, *entry)) entry = &amendment;
    }
  }
  auto overlay = std::make_shared<Overlay>();
  overlay->record = as_stored(song);
  for (const auto& [key, amendment] : latest) overlay->amendments.push_back(*amendment);

  Song result = overlay->record;
  result.overlay = SharedOverlay{overlay};
  for (const auto& amendment : overlay->amendments) {
    if (find_amendment(result, amendment.field) == &amendment) apply_amendment(amendment, result);
  }
  return result;
}

Amendment next_amendment(const Song& song, std::string_view field, std::string value, WallTime now) {
  auto stamp =
      static_cast<std::uint64_t>(std::max<std::int64_t>(now.time_since_epoch().count(), UINT16_MAX + 1));
  for (const auto& amendment : amendments_of(song)) stamp = std::max(stamp, amendment.stamp + 1);
  return {std::string(field), TrackPosition::of(as_stored(song).tags), stamp, std::move(value)};
}

bool have_same_audio(const Song& a, const Song& b) {
  return a.audio == b.audio || (a.stream && a.stream == b.stream);
}

SongId alias_of(const Tags& tags) {
  return song_id(fold_apostrophes(tags.qualified_title()), fold_apostrophes(tags.artist),
                 fold_apostrophes(tags.qualified_album()));
}

bool are_distinct_tracks(const Song& a, const Song& b) {
  return !have_same_audio(a, b) &&
         TrackPosition::of(as_stored(a).tags).differs_from(TrackPosition::of(as_stored(b).tags));
}

bool is_expired(const Song& song) {
  const auto* expired = find_amendment(song, kExpiredField);
  return song.removed && expired != nullptr &&
         expired->value == std::to_string(song.removed->time_since_epoch().count());
}

SongId attachment_id(const Digest& content) {
  return SongId{Sha256().update("kadenza attachment").update(content.bytes).finish().bytes};
}

}  // namespace kadenza::core
