// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/holds.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/file_identity.hpp"
#include "core/sha256.hpp"

namespace kadenza::core {
namespace {

/// A cluster has at most 2^24 partitions.
constexpr std::size_t kPartitionPrefixBytes = 3;
// A hold's title names its holder, and its artist is Hold::song.
constexpr std::string_view kSongHoldTitle = "song hold", kFolderHoldTitle = "folder hold ",
                           kReplacedAudioTitle = "replaced audio";

std::string title_of(const Hold& hold) {
  return hold.folder.empty() ? std::string(kSongHoldTitle) : std::string(kFolderHoldTitle) + hold.folder;
}

SongId hold_id(std::string_view title, const SongId& song, const Digest& file) {
  SongId id{Sha256().update("kadenza ").update(title).update(song.bytes).update(file.bytes).finish().bytes};
  std::copy_n(song.bytes.begin(), kPartitionPrefixBytes, id.bytes.begin());
  return id;
}

Song hold_row(std::string_view title, const Song& of) {
  return {.id = hold_id(title, of.id, of.audio),
          .tags = {.title = std::string(title), .artist = of.id.text()},
          .size = of.size,
          .audio = of.audio,
          .first_stored = of.first_stored,
          .generation = of.generation,
          .attachment = true,
          .stamp = of.stamp};
}

/// None if it is of another version of the hold. A cause of a later release reads as a removal.
std::optional<Release> parse_release(const Song& hold, const std::string& value) {
  std::istringstream text(value);
  std::string head, cause, node, successor;
  Release release;
  for (std::string* field : {&head, &release.by, &release.host, &release.path, &release.folder_host})
    std::getline(text, *field, '\0');
  std::istringstream words(head);
  std::uint64_t stamp = 0, generation = 0;
  std::int64_t date = 0;
  words >> stamp >> generation >> cause >> date >> release.modified_ns >> node >> successor;
  if (!words || stamp != hold.stamp || generation != hold.generation) return std::nullopt;
  const auto* const name = std::ranges::find(Release::kCauseNames, cause);
  if (name != Release::kCauseNames.end())
    release.cause = static_cast<Release::Cause>(std::distance(Release::kCauseNames.begin(), name));
  release.date = WallTime(std::chrono::milliseconds(date));
  release.folder_node = NodeId::parse(node);
  release.successor = SongId::parse(successor);
  unsigned proof = 0;
  if (words >> proof && proof <= static_cast<unsigned>(Release::Proof::kNoAudio))
    release.proof = static_cast<Release::Proof>(proof);
  return release;
}

}  // namespace

std::optional<Hold> Hold::of(const Song& row) {
  if (!row.attachment) return std::nullopt;
  const std::string& title = row.tags.title;
  const auto song = SongId::parse(row.tags.artist);
  if (song && title.starts_with(kFolderHoldTitle)) return Hold{*song, title.substr(kFolderHoldTitle.size())};
  if (song && (title == kSongHoldTitle || title == kReplacedAudioTitle)) return Hold{*song};
  return std::nullopt;
}

SongId Hold::id(const Digest& file) const {
  return hold_id(title_of(*this), song, file);
}

SongRecord song_hold(SongRecord record) {
  const Song& song = as_stored(record.song);
  Song hold = hold_row(kSongHoldTitle, song);
  hold.properties = song.properties;
  hold.cover = song.cover;
  hold.owner = song.owner;
  hold.source = song.source;
  return {.song = std::move(hold), .chunks = std::move(record.chunks)};
}

Song folder_hold(const Hold& hold, const Digest& file, std::uint64_t size) {
  return hold_row(title_of(hold), {.id = hold.song, .size = size, .audio = file});
}

std::optional<SongRecord> hold_for_displaced(SongRecord displaced, const Song& winner, bool stored,
                                             std::span<const Song> rows) {
  const Song& old = displaced.song;
  const bool is_upgrade = is_lossless(winner.properties) && !is_lossless(old.properties);
  if (old.first_stored != winner.first_stored || is_upgrade) return song_hold(std::move(displaced));
  if (!stored) return std::nullopt;
  // Only the winner's folder, and only while the path is still this song's. Any other hold may be about to
  // expire, although the song has played the file until now.
  const auto keeps_it = [&old, &winner, source = as_stored(winner).source](const Song& row) {
    const auto hold = Hold::of(row);
    if (!hold || hold->folder.empty() || hold->song != old.id) return false;
    const auto release = release_of(row);
    if (!release) return row.source == source || as_stored(row).source == source;
    // The trash was emptied before this replica had the new version.
    if (is_expired(row) && release->successor != hold->id(winner.audio)) return false;
    return release->folder_node == source && release->successor &&
           std::equal(old.id.bytes.begin(), old.id.bytes.begin() + kPartitionPrefixBytes,
                      release->successor->bytes.begin());
  };
  const auto of_folder = std::ranges::find_if(rows, keeps_it);
  if (!old.source || !as_stored(winner).source || of_folder == rows.end())
    return song_hold(std::move(displaced));
  return SongRecord{.song = as_stored(*of_folder), .chunks = std::move(displaced.chunks)};
}

SongRecord as_replaced_audio(SongRecord record) {
  return {.song = hold_row(kReplacedAudioTitle, record.song), .chunks = std::move(record.chunks)};
}

std::string release_value(const Song& hold, const Release& release) {
  return fmt::format("{} {} {} {} {} {} {} {}", hold.stamp, hold.generation, release.cause_name(),
                     release.date.time_since_epoch().count(), release.modified_ns,
                     release.folder_node ? release.folder_node->text() : "-",
                     release.successor ? release.successor->text() : "-",
                     static_cast<unsigned>(release.proof)) +
         '\0' + release.by + '\0' + release.host + '\0' + release.path +
         (release.folder_host.empty() ? "" : '\0' + release.folder_host);
}

std::optional<Release> release_of(const Song& row) {
  if (auto removal = Removal::of(row))
    return Release{Release::Cause::kRemoved, removal->date, std::move(removal->by)};
  if (!row.attachment) return std::nullopt;
  if (const auto* amendment = find_amendment(row, kReleasedField))
    return parse_release(row, amendment->value);
  if (row.tags.title == kReplacedAudioTitle) return Release{Release::Cause::kReplaced};
  return std::nullopt;
}

bool is_active_hold(const Song& row) {
  return Hold::of(row) && !release_of(row);
}

}  // namespace kadenza::core
