// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/upload_cache.hpp"

#include <algorithm>
#include <cstring>
#include <fstream>

#include <fmt/format.h>

#include "core/replace_file.hpp"
#include "middleware/user_folders.hpp"

namespace kadenza::interface {
namespace {

/// The file is the entries as they lie in memory, then their SHA-256.
static_assert(sizeof(UploadCache::Entry) == 48);

std::string_view as_bytes(const std::vector<UploadCache::Entry>& entries) {
  return {reinterpret_cast<const char*>(entries.data()), entries.size() * sizeof(UploadCache::Entry)};
}

std::vector<UploadCache::Entry> read_entries(const std::filesystem::path& path) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error) return {};
  std::vector<UploadCache::Entry> entries(size / sizeof(UploadCache::Entry));
  core::Digest checksum;
  std::ifstream file(path, std::ios::binary);
  file.read(reinterpret_cast<char*>(entries.data()), std::ssize(as_bytes(entries)));
  file.read(reinterpret_cast<char*>(checksum.bytes.data()), std::ssize(checksum.bytes));
  if (!file || checksum != core::sha256(as_bytes(entries))) entries.clear();
  return entries;
}

}  // namespace

UploadCache::UploadCache(const UploadOptions& options)
    : options_(fmt::format("{}\n{}\n{}\n{}\n{} {}", options.title, options.artist, options.album,
                           options.encoding, options.guess, options.update)) {
  const auto folder = middleware::state_folder();
  if (!folder) return;
  std::error_code ignored;
  for (const std::string& path : options.paths)
    hash_.update(std::filesystem::absolute(path, ignored).native()).update("\n");
  file_ = *folder / "uploads" / hash_.finish().text();
  if (!options.verify) loaded_ = read_entries(file_);
}

void UploadCache::hash_file(const UploadFile& file) {
  const auto& [size, modified, changed] = file.stamp;
  hash_.update(file.path).update(fmt::format("\n{} {} {}\n", size, modified, changed));
}

std::string UploadCache::context(const FolderGroup& group) {
  hash_.update(options_);
  for (const UploadFile* sidecar : group.sidecars) hash_file(*sidecar);
  return hash_.finish().text();
}

UploadCache::Key UploadCache::key(const std::string& context, const UploadFile& file) {
  hash_.update(context);
  hash_file(file);
  Key key{};
  std::copy_n(hash_.finish().bytes.begin(), key.size(), key.begin());
  return key;
}

std::span<const UploadCache::Entry> UploadCache::find(const Key& key) const {
  return std::ranges::equal_range(loaded_, key, {}, &Entry::key);
}

void UploadCache::save(bool keep_others) {
  if (file_.empty()) return;
  std::ranges::sort(added_);
  if (keep_others) {
    const auto fresh = std::ssize(added_);
    for (const Entry& entry : loaded_) {
      if (!std::ranges::binary_search(added_.begin(), added_.begin() + fresh, entry.key, {}, &Entry::key))
        added_.push_back(entry);
    }
    std::ranges::sort(added_);
  }
  if (added_ == loaded_) return;
  std::string content(as_bytes(added_));
  const auto checksum = core::sha256(content);
  content.append(checksum.bytes.begin(), checksum.bytes.end());
  std::error_code ignored;
  std::filesystem::create_directories(file_.parent_path(), ignored);
  (void)core::replace_file(file_, content, 0600);
}

}  // namespace kadenza::interface
