// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/reference_store.hpp"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "core/message_ids.hpp"
#include "services/blobs/posix_error.hpp"

namespace kadenza::services::blobs {
namespace {

using core::Errc;
using core::Result;

/// An empty folder is a mount point without its disk.
core::DiskState probe_folder(const std::filesystem::path& path, Disk::Probe depth) {
  // Network file systems answer the rest from a cache.
  struct statvfs usage {};
  if (depth != Disk::Probe::kLook && ::statvfs(path.c_str(), &usage) != 0) return core::DiskState::kMissing;
  DIR* entries = ::opendir(path.c_str());
  if (entries == nullptr) return core::DiskState::kMissing;
  bool used = false;
  while (const auto* entry = used ? nullptr : ::readdir(entries)) {
    const std::string_view name = entry->d_name;
    used = name != "." && name != "..";
  }
  ::closedir(entries);
  return used ? core::DiskState::kWorking : core::DiskState::kMissing;
}

std::unexpected<core::Error> no_such_file() {
  return core::fail(Errc::kNotFound, core::message("folder_file_not_found", "the file no longer exists"));
}

Result<FileVersion> version_of_descriptor(int descriptor) {
  struct stat status {};
  if (::fstat(descriptor, &status) != 0) return posix_failure(errno, "read the size of a file");
  if (!S_ISREG(status.st_mode)) return no_such_file();
  return FileVersion{status.st_dev, status.st_ino, static_cast<std::uint64_t>(status.st_size),
                     status.st_ctim.tv_sec * 1'000'000'000LL + status.st_ctim.tv_nsec};
}

core::Error reference_changed() {
  return {
      Errc::kUnavailable,
      core::message("folder_file_changed",
                    "the song's file has changed or is gone; try again after its folder has been scanned")};
}

Result<void> verify_uncached(int file, std::uint64_t first, std::span<const core::Digest> chunks) {
  (void)::posix_fadvise(file, static_cast<off_t>(first * core::kChunkBytes),
                        static_cast<off_t>(chunks.size() * core::kChunkBytes), POSIX_FADV_DONTNEED);
  std::vector<std::uint8_t> scratch(core::kChunkBytes);
  for (const auto& chunk : chunks) KADENZA_TRY_VOID(read_verified_chunk(file, first++, chunk, scratch));
  return {};
}

}  // namespace

Result<FileVersion> FileVersion::of(const DiskFile& file) {
  return file.run([](int descriptor) { return version_of_descriptor(descriptor); });
}

Result<ReferenceStore::OpenFile> ReferenceStore::Reader::open() {
  if (current_) return *current_;
  const auto offsets = store_.offsets_of(digest_);
  if (offsets.empty() && tried_.empty())
    return core::fail(Errc::kNotFound, "this node does not store that file");
  auto error = reference_changed();
  for (const auto offset : offsets) {
    if (std::ranges::contains(tried_, offset)) continue;
    tried_.push_back(offset);
    auto opened = store_.open_entry(offset);
    if (opened) return current_.emplace(std::move(*opened));
    if (opened.error().code == Errc::kUnavailable) error = std::move(opened).error();
  }
  return std::unexpected(std::move(error));
}

Result<std::size_t> ReferenceStore::Reader::read_chunk(std::uint64_t index, const core::Digest& expected,
                                                       std::span<std::uint8_t> out) {
  while (true) {
    KADENZA_TRY(const auto opened, open());
    auto length = read_verified_chunk(opened.file, index, expected, out);
    if (length) return length;
    if (length.error().detail.is(core::message_ids::kStoredChunkCorrupt)) {
      // The file may have been written to since it was opened.
      store_.note_failed(tried_.back(), FileVersion::of(opened.file).value_or(opened.version));
    }
    current_.reset();
  }
}

Result<std::unique_ptr<ReferenceStore>> ReferenceStore::open(std::filesystem::path log, core::Duration tick) {
  std::unique_ptr<ReferenceStore> store(new ReferenceStore(std::move(log), tick));
  KADENZA_TRY_VOID(store->log_.load(
      [&store](std::uint64_t offset, const Reference& reference) { store->insert(offset, reference); }));
  return store;
}

ReferenceStore::~ReferenceStore() {
  (void)flush();
  for (auto& [path, folder] : folders_) {
    if (folder.disk) folder.disk->stop();
  }
}

/// With the mutex held.
ReferenceStore::Folder& ReferenceStore::started_folder(const std::filesystem::path& path) {
  auto& folder = folders_[path];
  if (folder.disk) return folder;
  folder.disk =
      std::make_shared<Disk>(Disk::Options{.separate = true, .tick = tick_, .library_folder = path});
  folder.disk->watch([this] { notify(); });
  folder.disk->start([path](Disk::Probe depth) { return probe_folder(path, depth); });
  return folder;
}

void ReferenceStore::insert(std::uint64_t offset, const Reference& reference) {
  const std::lock_guard lock(mutex_);
  auto& folder = started_folder(reference.file.folder);
  ++folder.references;
  entries_.emplace(reference.digest, Entry{offset, &folder});
}

Result<ReferenceStore::OpenFile> ReferenceStore::open_file(const FolderFile& file) {
  std::unique_lock lock(mutex_);
  const auto folder = started_folder(file.folder);
  lock.unlock();
  if (folder.offline) return std::unexpected(folder_offline_error());
  if (folder.disk->state() == core::DiskState::kMissing) folder.disk->probe(Disk::Probe::kLook);
  auto work = [disk = folder.disk, path = file.folder / file.path]() -> Result<OpenFile> {
    // O_NONBLOCK, because the path may name a pipe by now.
    core::UniqueFd opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!opened && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP)) return no_such_file();
    if (!opened && (errno == EACCES || errno == EPERM)) {
      return core::fail(Errc::kForbidden,
                        core::message("folder_file_unreadable",
                                      "the node may not read the file; change the file's permissions"));
    }
    if (!opened) return posix_failure(errno, "open a file of a library folder");
    KADENZA_TRY(const auto version, version_of_descriptor(opened.get()));
    (void)::fcntl(opened.get(), F_SETFL, 0);
    return OpenFile{DiskFile(disk, std::move(opened)), version};
  };
  return folder.disk->run(Disk::Access::kRead, std::move(work));
}

Result<ReferenceStore::OpenFile> ReferenceStore::open_entry(std::uint64_t offset) {
  KADENZA_TRY(const auto reference, log_.read(offset));
  auto opened = open_file(reference.file);
  if (opened && opened->version.size != reference.size) opened = no_such_file();
  if (!opened) {
    const auto code = opened.error().code;
    if (code == Errc::kNotFound || code == Errc::kForbidden) note_failed(offset, {});
    return opened;
  }
  std::unique_lock lock(mutex_);
  const auto failed = failed_.find(offset);
  if (failed == failed_.end() || failed->second == opened->version) return opened;
  failed_.erase(failed);
  lock.unlock();
  notify();
  return opened;
}

void ReferenceStore::note_failed(std::uint64_t offset, const FileVersion& version) {
  std::unique_lock lock(mutex_);
  const bool is_new = failed_.insert_or_assign(offset, version).second;
  lock.unlock();
  if (!is_new) return;
  notify();
  request_scan(offset);
}

void ReferenceStore::request_scan(std::uint64_t offset) {
  const auto reference = log_.read(offset);
  const std::lock_guard lock(mutex_);
  if (reference) newly_failed_[reference->file.folder].insert(reference->file.path);
}

std::set<std::string> ReferenceStore::take_failed_files(const std::filesystem::path& folder) {
  const std::lock_guard lock(mutex_);
  return std::exchange(newly_failed_[folder], {});
}

void ReferenceStore::recheck() {
  std::unique_lock lock(mutex_);
  std::vector<std::uint64_t> failed;
  for (auto next = failed_.upper_bound(rechecked_); failed.size() < std::min(failed_.size(), kRecheckedMax);
       ++next) {
    if (next == failed_.end()) next = failed_.begin();
    rechecked_ = next->first;
    failed.push_back(rechecked_);
  }
  std::vector<std::shared_ptr<Disk>> disks;
  for (const auto& [path, folder] : folders_) {
    if (folder.disk) disks.push_back(folder.disk);
  }
  lock.unlock();
  for (const auto& disk : disks) {
    if (core::is_readable(disk->state())) disk->probe(Disk::Probe::kLook);
  }
  for (const auto offset : failed) {
    const auto reference = log_.read(offset);
    if (!reference) continue;
    const auto offsets = offsets_of(reference->digest);
    if (std::ranges::contains(offsets, offset)) {
      (void)open_entry(offset);
    } else {
      const std::lock_guard relock(mutex_);
      failed_.erase(offset);
    }
  }
}

Result<void> ReferenceStore::verify(const core::SongRecord& record, std::uint64_t first,
                                    std::uint64_t count) {
  std::vector<core::Digest> chunks;
  for (auto i = first; i < first + count && i < record.chunks.size(); ++i) chunks.push_back(record.chunks[i]);
  Result<void> outcome;
  for (const auto offset : offsets_of(record.song.audio)) {
    const auto opened = open_entry(offset);
    if (!opened) {
      if (opened.error().code != Errc::kNotFound) outcome = std::unexpected(opened.error());
      continue;
    }
    auto read = opened->file.run([first, chunks](int file) { return verify_uncached(file, first, chunks); });
    if (read) continue;
    if (read.error().detail.is(core::message_ids::kStoredChunkCorrupt)) {
      note_failed(offset, FileVersion::of(opened->file).value_or(opened->version));
    } else if (read.error().code == Errc::kCorrupted) {
      request_scan(offset);
    } else {
      outcome = std::move(read);
    }
  }
  return outcome;
}

std::vector<std::uint64_t> ReferenceStore::offsets_of(const core::Digest& digest) const {
  const std::lock_guard lock(mutex_);
  std::vector<std::uint64_t> offsets;
  for (auto [entry, end] = entries_.equal_range(digest); entry != end; ++entry)
    offsets.push_back(entry->second.offset);
  std::ranges::sort(offsets, {}, [this](auto offset) { return std::pair(failed_.contains(offset), offset); });
  return offsets;
}

Result<std::optional<ReferenceStore::Found>> ReferenceStore::find(const core::Digest& digest,
                                                                  const FolderFile& file) const {
  for (const auto offset : offsets_of(digest)) {
    KADENZA_TRY(auto reference, log_.read(offset));
    if (reference.file == file) return Found{offset, std::move(reference)};
  }
  return std::nullopt;
}

Result<void> ReferenceStore::add(const Reference& reference) {
  const std::lock_guard writing(log_mutex_);
  KADENZA_TRY(const auto found, find(reference.digest, reference.file));
  if (found) {
    const std::lock_guard lock(mutex_);
    failed_.erase(found->offset);
    return {};
  }
  KADENZA_TRY(const auto offset, log_.add(reference));
  insert(offset, reference);
  return {};
}

Result<void> ReferenceStore::move(const core::Digest& digest, const FolderFile& from, const FolderFile& to) {
  KADENZA_TRY(const auto found, find(digest, from));
  if (!found) return core::fail(Errc::kNotFound, "the file is not referenced");
  KADENZA_TRY_VOID(add({digest, found->reference.size, to}));
  return from == to ? Result<void>() : remove(digest, from);
}

Result<void> ReferenceStore::remove(const core::Digest& digest, const FolderFile& file) {
  std::shared_ptr<Disk> unused;
  {
    const std::lock_guard writing(log_mutex_);
    KADENZA_TRY(const auto found, find(digest, file));
    if (!found) return {};
    KADENZA_TRY_VOID(log_.remove(found->offset));
    const std::lock_guard lock(mutex_);
    auto entry = entries_.equal_range(digest).first;
    while (entry->second.offset != found->offset) ++entry;
    if (--entry->second.folder->references == 0) unused = std::move(entry->second.folder->disk);
    entries_.erase(entry);
    failed_.erase(found->offset);
  }
  if (unused) unused->stop();
  return {};
}

Result<void> ReferenceStore::flush() {
  const std::lock_guard writing(log_mutex_);
  return log_.sync();
}

Result<std::vector<Reference>> ReferenceStore::references_in(const std::filesystem::path& folder) const {
  std::vector<std::uint64_t> offsets;
  {
    const std::lock_guard lock(mutex_);
    const auto found = folders_.find(folder);
    if (found == folders_.end()) return {};
    for (const auto& [digest, entry] : entries_) {
      if (entry.folder == &found->second) offsets.push_back(entry.offset);
    }
  }
  std::vector<Reference> references;
  for (const auto offset : offsets) {
    KADENZA_TRY(auto reference, log_.read(offset));
    references.push_back(std::move(reference));
  }
  return references;
}

ReferenceState ReferenceStore::state(const core::Digest& digest) const {
  const std::lock_guard lock(mutex_);
  auto state = ReferenceState::kNone;
  for (auto [entry, end] = entries_.equal_range(digest); entry != end; ++entry) {
    const auto& [offset, folder] = entry->second;
    if (!folder->offline && core::is_readable(folder->disk->state()) && !failed_.contains(offset))
      return ReferenceState::kAvailable;
    state = ReferenceState::kUnavailable;
  }
  return state;
}

bool ReferenceStore::contains(const core::Digest& digest) const {
  const std::lock_guard lock(mutex_);
  return entries_.contains(digest);
}

bool ReferenceStore::empty() const {
  const std::lock_guard lock(mutex_);
  return entries_.empty();
}

void ReferenceStore::set_offline(const std::filesystem::path& folder, bool offline) {
  std::unique_lock lock(mutex_);
  const bool changed = std::exchange(folders_[folder].offline, offline) != offline;
  lock.unlock();
  if (changed) notify();
}

void ReferenceStore::watch(std::function<void()> listener) {
  const std::lock_guard lock(listener_mutex_);
  listener_ = std::move(listener);
}

void ReferenceStore::notify() {
  const std::lock_guard lock(listener_mutex_);
  if (listener_) listener_();
}

}  // namespace kadenza::services::blobs
