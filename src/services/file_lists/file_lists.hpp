// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rules/ingest/known_files.hpp"
#include "services/listeners/store.hpp"

/// Stores the file list of each library folder in replicated documents, so that the list outlives a folder's
/// node (docs/reference/formats/folders.md). Errors are those of listeners::Store, which must outlive all
/// calls. Writes succeed on a node that is cut off.
namespace kadenza::services::file_lists {

struct ListedFolder {
  std::string id;     ///< unique in the cluster, without a slash
  std::string node;   ///< the name of its node
  std::string root;   ///< its path there; any bytes
  std::string owner;  ///< a core::owner_key()
  /// Grows when a node takes the folder over; nodes with a lower one stop reading it.
  std::uint64_t epoch = 0;
  std::optional<core::NodeId> node_id =
      {};  ///< none if a standalone node or a release before 0.8.0 has listed it

  friend bool operator==(const ListedFolder&, const ListedFolder&) = default;
};

/// The folders of all nodes. kUnavailable if too few nodes answer to be sure, unless `allow_stale`.
core::Task<core::Result<std::vector<ListedFolder>>> listed_folders(listeners::Store& store,
                                                                   core::Deadline deadline,
                                                                   bool allow_stale = false);
core::Task<core::Result<void>> list_folder(listeners::Store& store, ListedFolder folder,
                                           core::Deadline deadline);
/// Removes the folder from listed_folders(). Its file list is kept.
core::Task<core::Result<void>> unlist_folder(listeners::Store& store, std::string id,
                                             core::Deadline deadline);

/// The document of listed_folders().
std::string folders_name();
std::vector<ListedFolder> folders_in(const listeners::Document& document);
/// The documents of a list. Shards count from 1, as KnownFile::shard does.
std::string index_name(std::string_view folder_id);
std::string shard_name(std::string_view folder_id, std::uint32_t shard);

/// How many of the folder's files are not listed because of their type or place. Excluded ones do not count.
core::Task<core::Result<std::uint64_t>> left_out(listeners::Store& store, std::string folder_id,
                                                 core::Deadline deadline);
core::Task<core::Result<void>> set_left_out(listeners::Store& store, std::string_view folder_id,
                                            std::uint64_t files, core::Deadline deadline);

using FileVisitor = std::function<void(const std::string& path, const rules::ingest::KnownFile& file)>;
/// Passes the saved files of a folder to `visit`, with one shard in memory at a time. If a path comes twice,
/// the later entry counts. False if too few nodes answered, so that files may be missing.
core::Task<core::Result<bool>> visit_files(listeners::Store& store, std::string folder_id, FileVisitor visit,
                                           core::Deadline deadline);

/// The files of one folder by relative path, in memory, with the changes that are not saved yet. A new file
/// goes to the last shard, so saving an album writes one document. One strand; one load() or save() at a
/// time, during which the other methods may be called.
class FileList {
 public:
  FileList(listeners::Store& store, std::string folder_id) : store_(store), id_(std::move(folder_id)) {}

  /// Reads all shards; unsaved changes win. False if too few nodes answered, so that files may be missing.
  core::Task<core::Result<bool>> load(core::Deadline deadline);
  /// The paths whose entries have been changed by loads after the first complete one, since the last call.
  std::vector<std::string> take_merged() { return std::exchange(merged_, {}); }

  const std::string& id() const { return id_; }
  const rules::ingest::KnownFiles& known() const { return known_; }
  /// Adds or replaces an entry. Call load() first. `file.shard` is ignored.
  void put(std::string_view path, rules::ingest::KnownFile file);
  void erase(std::string_view path);

  std::size_t unsaved() const { return unsaved_.size(); }
  /// Whether the entry has no pending change and its shard is not being written.
  bool is_saved(const std::string& path, std::uint32_t shard) const {
    return shard != saving_ && (unsaved_.empty() || !unsaved_.contains({shard, path}));
  }
  /// Has each save() also touch the index, so that readers can poll one small document.
  void announce_changes() { announces_changes_ = true; }
  using BeforeWrite = std::function<core::Task<core::Result<void>>()>;
  /// Writes the pending changes. Those that cannot be written remain pending. It includes changes made
  /// meanwhile, so `before_write` runs for each batch, to store first what its entries depend on.
  core::Task<core::Result<void>> save(core::Deadline deadline, const BeforeWrite* before_write = nullptr);

 private:
  void take_shard(std::uint32_t shard, const listeners::Document& document);

  listeners::Store& store_;
  const std::string id_;
  rules::ingest::KnownFiles known_;
  std::set<std::pair<std::uint32_t, std::string>> unsaved_;  ///< shard and path
  std::uint32_t shards_ = 0, announced_shards_ = 0, saving_ = 0;
  std::size_t last_shard_bytes_ = 0;
  bool was_complete_ = false, announces_changes_ = false;
  std::vector<std::string> merged_;
};

}  // namespace kadenza::services::file_lists
