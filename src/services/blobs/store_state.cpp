// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/store_state.hpp"

#include <cerrno>
#include <filesystem>
#include <functional>

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

#include "core/disk_id.hpp"
#include "core/file_hash.hpp"
#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "core/sha256.hpp"
#include "rules/journal/attic_space.hpp"
#include "rules/journal/journal.hpp"
#include "services/blobs/posix_error.hpp"

namespace kadenza::services::blobs {
namespace {

constexpr std::string_view kBase32 = "abcdefghijklmnopqrstuvwxyz234567";
constexpr std::uint64_t kMebibyte = 1 << 20;

/// Of the process, because transfers that began before a disk was unplugged may still delete their files.
std::atomic<std::uint64_t> next_staging_name{0};

unsigned folder_of(const core::Digest& digest) {
  return static_cast<unsigned>(digest.bytes[0]) << 2 | digest.bytes[1] >> 6;
}

std::string folder_name(unsigned folder) {
  return {kBase32[folder >> 5], kBase32[folder & 31]};
}

std::string blob_path(const core::Digest& digest) {
  const auto text = digest.text();
  return fmt::format("{}/{}", text.substr(0, 2), text);
}

core::Result<core::UniqueFd> open_subfolder(int parent, const std::string& name) {
  if (::mkdirat(parent, name.c_str(), 0700) == 0) {
    if (::fsync(parent) != 0) return posix_failure(errno, "sync the blob folder");
  } else if (errno != EEXIST) {
    return posix_failure(errno, fmt::format("create the folder {}", name));
  }
  core::UniqueFd folder(::openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return posix_failure(errno, fmt::format("open the folder {}", name));
  return folder;
}

/// Calls `visit` with the name of each entry of a folder. Returns errno, or 0.
int for_each_entry(int parent, const std::string& name, const std::function<void(int, const char*)>& visit) {
  const int fd = ::openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return errno;
  DIR* entries = ::fdopendir(fd);
  if (!entries) {
    ::close(fd);
    return ENOMEM;
  }
  errno = 0;
  while (const auto* entry = ::readdir(entries)) {
    if (entry->d_name[0] != '.') visit(fd, entry->d_name);
    errno = 0;
  }
  const int error = errno;
  ::closedir(entries);
  return error;
}

/// Elsewhere an eviction without a gain only means that somebody else was writing.
bool has_snapshots(int folder) {
  constexpr std::uint32_t kBtrfs = 0x9123683E, kZfs = 0x2FC12FC1;
  struct statfs disk {};
  if (::fstatfs(folder, &disk) != 0) return false;
  const auto type = static_cast<std::uint32_t>(disk.f_type);
  return type == kBtrfs || type == kZfs;
}

/// Until the journals have been read, a file that no folder is known to have had is worth as little as old
/// tags.
Attic::Kind first_kind(Removal reason) {
  if (reason == Removal::kSurplus) return Attic::Kind::kSurplus;
  if (reason == Removal::kDuplicate) return Attic::Kind::kDuplicate;
  return reason == Removal::kGivenUp ? Attic::Kind::kOther : Attic::Kind::kOldTags;
}

}  // namespace

core::Result<std::unique_ptr<StoreState>> StoreState::open(const BlobStore::Options& options) {
  std::unique_ptr<StoreState> state(new StoreState(options.capacity_bytes));
  KADENZA_TRY_VOID(state->open_folders(options.folder));
  KADENZA_TRY_VOID(state->clear_staging());
  state->attic_ = std::make_unique<Attic>(state->path() / rules::journal::kAtticDirectory);
  state->has_attic_ = options.has_attic;
  struct stat data {};
  state->has_reserve_ = ::stat(options.data.c_str(), &data) == 0;
  state->shares_data_disk_ = core::share_a_file_system(options.data, state->path() / "objects");
  state->pool_ = Pool::of(options.folder);
  state->counter_ =
      std::jthread([raw = state.get()](const std::stop_token& stop) { raw->count_stored(stop); });
  return state;
}

StoreState::~StoreState() {
  syncers_.join();
}

core::Result<void> StoreState::open_folders(const std::filesystem::path& root) {
  std::error_code error;
  std::filesystem::create_directories(root, error);
  if (error) return posix_failure(error.value(), fmt::format("create the folder {}", root.string()));
  root_.reset(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root_) return posix_failure(errno, fmt::format("open the folder {}", root.string()));

  // Read-only if possible, so that the disk can be mounted read-only. NFS locks only files open for writing.
  int locked = -1;
  for (const int mode : {O_RDONLY, O_RDWR}) {
    lock_.reset(::openat(root_.get(), "lock", mode | O_CREAT | O_CLOEXEC, 0600));
    if (!lock_) return posix_failure(errno, fmt::format("open the lock file in {}", root.string()));
    locked = ::flock(lock_.get(), LOCK_EX | LOCK_NB);
    if (locked == 0 || errno == EWOULDBLOCK) break;
  }
  if (locked != 0) {
    if (errno != EWOULDBLOCK) return posix_failure(errno, fmt::format("lock the folder {}", root.string()));
    return core::fail(
        core::Errc::kConflict,
        core::message(core::message_ids::kStorageFolderLocked,
                      "the folder {} is in use by another node; stop that node, or use a different folder",
                      root.string()));
  }
  KADENZA_TRY(staging_, open_subfolder(root_.get(), "staging"));
  KADENZA_TRY(objects_, open_subfolder(root_.get(), "objects"));
  if (::fstat(objects_.get(), &objects_status_) != 0) return posix_failure(errno, "read the folder objects");
  return {};
}

core::Result<void> StoreState::clear_staging() {
  int failure = 0;
  for_each_entry(root_.get(), "staging", [&](int folder, const char* name) {
    if (::unlinkat(folder, name, 0) != 0) failure = errno;
  });
  if (failure != 0 && failure != EROFS)
    return posix_failure(failure, "remove leftover files from the staging folder");
  return {};
}

void StoreState::count_stored(const std::stop_token& stop) {
  attic_->load();
  for (unsigned folder = 0; folder < kFolders && !stop.stop_requested(); ++folder) count_folder(folder);
  usage_.counted();
}

void StoreState::count_folder(unsigned folder) {
  const std::scoped_lock lock(folder_lock(folder));
  std::int64_t bytes = 0;
  for_each_entry(objects_.get(), folder_name(folder), [&](int parent, const char* name) {
    struct stat status {};
    if (::fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0) bytes += status.st_size;
  });
  usage_.add_stored(bytes - std::exchange(folder_bytes_[folder], bytes).value_or(0));
}

void StoreState::add_stored(unsigned folder, std::int64_t bytes) {
  auto& counted = folder_bytes_[folder];
  if (!counted) return;
  *counted += bytes;
  usage_.add_stored(bytes);
}

void StoreState::recount(const core::Digest& digest) {
  count_folder(folder_of(digest));
}

core::Result<StoreState::NewFile> StoreState::create_staging_file() {
  NewFile file;
  file.name = std::to_string(next_staging_name++);
  file.fd.reset(::openat(staging_.get(), file.name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.fd) return file;
  auto failure = posix_failure(errno, "create a staging file");
  note_write(failure);
  return failure;
}

void StoreState::discard_staging_file(const std::string& name) noexcept {
  if (::unlinkat(staging_.get(), name.c_str(), 0) != 0 && errno != ENOENT)
    core::log::warn("{}", posix_failure(errno, "remove a staging file").error().detail);
}

core::Result<core::UniqueFd> StoreState::open_staging_file(const std::string& name) const {
  core::UniqueFd file(::openat(staging_.get(), name.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return posix_failure(errno, "open a staging file");
  return file;
}

core::Result<void> StoreState::place(const std::string& staging_name, const core::Digest& digest,
                                     std::uint64_t size) {
  const auto folder = folder_of(digest);
  const auto path = blob_path(digest);
  const std::scoped_lock lock(folder_lock(folder));
  std::int64_t size_before = 0;
  if (const core::UniqueFd present(::openat(objects_.get(), path.c_str(), O_RDONLY | O_CLOEXEC)); present) {
    if (core::has_content(present.get(), digest)) {
      discard_staging_file(staging_name);
      return {};
    }
    struct stat status {};
    if (::fstat(present.get(), &status) == 0) size_before = status.st_size;
  }
  if (::renameat(staging_.get(), staging_name.c_str(), objects_.get(), path.c_str()) != 0) {
    int error = errno;
    if (error == EXDEV)
      error = move_file(this->path() / "staging" / staging_name, this->path() / "objects" / path);
    if (error != 0) return posix_failure(error, "move a received file into place");
  }
  add_stored(folder, static_cast<std::int64_t>(size) - size_before);
  return {};
}

core::Result<void> StoreState::publish(const std::string& staging_name, const core::Digest& digest,
                                       std::uint64_t size) {
  if (retired_) return std::unexpected(disk_error(core::DiskState::kMissing));
  KADENZA_TRY(const auto folder, open_subfolder(objects_.get(), folder_name(folder_of(digest))));
  KADENZA_TRY_VOID(place(staging_name, digest, size));
  // Also when the blob was there: whoever put it there may not have synced its folder yet.
  if (::fsync(folder.get()) != 0) return posix_failure(errno, "sync the folder of a received file");
  if (const auto removed = attic_->remove({digest}, "stored_again"); !removed)
    core::log::warn("{}", removed.error().detail);
  return {};
}

core::Result<void> StoreState::sync_folder_of(const core::Digest& digest) const {
  KADENZA_TRY(const auto folder, open_subfolder(objects_.get(), folder_name(folder_of(digest))));
  if (::fsync(folder.get()) != 0) return posix_failure(errno, "sync the folder of a received file");
  return {};
}

core::Result<bool> StoreState::contains(const core::Digest& digest) const {
  if (::faccessat(objects_.get(), blob_path(digest).c_str(), F_OK, 0) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return posix_failure(errno, "look for a stored file");
}

core::Result<core::UniqueFd> StoreState::open_blob(const core::Digest& digest) const {
  core::UniqueFd file(::openat(objects_.get(), blob_path(digest).c_str(), O_RDONLY | O_CLOEXEC));
  if (file) return file;
  if (errno == ENOENT) return core::fail(core::Errc::kNotFound, "this node does not store that file");
  return posix_failure(errno, "open a stored file");
}

std::filesystem::path StoreState::path() const {
  return fmt::format("/proc/self/fd/{}", root_.get());
}

/// A folder's file may have arrived before its first journal line. A member that is started standalone has no
/// keeper to decide, so it keeps only what a folder has held.
bool StoreState::may_keep(Removal reason) const {
  const bool was_held = reason == Removal::kGivenUp || reason == Removal::kOldTags;
  const bool has_journals = ::faccessat(root_.get(), rules::journal::kDirectory, F_OK, 0) == 0;
  return has_attic_ ? was_held || has_journals : was_held && has_journals;
}

core::Result<void> StoreState::remove(const core::Digest& digest, Removal reason) {
  const auto folder = folder_of(digest);
  const auto name = blob_path(digest);
  // The second, since for a moment the file counts both as stored and as in the attic.
  const std::scoped_lock lock(folder_lock(folder), eviction_mutex_);
  struct stat status {};
  if (::fstatat(objects_.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    if (errno == ENOENT) return core::fail(core::Errc::kNotFound, "this node does not store that file");
    return posix_failure(errno, "remove a stored file");
  }
  const Attic::File file{static_cast<std::uint64_t>(status.st_size), Attic::kNew, first_kind(reason)};
  // A restore is about to write as much to this disk.
  const auto disk = space().value_or(Space());
  bool is_kept = may_keep(reason) && (reason != Removal::kDuplicate ||
                                      disk.unused >= rules::journal::attic_spare_bytes(disk.size));
  if (is_kept) {
    auto moved = attic_->take(path() / "objects" / name, digest, file);
    if (!moved && moved.error().code != core::Errc::kNoSpace) return moved;
    is_kept = moved.has_value();
  }
  if (!is_kept && ::unlinkat(objects_.get(), name.c_str(), 0) != 0)
    return posix_failure(errno, "remove a stored file");
  add_stored(folder, -static_cast<std::int64_t>(status.st_size));
  core::log::info("stored file {} ({} bytes) {}; reason: {}", digest.text(), file.size,
                  is_kept ? "moved to the attic" : "deleted", name_of(reason));
  return {};
}

core::Result<void> StoreState::quarantine(const core::Digest& digest, std::string_view extension) {
  KADENZA_TRY(const auto target, open_subfolder(root_.get(), "quarantine"));
  const auto folder = folder_of(digest);
  const auto path = blob_path(digest);
  const std::scoped_lock lock(folder_lock(folder));
  auto name = fmt::format("{}.{}", digest.text(), extension);
  for (int copy = 2; ::faccessat(target.get(), name.c_str(), F_OK, 0) == 0; ++copy)
    name = fmt::format("{}-{}.{}", digest.text(), copy, extension);
  struct stat status {};
  const int error = ::fstatat(objects_.get(), path.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0
                        ? errno
                        : move_file(this->path() / "objects" / path, this->path() / "quarantine" / name);
  if (error != 0) return posix_failure(error, "move a file to quarantine");
  add_stored(folder, -static_cast<std::int64_t>(status.st_size));
  return {};
}

core::Result<std::vector<core::Digest>> StoreState::list(unsigned folder) const {
  std::vector<core::Digest> digests;
  const int error = for_each_entry(objects_.get(), folder_name(folder), [&](int, const char* name) {
    if (const auto digest = core::Digest::parse(name)) digests.push_back(*digest);
  });
  if (error != 0 && error != ENOENT && error != ENOTDIR) return posix_failure(error, "list the stored files");
  return digests;
}

void StoreState::note_write(const core::Result<void>& outcome) {
  const std::scoped_lock lock(failure_mutex_);
  failed_writes_ = outcome ? 0 : failed_writes_ + 1;
  if (!outcome) last_failure_ = outcome.error().detail;
}

std::optional<core::Message> StoreState::write_failure() const {
  constexpr unsigned kLastingFailures = 3;
  const std::scoped_lock lock(failure_mutex_);
  return failed_writes_ >= kLastingFailures ? std::optional(last_failure_) : std::nullopt;
}

int StoreState::try_write(bool sync) const {
  const core::UniqueFd file(::openat(root_.get(), "probe", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) return errno;
  const int error = ::write(file.get(), "\n", 1) == 1 && (!sync || ::fsync(file.get()) == 0) ? 0 : errno;
  ::unlinkat(root_.get(), "probe", 0);
  return error;
}

bool StoreState::has_objects_in(const struct stat& folder) const {
  // The descriptor can go stale although the same numbers are back, as after an NFS server's restart.
  struct stat own {};
  return ::fstat(objects_.get(), &own) == 0 && own.st_dev == folder.st_dev && own.st_ino == folder.st_ino;
}

void StoreState::retire() {
  retired_ = true;
  ::flock(lock_.get(), LOCK_UN);
}

/// On a pool, evicting from one disk frees nothing on another.
bool StoreState::attic_can_make_room() const {
  return attic_->bytes() > 0 && !attic_->is_being_read() &&
         !(pool_ && Pool::lies_apart(path() / rules::journal::kAtticDirectory, path() / "objects"));
}

core::Result<StoreState::Space> StoreState::space() const {
  struct statvfs disk {};
  if (::fstatvfs(root_.get(), &disk) != 0) return posix_failure(errno, "read the disk usage");
  const Pool::Space whole{static_cast<std::uint64_t>(disk.f_blocks) * disk.f_frsize,
                          static_cast<std::uint64_t>(disk.f_bavail) * disk.f_frsize};
  const auto [size, unused, lacking] = pool_ ? pool_->space_for(path() / "objects").value_or(whole) : whole;
  const bool gives_way =
      attic_can_make_room() && !pinned_.is_pinned(unused, std::chrono::steady_clock::now());
  const std::uint64_t kept = gives_way ? attic_->bytes() : 0;
  Space found{.available = unused + kept - std::min(kept, lacking),
              .read_only = (disk.f_flag & ST_RDONLY) != 0,
              .size = size,
              .unused = unused};
  if (shares_data_disk_) {
    found.reserve = std::min(size / 4, std::clamp(size / 50, 256 * kMebibyte, 1024 * kMebibyte));
  } else if (has_reserve_) {
    found.reserve = std::min(size / 16, 64 * kMebibyte);  // for sidecars
  }
  return found;
}

void StoreState::free_up_to(std::uint64_t unused, std::string_view reason, const Attic::Filter& may_go) {
  const std::scoped_lock lock(eviction_mutex_);
  const auto before = space();
  if (!before || before->unused >= unused || before->available == before->unused) return;
  // Below its minfreespace a disk shows no gain, so the whole attic would go, piece by piece.
  if (pool_ && before->available < unused) return;
  const auto kept = attic_->bytes();
  attic_->evict(unused - before->unused, reason, may_go);
  const auto evicted = kept - std::min(kept, attic_->bytes());
  if (evicted == 0) return;
  const auto unused_now = [this] { return space().value_or(Space()).unused; };
  // Btrfs and ZFS show freed space only after a commit, and until then each write would evict more.
  if (unused_now() <= before->unused + evicted / 4) ::syncfs(root_.get());
  if (has_snapshots(root_.get()))
    pinned_.note(evicted, before->unused, unused_now(), std::chrono::steady_clock::now());
}

void StoreState::make_room(std::uint64_t bytes) {
  if (attic_->bytes() == 0) return;
  if (const auto found = space()) free_up_to(found->reserve + bytes, "disk_full");
  const std::scoped_lock lock(eviction_mutex_);
  auto taken = usage_.stored();  // first, so that a file which is being committed does not count twice
  taken += static_cast<std::uint64_t>(staged_);
  if (taken > usage_.capacity()) return;  // nothing would fit anyway, and the capacity may be a typo
  const auto left = usage_.capacity() - taken, kept = attic_->bytes();
  if (kept > left) attic_->evict(kept - left, "capacity");
}

core::Result<void> StoreState::check_disk_space(std::uint64_t bytes, bool temporary) const {
  KADENZA_TRY(auto found, space());
  if (temporary) found.reserve /= 2;
  const auto available = found.free();
  if (bytes <= available) return {};
  return core::fail(
      core::Errc::kNoSpace,
      core::message("disk_full", "the disk has {} bytes left for songs and {} are needed; free some space",
                    available, bytes));
}

}  // namespace kadenza::services::blobs
