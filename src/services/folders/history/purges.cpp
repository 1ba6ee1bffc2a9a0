// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/history/purges.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/sha256.hpp"
#include "services/file_lists/options.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/restore/shared_options.hpp"

namespace kadenza::services::folders {
namespace {

std::string hashed_purge_key(std::string_view text) {
  constexpr std::size_t kLength = 20;
  return core::sha256(text).text().substr(0, kLength);
}

}  // namespace

std::string purge_key(const core::Digest& file) {
  return hashed_purge_key(file.text());
}

std::string purge_key(const std::string& path, const core::Digest& file) {
  return hashed_purge_key(path + '\0' + file.text());
}

std::string purge_key(const std::string& path, std::uint64_t audio) {
  return hashed_purge_key(path + '\0' + fmt::format("{:x}", audio));
}

std::string purges_name(const std::string& folder) {
  return "folder-purges/" + folder;
}

core::Task<core::Result<void>> add_purges(listeners::Store& store, std::string folder,
                                          std::set<std::string> keys, core::WallTime time,
                                          core::Deadline deadline) {
  const auto name = purges_name(folder), value = std::to_string(time.time_since_epoch().count());
  KADENZA_CO_TRY(const auto index, co_await store.read(name, deadline));
  for (auto shard = std::max(file_lists::shard_count(index.document), 1U); !keys.empty(); ++shard) {
    const auto shard_name = fmt::format("{}/{}", name, shard);
    KADENZA_CO_TRY(const auto last, co_await store.read(shard_name, deadline));
    file_lists::Fields begun, fields;
    for (auto bytes = last.document.live_bytes(); !keys.empty() && bytes < file_lists::kShardBytes;
         keys.erase(keys.begin())) {
      bytes += file_lists::entry_bytes(*keys.begin(), value);
      fields.emplace(*keys.begin(), value);
    }
    if (fields.empty()) continue;
    begun.emplace(std::to_string(shard), "");
    KADENZA_CO_TRY_VOID(co_await file_lists::write_fields(store, name, std::move(begun), deadline));
    KADENZA_CO_TRY_VOID(co_await file_lists::write_fields(store, shard_name, std::move(fields), deadline));
  }
  co_return core::Result<void>();
}

core::Task<core::Result<void>> purge_files(listeners::Store& store, const core::Clock& clock,
                                           std::string folder, std::vector<core::Digest> files) {
  std::set<std::string> keys;
  for (const core::Digest& file : files) keys.insert(purge_key(file));
  co_return co_await add_purges(store, std::move(folder), std::move(keys), clock.wall_now(),
                                clock.now() + std::chrono::minutes(1));
}

core::Task<core::Result<Purges>> Purges::read(listeners::Store& store, std::string folder,
                                              core::Deadline deadline) {
  Purges purges;
  KADENZA_CO_TRY(const auto index, co_await store.read(purges_name(folder), deadline));
  if (!index.complete) co_return listeners::unproven();
  for (auto shard = file_lists::shard_count(index.document); shard > 0; --shard) {
    KADENZA_CO_TRY(const auto one,
                   co_await store.read(purges_name(folder) + '/' + std::to_string(shard), deadline));
    if (!one.complete) co_return listeners::unproven();
    purges.merge_shard(one.document);
  }
  co_return purges;
}

void Purges::merge_shard(const listeners::Document& shard) {
  for (const auto& [key, entry] : shard.fields.entries()) {
    const core::WallTime time(
        std::chrono::milliseconds(file_lists::leading_number(entry.value.value_or(""))));
    keys_[key] = std::max(keys_[key], time);
  }
}

void Purges::merge_erased_files(const listeners::Document& document) {
  for (const auto& [key, entry] : document.fields.entries()) {
    if (const auto file = core::Digest::parse(key); file && entry.value && entry.value->empty())
      erased_[*file] = entry.stamp.wall();
  }
}

bool Purges::set_erased_paths(const listeners::Document& index) {
  const auto options = file_lists::options_in(index);
  std::optional<std::vector<std::string>> paths;
  if (core::json_member(options, "erased").is_array()) paths = core::json_texts(options, "erased");
  return std::exchange(erased_paths_, paths) != paths && !erased_.empty();
}

/// A friend may have erased the same bytes from another folder.
bool Purges::may_be_erased(std::string_view path) const {
  if (!erased_paths_) return true;
  for (;; path = path.substr(0, path.rfind('/'))) {
    if (std::ranges::count(*erased_paths_, erased_path_hash(path)) > 0) return true;
    if (!path.contains('/')) return false;
  }
}

bool Purges::has(const std::string& key, core::WallTime since) const {
  const auto found = keys_.find(key);
  return found != keys_.end() && since <= found->second;
}

bool Purges::covers(const rules::journal::Version& version) const {
  // A version that has outlasted such an erasure was a duplicate which stayed.
  const auto erased = erased_.find(version.hash);
  if (erased != erased_.end() && std::max(version.since, version.until) <= erased->second &&
      may_be_erased(version.path))
    return true;
  return !keys_.empty() && (has(purge_key(version.hash), version.since) ||
                            has(purge_key(version.path, version.hash), version.since) ||
                            has(purge_key(version.path, version.audio), version.since));
}

}  // namespace kadenza::services::folders
