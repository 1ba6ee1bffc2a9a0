// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/file_lists/versions.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/sha256.hpp"
#include "core/song_editor.hpp"
#include "services/file_lists/shards.hpp"

namespace kadenza::services::file_lists {
namespace {

using core::Result;
using core::Task;
using listeners::Store;
using rules::ingest::KnownFile;

constexpr std::size_t kVersionKeyLength = 20;

std::string encode_version(Version version) {
  for (core::FileIdentity& song : version.file.songs) song.tags = {};  // only a retag needs them
  return version.path + '\0' + rules::ingest::encode_known_file(version.file);
}

Task<Result<bool>> drop_from_shard(Store& store, std::string name, const VersionFilter& matches,
                                   core::Deadline deadline) {
  KADENZA_CO_TRY(const auto read, co_await store.read(name, deadline));
  Fields dropped;
  for (const auto& [key, entry] : read.document.fields.entries()) {
    const auto version = entry.value ? decode_version(*entry.value) : std::nullopt;
    if (version && matches(version->path, version->file)) dropped.emplace(key, std::nullopt);
  }
  if (!dropped.empty()) KADENZA_CO_TRY_VOID(co_await write_fields(store, name, std::move(dropped), deadline));
  co_return read.complete;
}

/// The index has the time at which each shard was begun, which is when the one before it ended.
Task<Result<void>> drop_old_shards(Store& store, std::string name, const listeners::Document& index,
                                   core::WallTime now, core::Deadline deadline) {
  const VersionFilter all = [](const std::string&, const KnownFile&) { return true; };
  const auto& shards = index.fields.entries();
  Fields dropped;
  for (const auto& shard : shards) {
    const auto next = shards.find(std::to_string(leading_number(shard.first) + 1));
    if (!shard.second.value || next == shards.end()) continue;
    const core::WallTime ended(std::chrono::milliseconds(leading_number(next->second.value.value_or(""))));
    if (now - ended < kVersionLifetime) continue;
    KADENZA_CO_TRY(const bool complete,
                   co_await drop_from_shard(store, name + '/' + shard.first, all, deadline));
    if (complete) dropped.emplace(shard.first, std::nullopt);
  }
  if (dropped.empty()) co_return Result<void>();
  co_return co_await write_fields(store, name, std::move(dropped), deadline);
}

}  // namespace

std::string versions_index(std::string_view folder_id) {
  return fmt::format("folder-versions/{}", folder_id);
}

std::optional<Version> decode_version(std::string_view value) {
  const auto end = value.find('\0');
  auto file =
      end != std::string_view::npos ? rules::ingest::decode_known_file(value.substr(end + 1)) : std::nullopt;
  if (!file) return std::nullopt;
  return Version{std::string(value.substr(0, end)), std::move(*file)};
}

Task<Result<void>> add_versions(Store& store, std::string folder_id, std::vector<Version> versions,
                                core::Deadline deadline) {
  const auto name = versions_index(folder_id);
  KADENZA_CO_TRY(const auto index, co_await store.read(name, deadline));
  std::uint32_t shard = shard_count(index.document);
  std::size_t bytes = kShardBytes;
  if (shard > 0) {
    KADENZA_CO_TRY(const auto last, co_await store.read(name + '/' + std::to_string(shard), deadline));
    bytes = last.document.live_bytes();
  }
  core::WallTime now{};
  for (const Version& version : versions) now = std::max(now, version.file.until);
  for (auto next = versions.begin(); next != versions.end();) {
    if (bytes >= kShardBytes) {
      Fields begun;
      begun.emplace(std::to_string(++shard), std::to_string(now.time_since_epoch().count()));
      KADENZA_CO_TRY_VOID(co_await write_fields(store, name, std::move(begun), deadline));
      bytes = 0;
    }
    Fields fields;
    for (; next != versions.end() && bytes < kShardBytes; ++next) {
      auto value = encode_version(std::move(*next));
      auto key = core::sha256(value).text().substr(0, kVersionKeyLength);
      bytes += entry_bytes(key, value);
      fields.emplace(std::move(key), std::move(value));
    }
    KADENZA_CO_TRY_VOID(
        co_await write_fields(store, name + '/' + std::to_string(shard), std::move(fields), deadline));
  }
  co_return co_await drop_old_shards(store, name, index.document, now, deadline);
}

Task<Result<bool>> drop_versions(Store& store, std::string folder_id, VersionFilter matches,
                                 core::Deadline deadline) {
  const auto name = versions_index(folder_id);
  KADENZA_CO_TRY(const auto index, co_await store.read(name, deadline));
  bool complete = index.complete;
  for (const auto& shard : index.document.fields.entries()) {
    if (!shard.second.value) continue;
    KADENZA_CO_TRY(const bool whole,
                   co_await drop_from_shard(store, name + '/' + shard.first, matches, deadline));
    complete = complete && whole;
  }
  co_return complete;
}

Task<Result<bool>> visit_versions(Store& store, std::string folder_id, FileVisitor visit,
                                  core::Deadline deadline) {
  VersionFilter none = [visit = std::move(visit)](const std::string& path, const KnownFile& file) {
    visit(path, file);
    return false;
  };
  return drop_versions(store, std::move(folder_id), std::move(none), deadline);
}

Task<Result<Snapshot>> files_at(Store& store, std::string folder_id, core::WallTime time,
                                core::Deadline deadline) {
  Snapshot snapshot;
  const FileVisitor take = [&](const std::string& path, const KnownFile& file) {
    // A key with a NUL is a displaced song, whose file is among the versions.
    if (path.contains('\0') || time < file.since || (file.deleted && time >= file.until)) return;
    KnownFile& chosen = snapshot.files[path];
    if (file.since >= chosen.since) chosen = file;
    chosen.deleted = false;
  };
  // In the opposite order of a save, so that an entry which is replaced meanwhile is seen in one of them.
  KADENZA_CO_TRY(const bool all_files, co_await visit_files(store, folder_id, take, deadline));
  KADENZA_CO_TRY(const bool all_versions, co_await visit_versions(store, folder_id, take, deadline));
  snapshot.complete = all_files && all_versions;
  co_return snapshot;
}

}  // namespace kadenza::services::file_lists
