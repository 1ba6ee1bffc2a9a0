// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_song_store.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <set>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "services/formats/song_proto.hpp"
#include "services/library/image_type.hpp"
#include "services/library/local_upload.hpp"
#include "services/library/parts.hpp"
#include "services/media/interpret.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;

namespace {

constexpr std::uint64_t kCoverBytesMax = 32 << 20;

/// As many bits as a copy_fingerprint() has. They sort much faster than whole hashes.
std::uint64_t inventory_key(const core::Digest& file) {
  std::uint64_t key = 0;
  std::memcpy(&key, file.bytes.data(), sizeof key);
  return key;
}

}  // namespace

core::Task<Result<std::unique_ptr<LocalUpload>>> LocalSongStore::start(
    std::optional<std::uint64_t> expected_size, Purpose purpose, core::Deadline deadline) {
  co_return co_await core::run_on(
      library_.options.audio,
      [this, expected_size, purpose = std::move(purpose),
       deadline]() -> Result<std::unique_ptr<LocalUpload>> {
        KADENZA_TRY_VOID(library_.in_time(deadline));
        const auto limit = std::max(library_.options.upload_limit,
                                    purpose.uploader && !purpose.file ? 0 : expected_size.value_or(0));
        if (expected_size.value_or(0) > limit) {
          return core::fail(
              Errc::kTooLarge,
              core::message("upload_limit_exceeded", "the file is {} bytes; this node's upload limit is {}",
                            *expected_size, limit));
        }
        KADENZA_TRY(auto staging, library_.blobs.stage(expected_size, purpose.file, purpose.may_overflow));
        const auto to_examine = purpose.uploader ? expected_size : std::nullopt;
        return std::make_unique<LocalUpload>(library_, std::move(staging), limit, to_examine,
                                             purpose.uploader.value_or(""));
      });
}

core::Task<Result<std::unique_ptr<IncomingSong>>> LocalSongStore::receive(
    std::optional<std::uint64_t> expected_size, Purpose purpose, core::Deadline deadline) {
  auto upload = co_await start(expected_size, std::move(purpose), deadline);
  if (!upload) co_return std::unexpected(std::move(upload).error());
  co_return std::move(*upload);
}

core::Task<Result<std::shared_ptr<const core::SongRecord>>> LocalSongStore::record(core::SongId id) {
  if (auto cached = library_.cached_record(id)) co_return cached;
  co_return co_await library_.burst_reads.run([this, id] { return library_.record(id); });
}

core::Task<Result<std::vector<std::uint8_t>>> LocalSongStore::read(core::SongId id, core::ByteRange range) {
  library_.analyser.note_arrival();  // a backup or a restore waits for this
  auto stream = co_await library_.open(id, std::nullopt, range, core::Deadline::max());
  if (!stream) co_return std::unexpected(std::move(stream).error());
  std::vector<std::uint8_t> bytes(range.length);
  std::size_t filled = 0;
  while (filled < bytes.size()) {
    const auto rest = std::span(bytes).subspan(filled);
    const auto got = co_await (*stream)->read(rest, core::Deadline::max());
    if (!got) co_return std::unexpected(got.error());
    if (*got == 0) co_return core::fail(Errc::kCorrupted, "the audio file is too short");
    filled += *got;
  }
  co_return bytes;
}

core::Task<Result<std::vector<std::uint8_t>>> LocalSongStore::read_file(core::Digest audio,
                                                                        core::ByteRange range) {
  co_return co_await core::run_on(
      library_.audio_waiters(), [this, audio, range]() -> Result<std::vector<std::uint8_t>> {
        std::unique_lock lock(mutex_);
        const bool is_corrupt =
            std::ranges::any_of(corrupt_, [&](const auto& one) { return one.second == audio; });
        lock.unlock();
        if (is_corrupt) {  // so that its repair finds the same file in a library folder
          const auto opened = blobs::ReferenceStore::Reader(*library_.reference_store, audio).open();
          if (opened) return blobs::read_range(opened->file, range);
        }
        KADENZA_TRY(const auto file, library_.open_audio(audio));
        return blobs::read_range(file, range);
      });
}

core::Task<Result<core::Image>> LocalSongStore::cover_of(core::SongId id) {
  co_return co_await core::run_on(library_.options.audio, [this, id]() -> Result<core::Image> {
    KADENZA_TRY(const auto record, library_.record(id));
    if (!record->song.cover)
      return core::fail(Errc::kNotFound, core::message("song_cover_missing", "this song has no cover"));
    core::Image image;
    KADENZA_TRY(image.bytes, library_.blobs.read_all(*record->song.cover, kCoverBytesMax));
    image.content_type = image_content_type(image.bytes);
    return image;
  });
}

core::Task<Result<core::DerivedFacts>> LocalSongStore::facts_of(core::SongId id) {
  co_return co_await core::run_on(library_.options.blocking, [this, id]() -> Result<core::DerivedFacts> {
    KADENZA_TRY(const auto record, library_.record(id));
    KADENZA_TRY(auto facts, library_.records.facts(id));
    if (!facts) {
      return core::fail(Errc::kUnavailable, "loudness and waveform are not computed yet; try again soon");
    }
    return std::move(*facts);
  });
}

core::Task<Result<std::vector<core::Song>>> LocalSongStore::held(std::optional<core::SongId> after,
                                                                 std::size_t limit) {
  co_return co_await core::run_on(library_.options.blocking, [this, after, limit] {
    return library_.records.songs(after, limit, [](const core::SongId& id) {
      core::log::error("the record of song {} in library.db is corrupt; it will be restored", id.text());
    });
  });
}

core::Task<Result<void>> LocalSongStore::verify(core::SongId id, std::uint64_t first, std::uint64_t count) {
  co_return co_await core::run_on(library_.audio_waiters(), [this, id, first, count] {
    auto verified = verify_now(id, first, count);
    if (!verified && verified.error().code == Errc::kCorrupted) note_rotten(id);
    return verified;
  });
}

Result<void> LocalSongStore::verify_now(const core::SongId& id, std::uint64_t first, std::uint64_t count,
                                        bool is_retry) {
  KADENZA_TRY(const auto record, library_.record(id));
  const auto there = [](auto read) {
    if (!read && read.error().code == Errc::kNotFound) read.error().code = Errc::kCorrupted;
    return read;
  };
  const auto verify_cover = [&]() -> Result<void> {
    if (first != 0 || !record->song.cover) return {};
    const auto cover = there(library_.blobs.read_all(*record->song.cover, kCoverBytesMax));
    return cover ? Result<void>() : std::unexpected(cover.error());
  };
  if (library_.folder_files.is_reference(record->song.audio)) {
    KADENZA_TRY_VOID(library_.folder_files.verify_chunks(*record, first, count));
    return verify_cover();
  }
  KADENZA_TRY(const auto blob, there(library_.blobs.open_blob(record->song.audio)));
  const auto end = std::min<std::uint64_t>(record->chunks.size(), first + count);
  // What the machine's memory still has says nothing about the disk.
  KADENZA_TRY_VOID(blob.run([first, count](int descriptor) {
    (void)::posix_fadvise(descriptor, static_cast<off_t>(first * core::kChunkBytes),
                          static_cast<off_t>(count * core::kChunkBytes), POSIX_FADV_DONTNEED);
    return Result<void>();
  }));
  std::vector<std::uint8_t> scratch(core::kChunkBytes);
  for (auto chunk = first; chunk < end; ++chunk) {
    const auto read = blobs::read_verified_chunk(blob, chunk, record->chunks[chunk], scratch);
    if (read) continue;
    if (read.error().code == Errc::kCorrupted && !note_corrupt_audio(record->song, blob) && !is_retry)
      return verify_now(id, first, count, true);
    return std::unexpected(read.error());
  }
  return verify_cover();
}

void LocalSongStore::watch(Watcher watcher) {
  const std::lock_guard lock(mutex_);
  watcher_ = std::move(watcher);
}

void LocalSongStore::note_stored(const core::Song& song) {
  const std::lock_guard lock(mutex_);
  corrupt_.erase(song.id);
  if (watcher_.stored) watcher_.stored(song);
}

void LocalSongStore::note_rotten(const core::SongId& id) {
  if (const auto record = library_.record(id)) library_.blobs.recount((*record)->song.audio);
  const std::lock_guard lock(mutex_);
  if (watcher_.rotten) watcher_.rotten(id);
}

/// The mark is set before the comparison, so a repair that replaces the file after it clears the mark itself.
bool LocalSongStore::note_corrupt_audio(const core::Song& song, const blobs::DiskFile& file) {
  corruption_seen_ = true;
  last_corruption_ = library_.options.clock->wall_now();
  std::unique_lock lock(mutex_);
  const bool is_new_mark = corrupt_.insert_or_assign(song.id, song.audio).second;
  lock.unlock();
  const auto stored = library_.blobs.open_blob(song.audio);
  if (!stored) return true;
  const auto opened = blobs::FileVersion::of(file), current = blobs::FileVersion::of(*stored);
  if (!opened || !current || opened->inode == current->inode) return true;
  library_.open_blobs.erase(song.audio);  // or every later read would fail too, and start no repair
  if (is_new_mark) note_healed(song.id);
  return false;
}

void LocalSongStore::note_healed(const core::SongId& id) {
  const std::lock_guard lock(mutex_);
  corrupt_.erase(id);
}

void LocalSongStore::note_disk_changed() {
  const std::lock_guard lock(mutex_);
  if (watcher_.disk_changed) watcher_.disk_changed();
}

void LocalSongStore::note_referenced(const core::Song& song) {
  const std::lock_guard lock(mutex_);
  if (watcher_.referenced) watcher_.referenced(song);
}

void LocalSongStore::note_references_changed() {
  const std::lock_guard lock(mutex_);
  if (watcher_.references_changed) watcher_.references_changed();
}

FileReferences* LocalSongStore::references() {
  return &library_.folder_files;
}

core::DiskStatus LocalSongStore::disk() const {
  return library_.blobs.status();
}

core::Task<Result<Inventory>> LocalSongStore::inventory() {
  co_return co_await core::run_on(library_.options.audio, [this] { return inventory_now(); });
}

/// Records first, because a song's file is in place before its record.
Result<Inventory> LocalSongStore::inventory_now() {
  library_.blobs.disk()->probe(blobs::Disk::Probe::kLook);
  std::unique_lock lock(mutex_);
  const auto corrupt = corrupt_;
  lock.unlock();
  std::vector<std::pair<std::uint64_t, std::uint64_t>> recorded;
  Inventory expected;
  std::set<std::uint64_t> corrupt_files;  // a song and its holds share one
  KADENZA_TRY_VOID(library_.records.for_each_file([&](const core::Song& song) {
    if (corrupt.contains(song.id)) corrupt_files.insert(inventory_key(song.audio));
    recorded.emplace_back(inventory_key(song.audio), copy_fingerprint(song));
    if (!library_.reference_store->contains(song.audio)) expected.push_back(copy_fingerprint(song));
  }));
  std::erase_if(recorded, [&](const auto& copy) { return corrupt_files.contains(copy.first); });
  std::ranges::sort(recorded);
  Inventory found;
  KADENZA_TRY_VOID(library_.blobs.for_each([&](const core::Digest& file) {
    const auto key = inventory_key(file);
    auto song = std::ranges::lower_bound(recorded, std::pair(key, std::uint64_t{0}));
    for (; song != recorded.end() && song->first == key; ++song) found.push_back(song->second);
    return true;
  }));
  std::ranges::sort(found);
  std::ranges::sort(expected);
  if (!std::ranges::includes(found, expected)) KADENZA_TRY_VOID(report_absent_files(found));
  return found;
}

/// Has repair replace the files that somebody has deleted from the disk, which the scrub may find only in a
/// month.
Result<void> LocalSongStore::report_absent_files(const Inventory& found) {
  constexpr std::size_t kAbsentMax = 10'000;
  std::vector<core::SongId> absent;
  KADENZA_TRY_VOID(library_.records.for_each_file([&](const core::Song& song) {
    if (absent.size() < kAbsentMax && !std::ranges::binary_search(found, copy_fingerprint(song)) &&
        !library_.reference_store->contains(song.audio))
      absent.push_back(song.id);
  }));
  for (const core::SongId& id : absent) {
    // It may have arrived or left since the files were listed.
    const auto record = library_.record(id);
    if (!record || library_.blobs.has((*record)->song.audio).value_or(true)) continue;
    if (library_.record(id) && !library_.reference_store->contains((*record)->song.audio)) note_rotten(id);
  }
  return {};
}

core::Task<Result<void>> LocalSongStore::remove(core::SongId id, core::Digest audio) {
  co_return co_await core::run_on(library_.options.audio,
                                  [this, id, audio] { return remove_now(id, audio); });
}

core::Task<Result<void>> LocalSongStore::expire(core::Song record) {
  co_return co_await core::run_on(library_.options.audio, [this, song = std::move(record)] {
    return remove_now(song.id, song.audio, &song);
  });
}

Result<void> LocalSongStore::remove_now(const core::SongId& id, const core::Digest& audio,
                                        const core::Song* version) {
  KADENZA_TRY(const auto record, library_.record(id));
  KADENZA_TRY_VOID(library_.writer.remove(id, audio, version));
  library_.record_cache.erase(id);
  library_.open_blobs.erase(audio);
  const std::lock_guard lock(mutex_);
  corrupt_.erase(id);
  if (watcher_.removed) watcher_.removed(record->song);
  return {};
}

core::Task<bool> LocalSongStore::adopt(core::SongRecord record) {
  co_return co_await core::run_on(library_.options.audio, [this, record = std::move(record)] {
    const auto& song = record.song;
    const bool by_reference = library_.folder_files.is_reference(song.audio);
    if (!by_reference && !library_.blobs.contains(song.audio)) return false;
    const bool is_hold = core::Hold::of(song).has_value();
    if (is_hold) library_.analyser.note_arrival();  // the backup waits for holds, and not for loudness
    std::optional<BlobReferences::Pin> cover_pin;
    if (song.cover) cover_pin.emplace(library_.references, *song.cover);
    if (by_reference) {
      const auto held = library_.record(song.id);
      // Another version of the record, for the file that is referenced already.
      if (held && (*held)->song.audio == song.audio && (*held)->song.cover == song.cover)
        return library_.writer.store({song, (*held)->chunks, {}}, OnConflict::kMerge).has_value();
    }
    if (by_reference ? !is_hold || !formats::has_all_chunks(record)
                     : library_.references.is_arriving(song.audio))
      return false;
    if (song.cover && !library_.blobs.read_all(*song.cover, kCoverBytesMax)) return false;
    if (by_reference) return library_.writer.store(record, OnConflict::kMerge).has_value();
    return library_.orphans.adopt(record).value_or(false);
  });
}

core::Task<Result<ExaminedSong>> LocalSongStore::reread(core::SongId id, core::Deadline deadline) {
  auto open = [this, id]() -> Result<blobs::DiskFile> {
    KADENZA_TRY(const auto record, library_.record(id));
    return library_.open_audio(record->song.audio);
  };
  KADENZA_CO_TRY(const auto file, co_await core::run_on(library_.audio_waiters(), std::move(open)));
  const std::string no_uploader;
  KADENZA_CO_TRY(auto probe, co_await library_.media.probe(file.get(), no_uploader, deadline));
  media::interpret(probe);
  ExaminedSong read{.cover = std::move(probe.cover), .lyrics = std::move(probe.lyrics)};
  read.record.song.stream = probe.stream;
  read.record.song.tags = std::move(probe.tags);
  co_return read;
}

core::Task<Result<void>> LocalSongStore::check_cover(std::vector<std::uint8_t> image,
                                                     core::Deadline deadline) {
  constexpr std::uint32_t kTrialPixels = 16;
  if (!image_content_type(image).starts_with("image/")) {
    co_return core::fail(
        Errc::kUnsupportedMedia,
        core::message("cover_upload_invalid", "a cover must be a JPEG, PNG, GIF, BMP or WebP image"));
  }
  KADENZA_CO_TRY_VOID(co_await library_.media.resize(std::move(image), kTrialPixels, deadline));
  co_return Result<void>();
}

Result<void> LocalSongStore::check_expiry() const {
  if (!library_.options.are_folders_held || library_.options.are_folders_held()) return {};
  return core::fail(
      Errc::kUnavailable,
      core::message("expiry_needs_file_lists",
                    "Nothing is deleted from the trash until this node has read the file lists of all "
                    "library folders. Start the nodes that are offline."));
}

core::Task<Result<std::uint64_t>> LocalSongStore::superseded() {
  KADENZA_CO_TRY(const auto songs, co_await core::run_on(library_.options.blocking,
                                                         [this] { return library_.records.superseded(); }));
  co_return songs.size();
}

core::Task<Result<void>> LocalSongStore::hold_superseded() {
  KADENZA_CO_TRY(auto songs, co_await core::run_on(library_.options.blocking,
                                                   [this] { return library_.records.superseded(); }));
  Result<void> outcome;
  for (auto& song : songs) {
    auto held = co_await make_alternate(std::move(song));
    if (!held) outcome = std::move(held);
  }
  co_return outcome;
}

/// A file that is gone has nothing to hold. One that is corrupt is left for recovery to quarantine.
core::Task<Result<void>> LocalSongStore::make_alternate(core::Song superseded) {
  const auto file = co_await core::run_on(library_.options.audio,
                                          [&] { return library_.blobs.open_blob(superseded.audio); });
  if (!file && file.error().code != Errc::kNotFound) co_return std::unexpected(file.error());
  if (file) {
    const std::string no_uploader;
    const auto deadline = library_.options.clock->now() + std::chrono::minutes(2);
    const auto probe = co_await library_.media.probe(file->get(), no_uploader, deadline);
    if (probe) superseded.properties = probe->properties;
  }
  co_return co_await core::run_on(library_.options.audio, [&]() -> Result<void> {
    if (file) {
      KADENZA_TRY(const auto version, blobs::FileVersion::of(*file));
      superseded.size = version.size;
      if (superseded.cover && !library_.blobs.contains(*superseded.cover)) superseded.cover.reset();
      KADENZA_TRY_VOID(library_.orphans.adopt(core::song_hold({.song = superseded})));
    }
    return library_.records.release_superseded(superseded.id, superseded.audio);
  });
}

void LocalSongStore::note_alone() {
  library_.recovery.note_catalogue_complete();
}

std::uint64_t LocalSongStore::used_bytes() const {
  return library_.blobs.used_bytes();
}

std::uint64_t LocalSongStore::capacity_bytes() const {
  return library_.blobs.usable_bytes();
}

core::Task<Result<void>> LocalSongStore::purge(std::string folder, std::vector<core::Digest> files) {
  if (!library_.options.purge) co_return Result<void>();
  co_return co_await library_.options.purge(std::move(folder), std::move(files));
}

}  // namespace kadenza::services::library
