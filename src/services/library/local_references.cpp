// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_references.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "services/blobs/chunk_hasher.hpp"
#include "services/formats/song_limits.hpp"
#include "services/library/local_upload.hpp"
#include "services/library/parts.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Task;

namespace {

/// Also how many songs of a scan can share a database commit.
constexpr std::size_t kFolderWaiters = 32;
/// Half of them, so that the others prepare the next commit meanwhile.
constexpr std::size_t kSongsPerCommit = kFolderWaiters / 2;
constexpr auto kCommitDelayMax = std::chrono::milliseconds(50);
/// A larger file takes longer to read than to commit alone.
constexpr std::uint64_t kBatchedFileBytesMax = std::uint64_t{1} << 20;
constexpr std::uint64_t kHashedAtOnce = std::uint64_t{4} << 20;
/// For more files, one listing of the store is faster than a lookup of each.
constexpr std::size_t kLookedUpMax = 2000;

std::unexpected<core::Error> changed_while_read() {
  return core::fail(Errc::kConflict,
                    core::message("folder_file_busy", "the file changed while it was read; scan it again"));
}

/// Hashes in pieces, so that a hung mount is noticed within a piece.
Result<blobs::BlobInfo> hash_referenced(const blobs::ReferenceStore::OpenFile& opened,
                                        const std::function<Result<void>()>& between) {
  const auto size = opened.version.size;
  const auto hasher = std::make_shared<blobs::ChunkHasher>();
  for (std::uint64_t offset = 0; offset < size; offset += kHashedAtOnce) {
    KADENZA_TRY_VOID(between());
    auto piece = [hasher, offset, end = std::min(size, offset + kHashedAtOnce)](int file) -> Result<void> {
      std::vector<std::uint8_t> buffer(std::min<std::uint64_t>(end - offset, core::kChunkBytes));
      for (auto at = offset; at < end; at += core::kChunkBytes) {
        const auto chunk = std::span(buffer).first(std::min<std::uint64_t>(end - at, buffer.size()));
        const auto got = blobs::read_at(file, at, chunk);
        if (!got) return std::unexpected(got.error());
        if (*got < chunk.size()) return changed_while_read();
        hasher->update(chunk);
      }
      return {};
    };
    KADENZA_TRY_VOID(opened.file.run(std::move(piece)));
  }
  auto digests = hasher->finish();
  return blobs::BlobInfo{digests.whole, size, std::move(digests.chunks)};
}

/// Every byte is handed out of a chunk that has been verified in memory: the file may change at any moment.
class ReferenceStream final : public core::AudioStream {
 public:
  ReferenceStream(std::shared_ptr<const core::SongRecord> record, blobs::ReferenceStore::Reader reader,
                  core::ByteRange range, boost::asio::any_io_executor waiters)
      : record_(std::move(record)), reader_(std::move(reader)), left_(range), waiters_(std::move(waiters)) {}

  Task<Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline /*deadline*/) override {
    if (left_.length == 0 || out.empty()) co_return std::size_t{0};
    if (!unread_.empty()) co_return take(out);
    co_return co_await core::run_on(waiters_, [this, out] { return fill(out); });
  }

 private:
  std::size_t take(std::span<std::uint8_t> out) {
    const auto count = std::min<std::uint64_t>({out.size(), unread_.size(), left_.length});
    std::copy_n(unread_.begin(), count, out.begin());
    unread_ = unread_.subspan(count);
    left_ = {left_.offset + count, left_.length - count};
    return count;
  }

  Result<std::size_t> fill(std::span<std::uint8_t> out) {
    std::size_t filled = 0;
    while (filled < out.size() && left_.length > 0) {
      const auto index = left_.offset / core::kChunkBytes;
      const auto inside = left_.offset % core::kChunkBytes;
      const auto length = reader_.read_chunk(index, record_->chunks[index], chunk_);
      // The next call reports the failure, so that a failover continues at the right byte.
      if (!length && filled > 0) break;
      if (!length) return std::unexpected(length.error());
      if (*length <= inside) return core::fail(Errc::kCorrupted, "the audio file is too short");
      unread_ = std::span(chunk_).subspan(inside, *length - inside);
      filled += take(out.subspan(filled));
    }
    return filled;
  }

  const std::shared_ptr<const core::SongRecord> record_;
  blobs::ReferenceStore::Reader reader_;
  core::ByteRange left_;
  const boost::asio::any_io_executor waiters_;
  std::vector<std::uint8_t> chunk_ = std::vector<std::uint8_t>(core::kChunkBytes);
  std::span<const std::uint8_t> unread_;  ///< of `chunk_`
};

}  // namespace

class LocalReferences::File final : public IncomingFile {
 public:
  File(LocalLibrary::Parts& library, blobs::FolderFile place, blobs::ReferenceStore::OpenFile opened,
       blobs::BlobInfo info, std::string owner)
      : library_(library),
        place_(std::move(place)),
        opened_(std::move(opened)),
        info_(std::move(info)),
        owner_(std::move(owner)) {
    if (info_.size <= kBatchedFileBytesMax) ticket_.emplace(library_.folder_files.commits_);
  }

  core::Digest audio() const override { return info_.digest; }
  std::vector<core::Digest> chunks() const override { return info_.chunks; }

  Task<Result<ExaminedSong>> examine(core::TagOverrides overrides, core::Deadline deadline) override {
    KADENZA_CO_TRY_VOID(co_await hash_packets(deadline));
    co_return examined_song(*probe_, std::move(overrides), info_);
  }

  Task<Result<media::PacketHash>> hash_packets(core::Deadline deadline) override {
    if (info_.size == 0) co_return core::fail(Errc::kUnsupportedMedia, empty_file_message());
    if (!probe_) {
      auto probed = co_await library_.media.probe(opened_.file.get(), owner_, deadline);
      // A file that is still being written looks damaged, and its tags may not be those that were hashed.
      KADENZA_CO_TRY_VOID(
          co_await core::run_on(library_.folder_files.waiters(), [this] { return check_unchanged(); }));
      KADENZA_CO_TRY(probe_, std::move(probed));
    }
    co_return probe_->packets;
  }

  Task<Result<std::vector<std::uint8_t>>> read(core::ByteRange range) const override {
    co_return co_await core::run_on(library_.folder_files.waiters(),
                                    [file = opened_.file, range] { return blobs::read_range(file, range); });
  }

  Task<Result<void>> verify_audio(core::Deadline deadline) override {
    auto verified = co_await library_.media.verify(opened_.file.get(), deadline);
    KADENZA_CO_TRY_VOID(
        co_await core::run_on(library_.folder_files.waiters(), [this] { return check_unchanged(); }));
    co_return verified;
  }

  Task<Result<void>> refer() override {
    co_return co_await core::run_on(library_.folder_files.waiters(), [this]() -> Result<void> {
      KADENZA_TRY_VOID(library_.reference_store->add({info_.digest, info_.size, place_}));
      library_.folder_files.announce(info_.digest);
      return {};
    });
  }

  Task<Result<HeldSong>> commit(core::SongRecord record, std::optional<core::Image> cover,
                                OnConflict on_conflict, core::Deadline deadline) override {
    co_return co_await core::run_on(library_.folder_files.waiters(), [&]() -> Result<HeldSong> {
      KADENZA_TRY_VOID(library_.in_time(deadline));
      return store(record, cover, on_conflict);
    });
  }

 private:
  Result<void> check_unchanged() const {
    KADENZA_TRY(const auto version, blobs::FileVersion::of(opened_.file));
    if (version != opened_.version) return changed_while_read();
    return {};
  }

  Result<HeldSong> store(const core::SongRecord& record, const std::optional<core::Image>& cover,
                         OnConflict on_conflict) {
    const auto& song = record.song;
    if (info_.digest != song.audio || info_.size != song.size || info_.chunks != record.chunks)
      return core::fail(Errc::kCorrupted, "the file does not match the song's record");
    std::optional<BlobReferences::Pin> cover_pin;
    if (song.cover) {
      if (!cover || core::sha256(cover->bytes) != *song.cover)
        return core::fail(Errc::kCorrupted, "the cover does not match the song's record");
      cover_pin.emplace(library_.references, *song.cover);
      // The tracks of an album share one, and storing it again would sync the disk for each.
      if (!library_.blobs.contains(*song.cover)) KADENZA_TRY_VOID(library_.blobs.put(cover->bytes));
    }
    if (probe_ && !song.attachment) library_.analyser.note_probe(info_.digest, opened_, *probe_);
    if (ticket_) ticket_->wait();
    const bool known = library_.reference_store->contains(song.audio);
    KADENZA_TRY_VOID(library_.reference_store->add({info_.digest, info_.size, place_}));
    auto held = library_.writer.store(record, on_conflict);
    cover_pin.reset();
    if (held && held->added) return held;
    if (song.cover) library_.references.remove_if_unused(*song.cover, blobs::Removal::kAbandoned);
    if (held && held->song.audio == song.audio) {
      library_.folder_files.announce(song.audio);
    } else if (!known) {
      (void)library_.reference_store->remove(song.audio, place_);
    }
    return held;
  }

  LocalLibrary::Parts& library_;
  const blobs::FolderFile place_;
  const blobs::ReferenceStore::OpenFile opened_;
  const blobs::BlobInfo info_;
  const std::string owner_;
  std::optional<media::Probe> probe_;
  std::optional<CommitGate::Ticket> ticket_;
};

LocalReferences::LocalReferences(LocalLibrary::Parts& library)
    : library_(library), commits_(std::make_shared<CommitGate>(kSongsPerCommit, kCommitDelayMax)) {}

boost::asio::any_io_executor LocalReferences::waiters() {
  std::call_once(started_, [this] { waiters_.emplace(kFolderWaiters); });
  return waiters_->get_executor();
}

void LocalReferences::join() {
  if (waiters_) waiters_->join();
}

Task<Result<std::shared_ptr<IncomingFile>>> LocalReferences::open(blobs::FolderFile file, std::string owner,
                                                                  core::Deadline deadline) {
  const std::function<Result<void>()> between = [this, deadline] {
    library_.analyser.note_arrival();
    return library_.in_time(deadline);
  };
  co_return co_await core::run_on(waiters(), [&]() -> Result<std::shared_ptr<IncomingFile>> {
    KADENZA_TRY(auto opened, library_.reference_store->open_file(file));
    if (const auto limit = formats::kSongBytesMax; opened.version.size > limit) {
      return core::fail(
          Errc::kTooLarge,
          core::message("file_too_large", "the file exceeds this node's size limit of {} bytes", limit));
    }
    KADENZA_TRY(auto info, hash_referenced(opened, between));
    return std::make_shared<File>(library_, std::move(file), std::move(opened), std::move(info),
                                  std::move(owner));
  });
}

Task<Result<void>> LocalReferences::flush() {
  co_return co_await core::run_on(library_.options.blocking,
                                  [this] { return library_.reference_store->flush(); });
}

Task<Result<void>> LocalReferences::move(blobs::FolderFile from, blobs::FolderFile to, core::Digest audio) {
  co_return co_await core::run_on(waiters(), [&] { return library_.reference_store->move(audio, from, to); });
}

Task<Result<void>> LocalReferences::forget(blobs::FolderFile file, core::Digest audio) {
  co_return co_await core::run_on(waiters(), [&] { return library_.reference_store->remove(audio, file); });
}

Task<Result<std::vector<blobs::Reference>>> LocalReferences::references_in(std::filesystem::path folder) {
  co_return co_await core::run_on(waiters(), [&] { return library_.reference_store->references_in(folder); });
}

std::set<std::string> LocalReferences::take_failed_files(const std::filesystem::path& folder) {
  return library_.reference_store->take_failed_files(folder);
}

void LocalReferences::set_offline(const std::filesystem::path& folder, bool offline) {
  library_.reference_store->set_offline(folder, offline);
}

blobs::ReferenceState LocalReferences::state(const core::Digest& audio) const {
  return library_.reference_store->state(audio);
}

Task<void> LocalReferences::recheck() {
  co_await core::run_on(waiters(), [this] { library_.reference_store->recheck(); });
}

Task<Result<std::vector<bool>>> LocalReferences::stored(std::vector<core::Digest> audio) {
  co_return co_await core::run_on(library_.options.audio, [&]() -> Result<std::vector<bool>> {
    std::vector<bool> found;
    found.reserve(audio.size());
    if (audio.size() > kLookedUpMax) {
      std::vector<core::Digest> all;
      KADENZA_TRY_VOID(library_.blobs.for_each([&all](const core::Digest& file) {
        all.push_back(file);
        return true;
      }));
      std::ranges::sort(all);
      for (const auto& digest : audio) found.push_back(std::ranges::binary_search(all, digest));
      return found;
    }
    for (const auto& digest : audio) {
      KADENZA_TRY(const bool has, library_.blobs.has(digest));
      found.push_back(has);
    }
    return found;
  });
}

Task<Result<FileReferences::Listing>> LocalReferences::inventory() {
  if (library_.reference_store->empty()) co_return Listing();
  co_await recheck();  // a member may be removed on this count, so a folder that has just gone must not be in
                       // it
  co_return co_await core::run_on(library_.options.blocking, [this]() -> Result<Listing> {
    Listing listing;
    KADENZA_TRY_VOID(library_.records.for_each_file([&](const core::Song& song) {
      const auto found = state(song.audio);
      if (found == blobs::ReferenceState::kNone) return;
      auto& list = found == blobs::ReferenceState::kAvailable ? listing.available : listing.unavailable;
      list.push_back(copy_fingerprint(song));
    }));
    std::ranges::sort(listing.available);
    std::ranges::sort(listing.unavailable);
    return listing;
  });
}

bool LocalReferences::is_reference(const core::Digest& audio) const {
  return library_.reference_store->contains(audio) && !library_.blobs.contains(audio);
}

Result<std::unique_ptr<core::AudioStream>> LocalReferences::stream(
    std::shared_ptr<const core::SongRecord> record, core::ByteRange range) {
  blobs::ReferenceStore::Reader reader(*library_.reference_store, record->song.audio);
  KADENZA_TRY_VOID(reader.open());
  return std::make_unique<ReferenceStream>(std::move(record), std::move(reader), range, waiters());
}

Result<void> LocalReferences::verify_chunks(const core::SongRecord& record, std::uint64_t first,
                                            std::uint64_t count) {
  blobs::ReferenceStore::Reader reader(*library_.reference_store, record.song.audio);
  std::vector<std::uint8_t> scratch(core::kChunkBytes);
  const auto end = std::min<std::uint64_t>(record.chunks.size(), first + count);
  for (auto chunk = first; chunk < end; ++chunk)
    KADENZA_TRY_VOID(reader.read_chunk(chunk, record.chunks[chunk], scratch));
  return {};
}

Task<Result<void>> LocalReferences::verify(core::SongId id) {
  co_return co_await core::run_on(waiters(), [this, id]() -> Result<void> {
    KADENZA_TRY(const auto record, library_.record(id));
    KADENZA_TRY(const auto own, library_.blobs.open_blob(record->song.audio));
    KADENZA_TRY(const auto own_version, blobs::FileVersion::of(own));
    // One file must be whole by itself, and be no link to the file that would be deleted.
    blobs::ReferenceStore::Reader reader(*library_.reference_store, record->song.audio);
    KADENZA_TRY(const auto opened, reader.open());
    if (opened.version.device == own_version.device && opened.version.inode == own_version.inode)
      return core::fail(Errc::kConflict, "the file in the library folder is a link to the stored file");
    std::vector<std::uint8_t> scratch(core::kChunkBytes);
    for (std::size_t chunk = 0; chunk < record->chunks.size(); ++chunk)
      KADENZA_TRY_VOID(blobs::read_verified_chunk(opened.file, chunk, record->chunks[chunk], scratch));
    KADENZA_TRY(const auto after, blobs::FileVersion::of(opened.file));
    if (after != opened.version) return changed_while_read();
    return {};
  });
}

Task<Result<void>> LocalReferences::release(core::Digest audio) {
  co_return co_await core::run_on(library_.options.audio, [this, audio]() -> Result<void> {
    if (!library_.reference_store->contains(audio))
      return core::fail(Errc::kNotFound, "the file is not referenced");
    KADENZA_TRY_VOID(library_.reference_store->flush());
    KADENZA_TRY_VOID(library_.references.remove_duplicate(audio));
    library_.open_blobs.erase(audio);
    announce(audio);
    return {};
  });
}

void LocalReferences::announce(const core::Digest& audio) {
  const auto rows = library_.catalogue.songs_with_audio(audio);
  if (!rows) return;
  for (const auto& row : *rows) {
    const auto record = library_.record(row.id);
    if (record && (*record)->song.audio == audio) library_.song_store.note_referenced((*record)->song);
  }
}

}  // namespace kadenza::services::library
