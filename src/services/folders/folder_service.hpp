// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/semaphore.hpp"
#include "services/folders/changes/accept_plan.hpp"
#include "services/folders/folder.hpp"
#include "services/folders/giving_up/erase.hpp"
#include "services/folders/giving_up/prune.hpp"
#include "services/folders/restore/folder_backup.hpp"
#include "services/folders/restore/shared_options.hpp"

namespace kadenza::services::folders {

class Restores;

struct AddRequest {
  std::string path;
  std::string owner = {};  ///< a login name; empty: as before, or the first admin
  std::string id = {};     ///< of a listed folder that this one continues
  std::optional<std::vector<std::string>> exclude = {};  ///< none: as before
  std::optional<std::string> encoding = {};              ///< likewise
  std::optional<bool> guess = {};                        ///< likewise
  std::optional<bool> all_files = {};                    ///< likewise
  std::optional<bool> browsable = {};                    ///< likewise
  std::optional<std::string> label = {};                 ///< likewise
  bool release_copies = false;
  bool visible = false;  ///< the caller sees the directory
  /// A restore is about to write folder `id` here. It replaces a folder that the node reads at `path`.
  bool for_restore = false;
  bool options_only = false;  ///< change only the given options, of a folder that the node reads
  bool configured = false;    ///< as in FolderSettings; the directory need not exist
  bool can_ask =
      false;  ///< fail with `folder_takeover_question` instead of taking another member's folder over
};

/// A folder of any node, with its file list loaded.
struct FoundFolder {
  file_lists::ListedFolder listed;
  std::shared_ptr<Folder> local;  ///< null unless this node reads it
  std::shared_ptr<SharedFileList> list;
};

/// The entry point to this node's library folders (docs/guides/library-folders.md). It owns the registry and
/// one Folder for each active entry, and implements the commands that change them. A `selector` is a folder's
/// id or absolute path. All members except open() run on the context's strand. Do not destroy it before
/// stop() has completed.
class FolderService {
 public:
  /// Reads the registry and brings it in line with the `configured` paths. Blocking.
  static core::Result<std::unique_ptr<FolderService>> open(
      Context context, const std::vector<std::filesystem::path>& configured);

  ~FolderService();

  void start();
  core::Task<void> stop();

  const Context& context() const { return context_; }
  Restores& restores() { return *restores_; }
  /// Whether the folder is in this node's registry, even as removed.
  bool has_read(const std::string& id) const;
  /// The matching folders of this node, or all of them for an empty selector. Fails with kNotFound.
  core::Result<std::vector<std::shared_ptr<Folder>>> select(const std::string& selector) const;
  /// The folders of other nodes, and those that were removed here.
  core::Task<core::Result<std::vector<file_lists::ListedFolder>>> others(bool allow_stale = false);
  /// The folders whose backup has stopped only because a start lacked their path, until remove() confirms
  /// that or another node takes them over. None on a standalone node, which has no backup.
  core::Task<std::vector<FolderSettings>> unconfigured_folders();
  /// Finds one folder of this node or of others(). An empty selector means the only folder, preferring this
  /// node's. Fails with kNotFound, or kConflict if several match. Without `reload`, another node's list may
  /// be cached from the last call.
  core::Task<core::Result<FoundFolder>> find(std::string selector, bool reload);
  /// The same, or else a forgotten folder that a journal knows, preferring this node's latest.
  core::Task<core::Result<FoundFolder>> find_past(std::string selector, bool reload);
  /// As find(), or else a folder of which only holds are known, because its node died before listing it.
  /// Its id then stands for its path.
  core::Task<core::Result<FoundFolder>> find_to_forget(std::string selector);

  /// Starts to read a folder, or changes the options of one. Its scan has been requested.
  core::Task<core::Result<std::shared_ptr<Folder>>> add(AddRequest request);
  /// Adds the configured paths that have waited for Restores::is_inheriting() to end.
  core::Task<void> add_configured();
  /// The options that a folder had on its last node, as far as they are known.
  core::Task<core::Result<SharedOptions>> options_of(FoundFolder folder);
  /// Stops scanning the folder and drops its references. `forget` also drops its holds and file list, and
  /// works for another node's folder too.
  core::Task<core::Result<file_lists::ListedFolder>> remove(std::string selector, bool forget);
  /// What remove() with `forget` gives up.
  core::Task<core::Result<core::LossPreview>> preview_forgetting(std::string selector);
  /// Moves the songs that only this folder had to the trash. The id of a forgotten folder works too.
  /// kConflict if the folder is another member's, or still read here.
  core::Task<core::Result<Pruned>> remove_songs(std::string selector, bool dry_run);
  /// Scans first, so that a file which has moved or returned does not count as deleted. kConflict if the
  /// folder is offline.
  core::Task<core::Result<Pruned>> prune(std::string selector, bool with_copies, bool dry_run,
                                         std::string within = {}, std::string shown = {});
  /// Scans, takes the suspect and postponed files in the scope as edits, and releases the originals there. An
  /// erased path is read again instead. kConflict if the folder is offline.
  core::Task<core::Result<AcceptPlan>> accept(std::string selector, AcceptRequest request);
  /// Excludes the relative `path`, and deletes its backup at once. The file itself is not touched.
  core::Task<core::Result<Erased>> erase(std::string selector, std::string path, bool dry_run,
                                         std::string shown = {});

 private:
  explicit FolderService(Context context);

  core::Result<void> check_path(const AddRequest& request, const std::vector<FolderSettings>& registry) const;
  core::Task<core::Result<FolderSettings>> settings_for(AddRequest request);
  core::Task<core::Result<void>> save(std::vector<FolderSettings> registry);
  core::Task<core::Result<void>> store(FolderSettings settings);
  std::shared_ptr<Folder> make_folder(const FolderSettings& settings);
  core::Task<core::Result<void>> forget_folder(FoundFolder found);
  core::Task<core::Result<void>> give_way(std::string path);
  void launch(const FolderSettings& settings);
  core::Task<core::Result<void>> release(std::shared_ptr<Folder> folder);
  core::Task<void> release_unconfigured();
  core::Task<core::Result<std::shared_ptr<Folder>>> find_local(std::string selector);
  core::Task<core::Result<std::shared_ptr<Folder>>> reconfigure(FolderSettings settings);
  core::Task<core::Result<void>> scan_now(std::shared_ptr<Folder> folder);
  core::Task<core::Result<PruneRequest>> prune_request(std::string id, std::string owner, bool with_copies);
  std::string new_id(const std::string& path) const;

  const Context context_;
  core::Background background_;
  core::Semaphore changing_{1};
  std::vector<FolderSettings> registry_;
  std::vector<FolderSettings> unconfigured_;  ///< no longer in the configuration, and still referenced
  std::map<std::string, std::shared_ptr<Folder>> folders_;  ///< by path
  std::optional<FoundFolder> foreign_;    ///< of the last find(), for the pages of a restore
  std::optional<FoundFolder> forgotten_;  ///< likewise of find_past()
  std::unique_ptr<Restores> restores_;
  std::vector<std::string> waiting_paths_;  ///< for add_configured()
  bool stopped_ = false;
};

}  // namespace kadenza::services::folders
