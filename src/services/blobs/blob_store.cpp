// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/blob_store.hpp"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "core/check.hpp"
#include "core/message_ids.hpp"
#include "core/sha256.hpp"
#include "services/blobs/audio_folder.hpp"
#include "services/blobs/posix_error.hpp"
#include "services/blobs/staging_file.hpp"
#include "services/blobs/store_state.hpp"

namespace kadenza::services::blobs {

namespace {

using Access = Disk::Access;

core::Result<std::vector<std::uint8_t>> read_whole_blob(int file, const core::Digest& digest,
                                                        std::uint64_t bytes_max) {
  struct stat status {};
  if (::fstat(file, &status) != 0) return posix_failure(errno, "read the size of a stored file");
  if (static_cast<std::uint64_t>(status.st_size) > bytes_max) {
    return core::fail(core::Errc::kTooLarge,
                      fmt::format("the stored file is {} bytes, over the limit of {} for a single read",
                                  status.st_size, bytes_max));
  }
  std::vector<std::uint8_t> bytes(static_cast<std::size_t>(status.st_size));
  KADENZA_TRY(const auto got, read_at(file, 0, bytes));
  if (got != bytes.size() || core::sha256(bytes) != digest)
    return core::fail(core::Errc::kCorrupted,
                      core::message("stored_file_corrupt",
                                    "a stored file does not match its hash; its disk may be failing"));
  return bytes;
}

template <class Read>
core::Result<std::size_t> read_into(const DiskFile& file, std::span<std::uint8_t> out, Read read) {
  if (!file.may_hang()) return file.run([&](int descriptor) { return read(descriptor, out); });
  // An abandoned read must not write into the caller's memory.
  const auto buffer = std::make_shared<std::vector<std::uint8_t>>(out.size());
  auto got = file.run([buffer, read](int descriptor) { return read(descriptor, *buffer); });
  if (got) std::copy_n(buffer->begin(), *got, out.begin());
  return got;
}

}  // namespace

Staging::Staging(std::shared_ptr<Disk> disk, std::shared_ptr<StagingFile> file) noexcept
    : disk_(std::move(disk)), file_(std::move(file)) {}
Staging::Staging(Staging&&) noexcept = default;
Staging& Staging::operator=(Staging&&) noexcept = default;
Staging::~Staging() = default;

template <class Work>
auto Staging::on_disk(Access access, Work work) {
  using Outcome = decltype(work(*file_));
  if (!file_) return Outcome(std::unexpect, disk_failure_);
  auto outcome = disk_->run(access, [file = file_, owned = std::move(work)] { return owned(*file); });
  if (!outcome && outcome.error().code == core::Errc::kUnavailable) {
    disk_failure_ = outcome.error();
    file_.reset();
  }
  return outcome;
}

core::Result<void> Staging::append(std::span<const std::uint8_t> bytes) {
  return append_hashed(bytes, {});
}

core::Result<void> Staging::append_hashed(std::span<const std::uint8_t> bytes,
                                          std::span<const core::Digest> chunks) {
  if (disk_->is_separate()) {
    // An abandoned write must not read the caller's memory.
    KADENZA_TRY_VOID(
        on_disk(Access::kWrite, [own_bytes = std::vector(bytes.begin(), bytes.end()),
                                 own_chunks = std::vector(chunks.begin(), chunks.end())](StagingFile& file) {
          return file.append(own_bytes, own_chunks);
        }));
  } else {
    KADENZA_TRY_VOID(on_disk(Access::kWrite, [&](StagingFile& file) { return file.append(bytes, chunks); }));
  }
  size_ += bytes.size();
  return {};
}

bool Staging::has_overflowed() const noexcept {
  return file_ && file_->has_overflowed();
}

core::Result<DiskFile> Staging::reader() {
  return on_disk(Access::kWrite, [disk = disk_](StagingFile& file) -> core::Result<DiskFile> {
    KADENZA_TRY(auto opened, file.reader());
    return DiskFile(disk, std::move(opened));
  });
}

void Staging::write_back() {
  if (file_) file_->write_back();
}

core::Result<BlobInfo> Staging::describe() {
  if (!file_) return std::unexpected(disk_failure_);
  return file_->describe();
}

core::Result<BlobInfo> Staging::commit() {
  return on_disk(Access::kWrite, [](StagingFile& file) { return file.commit(); });
}

BlobStore::BlobStore(std::shared_ptr<Disk> disk, std::shared_ptr<AudioFolder> folder) noexcept
    : disk_(std::move(disk)), folder_(std::move(folder)) {}
BlobStore::BlobStore(BlobStore&&) noexcept = default;

BlobStore::~BlobStore() {
  if (!disk_) return;
  // The folder's lock is released when the last probe has let go of it, which stop() waits for.
  folder_.reset();
  disk_->stop();
}

bool BlobStore::is_separate(const std::filesystem::path& folder) {
  struct stat own {
  }, parent{};
  return ::lstat(folder.c_str(), &own) == 0 &&
         (S_ISLNK(own.st_mode) ||
          (::stat(folder.parent_path().c_str(), &parent) == 0 && parent.st_dev != own.st_dev));
}

core::Result<BlobStore> BlobStore::open(Options options) {
  auto disk = std::make_shared<Disk>(Disk::Options{.separate = is_separate(options.folder)});
  auto folder = std::make_shared<AudioFolder>(std::move(options), disk);
  KADENZA_TRY_VOID(folder->open());
  disk->start([folder](Disk::Probe depth) { return folder->probe(depth); });
  return BlobStore(std::move(disk), std::move(folder));
}

template <class Work>
auto BlobStore::on_disk(Access access, Work work) const {
  using Outcome = decltype(work(std::shared_ptr<StoreState>()));
  return disk_->run(access, [folder = folder_, owned = std::move(work)]() -> Outcome {
    KADENZA_TRY(const auto state, folder->current());
    return owned(state);
  });
}

core::Result<Staging> BlobStore::stage(std::optional<std::uint64_t> expected_size,
                                       std::optional<core::Digest> content, bool may_overflow) {
  return on_disk(
      Access::kWrite,
      [disk = disk_, expected_size, content, may_overflow](const auto& state) -> core::Result<Staging> {
        const bool rewrites = content && state->contains(*content).value_or(false);
        KADENZA_TRY(auto file, StagingFile::create(state, expected_size, rewrites, may_overflow));
        return Staging(disk, disk->share(std::move(file)));
      });
}

core::Result<BlobInfo> BlobStore::put(std::span<const std::uint8_t> bytes) {
  KADENZA_TRY(auto staging, stage(bytes.size(), core::sha256(bytes)));
  KADENZA_TRY_VOID(staging.append(bytes));
  return staging.commit();
}

core::Result<void> BlobStore::put_unless_stored(const core::Digest& digest,
                                                std::span<const std::uint8_t> bytes) {
  if (const auto file = open_blob(digest)) {
    std::vector<std::uint8_t> stored(bytes.size() + 1);
    stored.resize(read_at(*file, 0, stored).value_or(stored.size()));
    if (std::ranges::equal(stored, bytes))
      return on_disk(Access::kWrite, [digest](const auto& state) { return state->sync_folder_of(digest); });
  }
  KADENZA_TRY_VOID(put(bytes));
  return {};
}

core::Result<bool> BlobStore::has(const core::Digest& digest) const {
  return on_disk(Access::kRead, [digest](const auto& state) { return state->contains(digest); });
}

void BlobStore::recount(const core::Digest& digest) {
  (void)on_disk(Access::kRead, [digest](const auto& state) {
    state->recount(digest);
    return core::Result<void>();
  });
}

core::Result<DiskFile> BlobStore::open_blob(const core::Digest& digest) const {
  return on_disk(Access::kRead, [disk = disk_, digest](const auto& state) -> core::Result<DiskFile> {
    KADENZA_TRY(auto file, state->open_blob(digest));
    return DiskFile(disk, std::move(file));
  });
}

core::Result<std::vector<std::uint8_t>> BlobStore::read_all(const core::Digest& digest,
                                                            std::uint64_t bytes_max) const {
  KADENZA_TRY(const auto file, open_blob(digest));
  return file.run([digest, bytes_max](int blob) { return read_whole_blob(blob, digest, bytes_max); });
}

core::Result<void> BlobStore::remove(const core::Digest& digest, Removal reason) {
  return on_disk(Access::kWrite,
                 [digest, reason](const auto& state) { return state->remove(digest, reason); });
}

core::Result<std::shared_ptr<StoreState>> BlobStore::open_state() const {
  return folder_->current();
}

core::Result<void> BlobStore::quarantine(const core::Digest& digest, std::string_view extension) {
  return on_disk(Access::kWrite, [digest, suffix = std::string(extension)](const auto& state) {
    return state->quarantine(digest, suffix);
  });
}

core::Result<void> BlobStore::for_each(const std::function<bool(const core::Digest&)>& visit) const {
  for (unsigned folder = 0; folder < StoreState::kFolders; ++folder) {
    KADENZA_TRY(const auto digests,
                on_disk(Access::kRead, [folder](const auto& state) { return state->list(folder); }));
    for (const auto& digest : digests) {
      if (!visit(digest)) return {};
    }
  }
  return {};
}

std::uint64_t BlobStore::used_bytes() const {
  return folder_->used_bytes();
}

std::uint64_t BlobStore::capacity_bytes() const noexcept {
  return folder_->capacity_bytes();
}

std::uint64_t BlobStore::usable_bytes() const {
  if (!core::is_writable(disk_->state())) return capacity_bytes();
  const auto space = folder_->space();
  const auto used = used_bytes();
  const auto deficit = space.reserve / 2 - std::min(space.reserve / 2, space.available);
  return std::min(capacity_bytes(), used + space.free() - std::min(used, deficit));
}

core::DiskStatus BlobStore::status() const {
  const auto state = disk_->state();
  const auto within_capacity = capacity_bytes() - std::min(capacity_bytes(), used_bytes());
  return {state, core::is_writable(state) ? std::min(within_capacity, folder_->space().free()) : 0};
}

bool BlobStore::is_full_only_for_readers() const {
  const auto look = [folder = folder_]() -> core::Result<bool> { return folder->is_full_only_for_readers(); };
  return disk_->state() == core::DiskState::kFull && disk_->run(Access::kRead, look).value_or(false);
}

core::Result<std::size_t> read_at(int file, std::uint64_t offset, std::span<std::uint8_t> out) {
  std::size_t filled = 0;
  while (filled < out.size()) {
    const auto got =
        ::pread(file, out.data() + filled, out.size() - filled, static_cast<off_t>(offset + filled));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EIO)
      return core::fail(core::Errc::kCorrupted,
                        core::message(core::message_ids::kStoredFileUnreadable,
                                      "a stored file cannot be read; its disk may be failing"));
    if (got < 0) return posix_failure(errno, "read a stored file");
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  return filled;
}

core::Result<std::size_t> read_verified_chunk(int blob, std::uint64_t index, const core::Digest& expected,
                                              std::span<std::uint8_t> out) {
  KADENZA_CHECK(out.size() >= core::kChunkBytes);
  const auto chunk = out.first(core::kChunkBytes);
  KADENZA_TRY(const auto length, read_at(blob, index * core::kChunkBytes, chunk));
  if (length == 0 || core::sha256(chunk.first(length)) != expected) {
    return core::fail(
        core::Errc::kCorrupted,
        core::message(core::message_ids::kStoredChunkCorrupt,
                      "chunk {} of a stored file does not match its hash; its disk may be failing", index));
  }
  return length;
}

core::Result<std::vector<std::uint8_t>> read_range(int file, core::ByteRange range) {
  struct stat status {};
  if (::fstat(file, &status) != 0) return posix_failure(errno, "read the size of a file");
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (range.offset > size || range.length > size - range.offset) {
    return core::fail(core::Errc::kInvalidArgument,
                      fmt::format("the file is {} bytes long; bytes {} to {} are out of range", size,
                                  range.offset, range.offset + range.length));
  }
  std::vector<std::uint8_t> bytes(range.length);
  KADENZA_TRY(const auto got, read_at(file, range.offset, bytes));
  if (got != bytes.size())
    return core::fail(core::Errc::kCorrupted, "the file was truncated while being read");
  return bytes;
}

core::Result<std::size_t> read_at(const DiskFile& file, std::uint64_t offset, std::span<std::uint8_t> out) {
  return read_into(file, out, [offset](int descriptor, std::span<std::uint8_t> into) {
    return read_at(descriptor, offset, into);
  });
}

core::Result<std::size_t> read_verified_chunk(const DiskFile& blob, std::uint64_t index,
                                              const core::Digest& expected, std::span<std::uint8_t> out) {
  return read_into(blob, out, [index, expected](int descriptor, std::span<std::uint8_t> into) {
    return read_verified_chunk(descriptor, index, expected, into);
  });
}

core::Result<std::vector<std::uint8_t>> read_range(const DiskFile& file, core::ByteRange range) {
  return file.run([range](int descriptor) { return read_range(descriptor, range); });
}

}  // namespace kadenza::services::blobs
