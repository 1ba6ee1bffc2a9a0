// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/transcoding/transcode_cache.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace kadenza::services::transcoding {
namespace {

namespace fs = std::filesystem;

/// Uploads and the database come first.
constexpr std::uint64_t kFreeDiskBytesMin = 512 << 20;

}  // namespace

TranscodeCache::TranscodeCache(fs::path folder, std::uint64_t capacity)
    : folder_(std::move(folder)), capacity_(capacity) {
  std::multimap<fs::file_time_type, Entry> found;
  std::error_code error, ignored;
  for (fs::directory_iterator file(folder_, error), end; !error && file != end; file.increment(error)) {
    const std::string name = file->path().filename();
    const auto key = core::Digest::parse(name.substr(0, core::Digest::kTextLength));
    const auto digest = core::Digest::parse(name.substr(name.find('-') + 1));
    const auto size = file->file_size(ignored);
    if (key && digest && !ignored) {
      found.emplace(file->last_write_time(ignored), Entry{*key, *digest, size});
    } else {
      fs::remove(file->path(), ignored);
    }
  }
  for (const auto& [time, entry] : found) {
    if (const auto twin = index_.find(entry.key); twin != index_.end()) evict_locked(twin->second);
    index_[entry.key] = entries_.insert(entries_.end(), entry);
    stored_ += entry.size;
  }
  reserve(0);
}

fs::path TranscodeCache::path_of(const Entry& entry) const {
  return folder_ / (entry.key.text() + '-' + entry.digest.text());
}

void TranscodeCache::evict_locked(Entries::iterator entry) {
  ::unlink(path_of(*entry).c_str());
  stored_ -= entry->size;
  index_.erase(entry->key);
  entries_.erase(entry);
}

bool TranscodeCache::reserve(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (reserved_ + bytes > capacity_) return false;
  reserved_ += bytes;
  while (stored_ + reserved_ > capacity_) evict_locked(entries_.begin());
  return true;
}

std::optional<TranscodeCache::File> TranscodeCache::open(const core::Digest& key) {
  const std::lock_guard lock(mutex_);
  const auto found = index_.find(key);
  if (found == index_.end()) return std::nullopt;
  const auto entry = found->second;
  core::UniqueFd file(::open(path_of(*entry).c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0 || std::cmp_not_equal(status.st_size, entry->size)) {
    evict_locked(entry);
    return std::nullopt;
  }
  entries_.splice(entries_.end(), entries_, entry);
  ::futimens(file.get(), nullptr);  // keeps the order over a restart
  return File{std::move(file), entry->size, entry->digest};
}

void TranscodeCache::erase(const core::Digest& key) {
  const std::lock_guard lock(mutex_);
  if (const auto found = index_.find(key); found != index_.end()) evict_locked(found->second);
}

TranscodeCache::Writer::Writer(std::shared_ptr<TranscodeCache> cache, std::optional<core::Digest> key)
    : cache_(std::move(cache)), key_(key) {}

TranscodeCache::Writer::~Writer() {
  if (!path_.empty()) ::unlink(path_.c_str());
  const std::lock_guard lock(cache_->mutex_);
  cache_->reserved_ -= reserved_;
}

bool TranscodeCache::Writer::append(std::span<const std::uint8_t> bytes) {
  // One long recording must not push everything else out.
  if (reserved_ + bytes.size() > cache_->capacity_ / 2) return false;
  std::error_code error;
  if (!file_) {
    fs::create_directory(cache_->folder_, error);
    std::string pattern = cache_->folder_ / "partial.XXXXXX";
    file_.reset(::mkostemp(pattern.data(), O_CLOEXEC));
    if (!file_) return false;
    if (key_ || ::unlink(pattern.c_str()) != 0) path_ = pattern;
  }
  if (fs::space(cache_->folder_, error).available < kFreeDiskBytesMin || !cache_->reserve(bytes.size()))
    return false;
  reserved_ += bytes.size();
  hash_.update(bytes);
  return ::write(file_.get(), bytes.data(), bytes.size()) == std::ssize(bytes);
}

bool TranscodeCache::Writer::commit(std::optional<core::Digest> digest) {
  if (!key_ || !file_ || ::fdatasync(file_.get()) != 0) return false;
  const Entry entry{*key_, digest.value_or(hash_.finish()), reserved_};
  const std::lock_guard lock(cache_->mutex_);
  if (cache_->index_.contains(entry.key) || ::rename(path_.c_str(), cache_->path_of(entry).c_str()) != 0)
    return false;
  path_.clear();
  cache_->index_[entry.key] = cache_->entries_.insert(cache_->entries_.end(), entry);
  cache_->stored_ += entry.size;
  cache_->reserved_ -= std::exchange(reserved_, 0);
  return true;
}

}  // namespace kadenza::services::transcoding
