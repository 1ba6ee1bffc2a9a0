// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/recovery/orphans.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

#include <sys/stat.h>

#include "core/amendments.hpp"
#include "core/attachments.hpp"
#include "core/holds.hpp"
#include "core/identity.hpp"
#include "core/log.hpp"
#include "core/plausible_time.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "services/blobs/chunk_hasher.hpp"
#include "services/library/image_type.hpp"
#include "services/media/interpret.hpp"

namespace kadenza::services::library {
namespace {

/// A file is written shortly before its song is stamped. A guessed stamp has to be the later one, so that the
/// original record wins if it ever turns up.
constexpr auto kStampMargin = std::chrono::hours(1);

struct OrphanFile {
  core::Digest digest;
  core::WallTime modified;
  std::string_view image_extension;  ///< empty unless it is a picture
};

OrphanFile inspect(const blobs::BlobStore& store, const core::Digest& digest) {
  OrphanFile orphan{.digest = digest};
  const auto file = store.open_blob(digest);
  struct stat status {};
  std::array<std::uint8_t, 16> head{};
  if (!file || ::fstat(file->get(), &status) != 0 || !blobs::read_at(*file, 0, head)) return orphan;
  orphan.modified = core::WallTime(std::chrono::seconds(status.st_mtim.tv_sec) +
                                   std::chrono::milliseconds(status.st_mtim.tv_nsec / 1'000'000));
  constexpr std::string_view kImage = "image/";
  if (const auto type = image_content_type(head); type.starts_with(kImage))
    orphan.image_extension = type.substr(kImage.size());
  return orphan;
}

core::Result<blobs::BlobInfo> hash_file(const blobs::DiskFile& file) {
  blobs::ChunkHasher hasher;
  std::vector<std::uint8_t> buffer(4 * core::kChunkBytes);
  std::uint64_t size = 0;
  while (true) {
    KADENZA_TRY(const auto got, blobs::read_at(file, size, buffer));
    if (got == 0) break;
    hasher.update(std::span(buffer).first(got));
    size += got;
  }
  auto digests = hasher.finish();
  return blobs::BlobInfo{digests.whole, size, std::move(digests.chunks)};
}

}  // namespace

void Orphans::note_received(const blobs::BlobInfo& info) {
  constexpr std::size_t kChunksWorthIt = 16;
  if (info.chunks.size() < kChunksWorthIt) return;
  const auto file = parts_.blobs.open_blob(info.digest);
  if (!file) return;
  if (const auto version = blobs::FileVersion::of(*file))
    received_.put(info.digest, {info, *version, parts_.clock.now() + std::chrono::seconds(30)},
                  info.chunks.size());
}

core::Result<blobs::BlobInfo> Orphans::describe(const core::Digest& digest) {
  KADENZA_TRY(const auto file, parts_.blobs.open_blob(digest));
  if (const auto known = received_.get(digest); known && parts_.clock.now() < known->until) {
    KADENZA_TRY(const auto version, blobs::FileVersion::of(file));
    if (version == known->version) return known->info;
  }
  return hash_file(file);
}

core::Result<bool> Orphans::adopt(core::SongRecord record) {
  const auto& song = record.song;
  const BlobReferences::Pin pin(parts_.references, song.audio);
  std::optional<BlobReferences::Pin> cover_pin;
  if (song.cover) cover_pin.emplace(parts_.references, *song.cover);
  KADENZA_TRY(auto info, describe(song.audio));
  if (info.digest != song.audio || info.size != song.size) return false;
  record.chunks = std::move(info.chunks);
  KADENZA_TRY(const auto held, parts_.writer.store(record, OnConflict::kMerge));
  return held.song.audio == song.audio;
}

core::Result<bool> Orphans::adopt_by_row(const core::Digest& digest) {
  KADENZA_TRY(auto rows, parts_.catalogue.songs_with_audio(digest));
  bool any = false;
  for (auto& row : rows) {
    KADENZA_TRY(const bool adopted, adopt({.song = core::as_stored(row)}));
    any |= adopted;
  }
  if (!rows.empty()) return any;
  // Earlier releases kept replaced audio without a record.
  KADENZA_TRY(
      rows, parts_.catalogue.find(catalogue::RowQuery::of(catalogue::RowQuery::By::kPreviousAudio, digest)));
  for (const auto& row : rows) {
    const auto previous = *core::PreviousAudio::of(row);
    const core::Song replaced{.id = row.id,
                              .size = previous.size,
                              .audio = digest,
                              .first_stored = row.first_stored,
                              .generation = std::max(row.generation, 1U) - 1,
                              .stamp = previous.stamp};
    KADENZA_TRY(const bool adopted, adopt(core::as_replaced_audio({.song = replaced})));
    any |= adopted;
  }
  return any;
}

core::Result<bool> Orphans::adopt_by_tags(const core::Digest& digest, core::WallTime modified) {
  KADENZA_TRY(const auto file, parts_.blobs.open_blob(digest));
  KADENZA_TRY(auto info, hash_file(file));
  if (info.digest != digest) return quarantine(digest, "corrupt", "its content does not match its hash");

  auto probing =
      core::spawn_future(probes_.get_executor(),
                         parts_.media.probe(file.get(), "", parts_.clock.now() + std::chrono::minutes(2)));
  probes_.restart();
  probes_.run();
  auto probe = probing.get();
  if (!probe) {
    const auto code = probe.error().code;
    if (code != core::Errc::kUnsupportedMedia && code != core::Errc::kDamagedMedia)
      return std::unexpected(probe.error());
    return quarantine(digest, "bin", probe.error().detail);
  }
  const auto extension = core::file_extension(probe->properties.format);
  auto raw_tags = probe->tags;
  media::interpret(*probe);
  auto tags = core::checked_tags(std::move(probe->tags));
  if (!tags) tags = core::checked_tags(std::move(raw_tags));  // placeholder names are better than none
  if (!tags) return quarantine(digest, extension, tags.error().detail);

  const auto now = parts_.clock.wall_now();
  if (!core::is_plausible(now)) return core::fail(core::Errc::kUnavailable, "the system clock is not set");
  core::SongRecord record{.chunks = std::move(info.chunks)};
  auto& song = record.song;
  song.id = core::song_id(tags->title, tags->artist, tags->album);
  song.tags = std::move(*tags);
  song.properties = probe->properties;
  song.size = info.size;
  song.audio = digest;
  song.first_stored =
      !core::is_plausible(modified) ? now : std::min<core::WallTime>(now, modified + kStampMargin);
  const auto row = parts_.catalogue.row(song.id);
  if (row && row->audio == digest) return adopt_by_row(digest);
  if (row) return quarantine(digest, extension, "a different recording has its title, artist and album");
  if (row.error().code != core::Errc::kNotFound) return std::unexpected(row.error());

  const BlobReferences::Pin pin(parts_.references, digest);
  if (!parts_.blobs.contains(digest)) return false;
  std::optional<BlobReferences::Pin> cover_pin;
  if (probe->cover) {
    song.cover = core::sha256(probe->cover->bytes);
    cover_pin.emplace(parts_.references, *song.cover);
    if (!parts_.blobs.contains(*song.cover)) KADENZA_TRY_VOID(parts_.blobs.put(probe->cover->bytes));
  }
  KADENZA_TRY(const auto held, parts_.writer.store(record, OnConflict::kKeep));
  return held.added;
}

/// False, for "not adopted", unless it fails.
core::Result<bool> Orphans::quarantine(const core::Digest& digest, std::string_view extension,
                                       std::string_view reason) {
  KADENZA_TRY(const bool moved, parts_.references.quarantine(digest, extension));
  if (moved) core::log::warn("moved {}.{} to blobs/quarantine: {}", digest.text(), extension, reason);
  return false;
}

std::vector<core::Digest> Orphans::settle(const std::vector<core::Digest>& files, bool catalogue_complete,
                                          const std::stop_token& stop) {
  std::vector<OrphanFile> sorted;
  for (const auto& digest : files) {
    if (stop.stop_requested()) return files;
    sorted.push_back(inspect(parts_.blobs, digest));
  }
  // Oldest first, as it was stored; pictures last, when their songs have claimed them.
  std::ranges::sort(sorted, {}, [](const OrphanFile& file) {
    return std::pair(!file.image_extension.empty(), file.modified);
  });

  std::vector<core::Digest> pending;
  const auto settle_one = [&](const OrphanFile& file) -> core::Result<bool> {
    KADENZA_TRY(const bool orphan, parts_.references.is_orphan(file.digest));
    if (!orphan) return false;
    KADENZA_TRY(const bool by_row, adopt_by_row(file.digest));
    if (by_row) return true;
    if (catalogue_complete && file.image_extension.empty()) return adopt_by_tags(file.digest, file.modified);
    if (catalogue_complete && pending.empty())
      return quarantine(file.digest, file.image_extension, "no song has this cover");
    pending.push_back(file.digest);
    return false;
  };
  std::size_t adopted = 0;
  std::string reason = "waiting for the catalogue of another node";
  for (const auto& file : sorted) {
    if (stop.stop_requested()) return files;
    const auto settled = settle_one(file);
    if (settled.value_or(false)) ++adopted;
    if (settled) continue;
    pending.push_back(file.digest);
    reason = settled.error().detail;
  }
  if (adopted > 0) core::log::warn("adopted {} audio files that had no record", adopted);
  if (!pending.empty())
    core::log::warn("{} files without a record are left in place: {}", pending.size(), reason);
  return pending;
}

}  // namespace kadenza::services::library
