// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/reference_log.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

#include <fcntl.h>
#include <unistd.h>

#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/posix_error.hpp"

namespace kadenza::services::blobs {
namespace {

constexpr std::string_view kEntryMagic = "KDZR1";
constexpr std::size_t kEntryLengthBytes = 2;
constexpr std::size_t kEntryChecksumBytes = 8;
constexpr std::size_t kEntryHeaderBytes = kEntryMagic.size() + kEntryLengthBytes + kEntryChecksumBytes;
constexpr std::size_t kEntryFixedBytes = core::Digest::kBytes + sizeof(std::uint64_t);
constexpr std::size_t kEntryBytesMax = std::size_t{9} * 1024;
constexpr std::size_t kLogBlockBytes = std::size_t{1} << 20;
constexpr std::size_t kRemovalsToCompact = 1000;

void append_number(std::string& out, std::uint64_t number, std::size_t bytes) {
  while (bytes-- > 0) out.push_back(static_cast<char>(number >> (8 * bytes) & 0xff));
}

std::uint64_t number_in(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<std::uint8_t>(byte);
  return number;
}

std::string entry_header(std::string_view payload) {
  std::string header(kEntryMagic);
  append_number(header, payload.size(), kEntryLengthBytes);
  const auto hash = core::Sha256().update(payload).finish();
  return header.append(hash.bytes.begin(), hash.bytes.begin() + kEntryChecksumBytes);
}

std::string encode_entry(const Reference& entry) {
  std::string payload(entry.digest.bytes.begin(), entry.digest.bytes.end());
  append_number(payload, entry.size, sizeof entry.size);
  payload.append(entry.file.folder.native()).append(1, '\0').append(entry.file.path);
  return entry_header(payload) + payload;
}

/// The entry at the start of `bytes`, and its length.
std::optional<std::pair<Reference, std::size_t>> decode_entry(std::string_view bytes) {
  if (bytes.size() < kEntryHeaderBytes || !bytes.starts_with(kEntryMagic)) return std::nullopt;
  const auto payload =
      bytes.substr(kEntryHeaderBytes, number_in(bytes.substr(kEntryMagic.size(), kEntryLengthBytes)));
  const auto separator = payload.find('\0', kEntryFixedBytes);
  if (separator == std::string_view::npos || !bytes.starts_with(entry_header(payload))) return std::nullopt;
  Reference entry;
  std::copy_n(payload.begin(), core::Digest::kBytes, entry.digest.bytes.begin());
  entry.size = number_in(payload.substr(core::Digest::kBytes, sizeof entry.size));
  entry.file.folder = payload.substr(kEntryFixedBytes, separator - kEntryFixedBytes);
  entry.file.path = payload.substr(separator + 1);
  return std::pair(std::move(entry), kEntryHeaderBytes + payload.size());
}

core::Result<std::string> read_log_block(int file, std::uint64_t offset, std::size_t bytes) {
  std::string block(bytes, '\0');
  KADENZA_TRY(const auto got, read_at(file, offset, {reinterpret_cast<std::uint8_t*>(block.data()), bytes}));
  block.resize(got);
  return block;
}

}  // namespace

core::Result<void> ReferenceLog::open_file(int flags) {
  file_.reset(::open(path_.c_str(), O_RDWR | O_CLOEXEC | flags, 0600));
  if (file_ || (errno == ENOENT && flags == 0)) return {};
  return posix_failure(errno, "open " + path_.string());
}

core::Result<void> ReferenceLog::walk(const Visit& visit) {
  end_ = 0;
  for (std::uint64_t offset = 0;;) {
    KADENZA_TRY(const auto block, read_log_block(file_.get(), offset, kLogBlockBytes));
    const bool last = block.size() < kLogBlockBytes;
    std::string_view rest = block;
    while (rest.size() > (last ? 0 : kEntryBytesMax)) {
      const auto entry = decode_entry(rest);
      const auto length = entry ? entry->second : 1;  // after damage, look for the next entry
      if (entry) {
        visit(offset, entry->first);
        end_ = offset + length;
      }
      offset += length;
      rest.remove_prefix(length);
    }
    if (last) return {};
  }
}

core::Result<void> ReferenceLog::load(const Visit& visit) {
  KADENZA_TRY_VOID(open_file(0));
  if (!file_) return {};
  std::unordered_set<std::uint64_t> removed;
  std::size_t added = 0;
  const Visit count = [&](std::uint64_t, const Reference& entry) {
    if (entry.file.path.empty()) {
      removed.insert(entry.size);
    } else {
      ++added;
    }
  };
  KADENZA_TRY_VOID(walk(count));
  const auto walk_live = [&](const Visit& each) {
    return walk([&](std::uint64_t offset, const Reference& entry) {
      if (!entry.file.path.empty() && !removed.contains(offset)) each(offset, entry);
    });
  };
  if (removed.size() < std::max(kRemovalsToCompact, added / 2)) return walk_live(visit);

  std::string live;
  const Visit keep = [&live](std::uint64_t, const Reference& entry) { live += encode_entry(entry); };
  KADENZA_TRY_VOID(walk_live(keep));
  if (const auto replaced = core::replace_file(path_, live, 0600); !replaced)
    core::log::warn("cannot compact {}: {}", path_.string(), replaced.error().detail);
  // After a failure the path may name either file.
  KADENZA_TRY_VOID(open_file(0));
  removed.clear();
  KADENZA_TRY_VOID(walk(count));
  return walk_live(visit);
}

core::Result<std::uint64_t> ReferenceLog::append(const Reference& entry) {
  const auto bytes = encode_entry(entry);
  if (bytes.size() > kEntryBytesMax) return posix_failure(ENAMETOOLONG, "save the path of a file");
  if (!file_) {
    KADENZA_TRY_VOID(core::replace_file(path_, "", 0600));
    KADENZA_TRY_VOID(open_file(O_CREAT));
  }
  // A partial entry is overwritten by the next one.
  const auto written = ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(end_));
  if (written != static_cast<ssize_t>(bytes.size()))
    return posix_failure(written < 0 ? errno : ENOSPC, "save the path of a file");
  dirty_ = true;
  return std::exchange(end_, end_ + bytes.size());
}

core::Result<std::uint64_t> ReferenceLog::add(const Reference& reference) {
  if (reference.file.path.empty()) return core::fail(core::Errc::kInvalidArgument, "a file needs a path");
  return append(reference);
}

core::Result<void> ReferenceLog::remove(std::uint64_t offset) {
  KADENZA_TRY_VOID(append({.digest = {}, .size = offset, .file = {}}));
  return {};
}

core::Result<void> ReferenceLog::sync() {
  if (dirty_ && ::fdatasync(file_.get()) != 0) return posix_failure(errno, "sync " + path_.string());
  dirty_ = false;
  return {};
}

core::Result<Reference> ReferenceLog::read(std::uint64_t offset) const {
  KADENZA_TRY(const auto block, read_log_block(file_.get(), offset, kEntryBytesMax));
  auto entry = decode_entry(block);
  if (!entry) return core::fail(core::Errc::kInternal, path_.string() + " is corrupt; restart the node");
  return std::move(entry->first);
}

}  // namespace kadenza::services::blobs
