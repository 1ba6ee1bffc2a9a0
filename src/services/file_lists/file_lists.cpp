// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/file_lists/file_lists.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "services/file_lists/shards.hpp"

namespace kadenza::services::file_lists {
namespace {

using core::Result;
using core::Task;
using listeners::Document;
using listeners::Store;
using rules::ingest::KnownFile;

constexpr std::string_view kFoldersDocument = "library-folders";
constexpr std::string_view kLeftOutField = "left_out";

Task<Result<void>> write_shard_count(Store& store, std::string_view folder_id, std::uint32_t count,
                                     core::Deadline deadline) {
  Fields index{{std::to_string(count), ""}};
  return write_fields(store, index_name(folder_id), std::move(index), deadline);
}

}  // namespace

std::string folders_name() {
  return std::string(kFoldersDocument);
}

std::string index_name(std::string_view folder_id) {
  return fmt::format("folder-files/{}", folder_id);
}

std::string shard_name(std::string_view folder_id, std::uint32_t shard) {
  return fmt::format("{}/{}", index_name(folder_id), shard);
}

Task<Result<std::vector<ListedFolder>>> listed_folders(Store& store, core::Deadline deadline,
                                                       bool allow_stale) {
  std::string name(kFoldersDocument);
  KADENZA_CO_TRY(const auto read, co_await store.read(std::move(name), deadline));
  if (!read.complete && !allow_stale) co_return listeners::unproven();
  co_return folders_in(read.document);
}

std::vector<ListedFolder> folders_in(const listeners::Document& document) {
  std::vector<ListedFolder> folders;
  for (const auto& [id, entry] : document.fields.entries()) {
    if (!entry.value) continue;
    ListedFolder& folder = folders.emplace_back();
    folder.id = id;
    std::string_view rest = *entry.value;
    for (std::string* text : {&folder.node, &folder.owner, &folder.root}) {
      *text = rest.substr(0, rest.find('\0'));
      rest.remove_prefix(std::min(text->size() + 1, rest.size()));
    }
    std::from_chars(rest.data(), rest.data() + rest.size(), folder.epoch);
    if (rest.contains('\0')) rest.remove_prefix(rest.find('\0') + 1);
    folder.node_id = core::NodeId::parse(rest.substr(0, rest.find('\0')));
  }
  return folders;
}

Task<Result<void>> list_folder(Store& store, ListedFolder folder, core::Deadline deadline) {
  auto value = folder.node + '\0' + folder.owner + '\0' + folder.root;
  if (folder.epoch > 0 || folder.node_id) value += '\0' + std::to_string(folder.epoch);
  if (folder.node_id) value += '\0' + folder.node_id->text();
  Fields fields{{folder.id, std::move(value)}};
  return write_fields(store, std::string(kFoldersDocument), std::move(fields), deadline);
}

Task<Result<void>> unlist_folder(Store& store, std::string id, core::Deadline deadline) {
  Fields fields{{std::move(id), std::nullopt}};
  return write_fields(store, std::string(kFoldersDocument), std::move(fields), deadline);
}

Task<Result<bool>> visit_files(Store& store, std::string folder_id, FileVisitor visit,
                               core::Deadline deadline) {
  KADENZA_CO_TRY(const auto index, co_await store.read(index_name(folder_id), deadline));
  bool complete = index.complete;
  const std::uint32_t shards = shard_count(index.document);
  for (std::uint32_t shard = 1; shard <= shards; ++shard) {
    KADENZA_CO_TRY(const auto read, co_await store.read(shard_name(folder_id, shard), deadline));
    complete = complete && read.complete;
    for (const auto& field : read.document.fields.entries()) {
      if (!field.second.value) continue;
      auto file = rules::ingest::decode_known_file(*field.second.value);
      if (!file) continue;
      file->shard = shard;
      visit(field.first, *file);
    }
  }
  co_return complete;
}

Task<Result<std::uint64_t>> left_out(Store& store, std::string folder_id, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto index, co_await store.read(index_name(folder_id), deadline));
  const auto& fields = index.document.fields.entries();
  const auto count = fields.find(std::string(kLeftOutField));
  co_return count == fields.end() ? 0 : leading_number(count->second.value.value_or(""));
}

Task<Result<void>> set_left_out(Store& store, std::string_view folder_id, std::uint64_t files,
                                core::Deadline deadline) {
  Fields fields{{std::string(kLeftOutField), std::to_string(files)}};
  return write_fields(store, index_name(folder_id), std::move(fields), deadline);
}

Task<Result<bool>> FileList::load(core::Deadline deadline) {
  KADENZA_CO_TRY(const auto index, co_await store_.read(index_name(id_), deadline));
  bool complete = index.complete;
  if (was_complete_ && !complete) co_return false;
  announced_shards_ = std::max(announced_shards_, shard_count(index.document));
  shards_ = std::max(shards_, announced_shards_);
  for (std::uint32_t shard = 1; shard <= announced_shards_; ++shard) {
    KADENZA_CO_TRY(const auto read, co_await store_.read(shard_name(id_, shard), deadline));
    complete = complete && read.complete;
    if (was_complete_ && !complete) break;  // it may be older than what is in memory
    take_shard(shard, read.document);
  }
  was_complete_ = was_complete_ || complete;
  co_return complete;
}

/// A path is in two shards if it was added after an incomplete load. The later shard has the later entry.
void FileList::take_shard(std::uint32_t shard, const Document& document) {
  if (shard == shards_) last_shard_bytes_ = std::max(last_shard_bytes_, document.live_bytes());
  for (const auto& [path, entry] : document.fields.entries()) {
    auto file = entry.value ? rules::ingest::decode_known_file(*entry.value) : std::nullopt;
    if (unsaved_.contains({shard, path})) continue;
    const KnownFile* other = known_.find(path);
    if (!entry.value && other != nullptr && other->shard == shard) {
      merged_.push_back(path);
      known_.erase(path);
    }
    if (!file) continue;
    if (other != nullptr && other->shard != shard) {
      unsaved_.emplace(std::min(shard, other->shard), path);
      if (other->shard > shard) continue;
    }
    file->shard = shard;
    if (other != nullptr && *other == *file) continue;
    if (was_complete_) merged_.push_back(path);
    known_.put(path, std::move(*file));
  }
}

void FileList::put(std::string_view path, KnownFile file) {
  if (const KnownFile* before = known_.find(path)) {
    file.shard = before->shard;
    if (file == *before) return;
  } else {
    if (shards_ == 0 || last_shard_bytes_ >= kShardBytes) {
      ++shards_;
      last_shard_bytes_ = 0;
    }
    file.shard = shards_;
    last_shard_bytes_ += entry_bytes(path, rules::ingest::encode_known_file(file));
  }
  unsaved_.emplace(file.shard, path);
  known_.put(path, std::move(file));
}

void FileList::erase(std::string_view path) {
  const KnownFile* file = known_.find(path);
  if (file == nullptr) return;
  unsaved_.emplace(file->shard, path);
  known_.erase(path);
}

Task<Result<void>> FileList::save(core::Deadline deadline, const BeforeWrite* before_write) {
  if (unsaved_.empty()) co_return Result<void>();
  while (!unsaved_.empty()) {
    const std::uint32_t shard = unsaved_.begin()->first;
    // First the index, so that no shard is written that a reader would not look for.
    if (shard > announced_shards_) {
      const std::uint32_t count = shards_;
      KADENZA_CO_TRY_VOID(co_await write_shard_count(store_, id_, count, deadline));
      announced_shards_ = count;
    }
    Fields fields;
    while (!unsaved_.empty() && unsaved_.begin()->first == shard) {
      auto path = std::move(unsaved_.extract(unsaved_.begin()).value().second);
      const KnownFile* file = known_.find(path);
      auto& value = fields[std::move(path)];
      if (file != nullptr && file->shard == shard) value = rules::ingest::encode_known_file(*file);
    }
    saving_ = shard;
    Result<void> written;
    if (before_write != nullptr) written = co_await (*before_write)();
    if (written) written = co_await write_fields(store_, shard_name(id_, shard), fields, deadline);
    saving_ = 0;
    if (written) continue;
    for (const auto& field : fields) unsaved_.emplace(shard, field.first);
    co_return written;
  }
  if (announces_changes_) (void)co_await write_shard_count(store_, id_, announced_shards_, deadline);
  co_return Result<void>();
}

}  // namespace kadenza::services::file_lists
