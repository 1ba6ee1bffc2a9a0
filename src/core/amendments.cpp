// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/amendments.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <tuple>

#include "core/holds.hpp"
#include "core/identity.hpp"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "core/song_owner.hpp"
#include "core/tag_fields.hpp"

namespace kadenza::core {
namespace {

bool overrides(const Amendment& a, const Amendment& b) {
  return std::tie(a.stamp, a.value, a.origin) > std::tie(b.stamp, b.value, b.origin);
}

std::uint64_t first_word(const Digest& hash) {
  std::uint64_t word = 0;
  for (const auto byte : std::span(hash.bytes).first<8>()) word = word << 8 | byte;
  return word;
}

/// Earlier releases wrote "1", which leaves only the stamp.
Removal parse_removal(const Amendment& amendment) {
  std::istringstream words(amendment.value);
  std::int64_t date = 0;
  std::string hash;
  Removal removal;
  std::getline(words >> date >> hash >> removal.stamp >> std::ws, removal.by);
  removal.date =
      WallTime(std::chrono::milliseconds(date > 1 ? date : static_cast<std::int64_t>(amendment.stamp)));
  removal.file = Digest::parse(hash);
  return removal;
}

/// The record stamp of the file that a removal names.
std::optional<std::uint64_t> removed_version(const Amendment& amendment) {
  if (amendment.field != kRemovedField) return std::nullopt;
  const auto removal = parse_removal(amendment);
  return removal.file ? std::optional(removal.stamp) : std::nullopt;
}

void apply_amendment(const Amendment& amendment, Song& song) {
  const auto& field = amendment.field;
  const auto& value = amendment.value;
  if (const auto* tag = find_tag_field(field)) {
    if (!value.empty() || (field != "title" && field != "artist")) tag->set(song.tags, value);
  } else if (field == kCoverField) {
    song.cover = Digest::parse(value);
  } else if (field == kLyricsField) {
    song.lyrics = Digest::parse(value);
  } else if (field == kArtistPictureField) {
    song.artist_picture = Digest::parse(value);
  } else if (field == kStreamField && song.generation == 0) {
    song.stream = Digest::parse(value);
  } else if (field == kRemovedField && !value.empty()) {
    song.removed = parse_removal(amendment).date;
  } else if (field == kSourceField && value.starts_with(song.audio.text() + ' ')) {
    song.source = NodeId::parse(std::string_view(value).substr(value.find(' ') + 1));
  } else if (field == kOwnerField) {
    song.owner = value;
  } else if (field == kMissingField) {
    song.missing = value == song.audio.text();
  }
}

/// A node that does not know `album_artists` renames the album artist and leaves the list as it was.
bool has_stale_album_artists(const Song& song) {
  if (song.tags.album_artists.empty()) return false;
  const auto* credit = find_amendment(song, "album_artist");
  if (credit == nullptr || !credit->from_user()) return false;
  const auto* list = find_amendment(song, "album_artists");
  if (list != nullptr && list->from_user() && list->stamp >= credit->stamp) return false;
  const auto shown = normalise(credit->value);
  return std::ranges::none_of(song.tags.album_artists,
                              [&](const std::string& name) { return shown.contains(normalise(name)); });
}

}  // namespace

bool operator==(const SharedOverlay& a, const SharedOverlay& b) {
  return a.get() == b.get() || (a && b && *a == *b);
}

bool TrackPosition::differs_from(const TrackPosition& other) const {
  return (track != 0 && other.track != 0 && track != other.track) ||
         std::max<int>(disc, 1) != std::max<int>(other.disc, 1);
}

Origin Origin::of(const Song& record) {
  const auto& tags = record.tags;
  const auto names =
      std::to_string(tags.year) + '\n' + tags.musicbrainz_release + '\n' + std::string(tags.listed_artist());
  return {.first_stored = static_cast<std::uint64_t>(record.first_stored.time_since_epoch().count()),
          .release = first_word(sha256(names)),
          .audio = first_word(record.stream.value_or(record.audio)),
          .duration = static_cast<std::uint64_t>(record.properties.duration.count())};
}

bool Origin::differs_from(const Origin& other) const {
  if (!known() || !other.known() || audio == other.audio) return false;
  if (planted(PlantedBug::kReleasesConfused)) return false;
  constexpr std::uint64_t kTolerance = std::chrono::milliseconds(kDurationTolerance).count();
  const auto gap = std::max(duration, other.duration) - std::min(duration, other.duration);
  return release != other.release || (first_stored != other.first_stored && gap > kTolerance);
}

std::optional<Removal> Removal::of(const Song& song) {
  const auto* amendment = song.removed ? find_amendment(song, kRemovedField) : nullptr;
  if (amendment == nullptr) return std::nullopt;
  auto removal = parse_removal(*amendment);
  const auto& origin = song.overlay->origin;
  // A removal without an origin says nothing of the audio, except that it was there by then.
  const bool matches = amendment->origin.known()
                           ? amendment->origin.audio == origin.audio
                           : amendment->stamp >= std::max(origin.first_stored, song.stamp);
  if (!removal.file && !matches) return std::nullopt;
  return removal;
}

std::string Removal::text() const {
  auto value = std::to_string(std::max<std::int64_t>(date.time_since_epoch().count(), 1));
  if (file) value += ' ' + file->text() + ' ' + std::to_string(stamp) + ' ' + by;
  return value;
}

const Song& as_stored(const Song& song) {
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the result is a part of `song`
  return song.overlay ? song.overlay->record : song;
}

std::span<const Amendment> amendments_of(const Song& song) {
  if (!song.overlay) return {};
  return song.overlay->amendments;
}

bool applies_to(const Amendment& amendment, const Song& song) {
  if (amendment.field == kRemovedField && !amendment.value.empty()) {
    const auto removal = parse_removal(amendment);
    if (removal.file && (removal.file != song.audio || removal.stamp < song.stamp)) return false;
  }
  const auto origin = song.overlay ? song.overlay->origin : Origin::of(song);
  if (amendment.field == kOwnerField) return amendment.origin.first_stored == origin.first_stored;
  return !amendment.recording.differs_from(TrackPosition::of(as_stored(song).tags)) &&
         !amendment.origin.differs_from(origin);
}

const Amendment* find_amendment(const Song& song, std::string_view field) {
  const Amendment* found = nullptr;
  for (const auto& amendment : amendments_of(song)) {
    if (amendment.field != field || !applies_to(amendment, song)) continue;
    if (found == nullptr || overrides(amendment, *found)) found = &amendment;
  }
  return found;
}

Song amended(const Song& song, std::span<const Amendment> more) {
  if (more.empty()) return song;
  std::map<std::tuple<std::string_view, TrackPosition, std::uint64_t, std::uint64_t, bool>, const Amendment*>
      latest;
  for (const auto some : {amendments_of(song), more}) {
    for (const auto& amendment : some) {
      const auto& origin = amendment.origin;
      // The removal of an earlier file must not displace that of a later one, nor a restore.
      const auto version = removed_version(amendment);
      auto& entry = latest[{amendment.field, amendment.recording, origin.first_stored, origin.release,
                            version.has_value()}];
      const auto other = entry != nullptr ? removed_version(*entry) : std::nullopt;
      if (entry == nullptr || (version != other ? version > other : overrides(amendment, *entry)))
        entry = &amendment;
    }
  }
  auto overlay = std::make_shared<Overlay>();
  overlay->record = as_stored(song);
  overlay->origin = Origin::of(overlay->record);
  for (const auto& [key, amendment] : latest) overlay->amendments.push_back(*amendment);

  Song result = overlay->record;
  result.overlay = SharedOverlay{overlay};
  for (const auto& amendment : overlay->amendments) {
    if (find_amendment(result, amendment.field) == &amendment) apply_amendment(amendment, result);
  }
  if (has_stale_album_artists(result)) result.tags.album_artists.clear();
  return result;
}

std::uint64_t next_stamp(WallTime now, std::uint64_t replaced) {
  const auto time = std::max<std::int64_t>(now.time_since_epoch().count(), UINT16_MAX + 1);
  return std::max(static_cast<std::uint64_t>(time), replaced + 1);
}

Amendment next_amendment(const Song& song, std::string_view field, std::string value, WallTime now) {
  // Also above those that do not apply: the removal of other audio shares its entry with the next one.
  std::uint64_t replaced = 0;
  for (const auto& amendment : amendments_of(song)) {
    if (amendment.field == field) replaced = std::max(replaced, amendment.stamp);
  }
  return {std::string(field), TrackPosition::of(as_stored(song).tags), next_stamp(now, replaced),
          std::move(value)};
}

Song with_source(const Song& row, const std::optional<NodeId>& source) {
  const auto* current = find_amendment(row, kSourceField);
  const Amendment amendment{std::string(kSourceField), TrackPosition::of(as_stored(row).tags),
                            current != nullptr ? current->stamp + 1 : 1,
                            row.audio.text() + ' ' + (source ? source->text() : "")};
  return amended(row, std::span(&amendment, 1));
}

Song with_owner(const Song& row, std::string owner) {
  const auto* current = find_amendment(row, kOwnerField);
  const Amendment amendment{std::string(kOwnerField), TrackPosition::of(as_stored(row).tags),
                            current != nullptr ? current->stamp + 1 : 1, std::move(owner),
                            Origin::of(as_stored(row))};
  return amended(row, std::span(&amendment, 1));
}

Song with_missing(const Song& row, bool missing, WallTime now) {
  const auto amendment = next_amendment(row, kMissingField, missing ? row.audio.text() : "", now);
  return amended(row, std::span(&amendment, 1));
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

bool are_distinct_recordings(const Song& a, const Song& b) {
  return are_distinct_tracks(a, b) ||
         (!have_same_audio(a, b) && Origin::of(as_stored(a)).differs_from(Origin::of(as_stored(b))));
}

std::string retention_of(const Song& song) {
  if (!song.attachment)
    return Removal::of(song) ? std::to_string(find_amendment(song, kRemovedField)->stamp) : std::string();
  if (is_active_hold(song)) return {};
  const auto* release = find_amendment(song, kReleasedField);
  return std::to_string(song.stamp) + ' ' + std::to_string(song.generation) +
         (release != nullptr ? ' ' + std::to_string(release->stamp) : "");
}

bool is_expired(const Song& song) {
  const auto* expired = song.hidden() ? find_amendment(song, kExpiredField) : nullptr;
  return expired != nullptr && !expired->value.empty() && expired->value == retention_of(song);
}

}  // namespace kadenza::core
