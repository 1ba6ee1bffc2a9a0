// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/folders/folder_service.hpp"
#include "services/folders/restore/restore_state.hpp"

namespace kadenza::services::folders {

/// The relation between this node and the one that a folder is listed for.
enum class Reader : std::uint8_t {
  kThisNode,     ///< it reads the folder, or did until the folder was removed
  kPredecessor,  ///< an earlier node with this node's name
  kRemoved,
  kOffline,
  kOnline,
};

/// What the restore command reports as it goes.
struct RestoreProgress {
  std::vector<std::string> written;  ///< relative paths
  bool release_copies = false;       ///< as in adopt_restored_files()
  std::uint64_t bytes_left = 0, seconds_left = 0;
};

/// What one run of the restore command covers.
struct RestoreScope {
  bool is_partial = false;     ///< one directory or file, or an earlier date
  bool is_disk_empty = false;  ///< the folder's directory was missing or empty
};

/// Moves this node's restores through their phases (restore_state.hpp), and tells the scans and repair about
/// them. The restore command writes the files. Owned by the FolderService, and used on its strand.
class Restores {
 public:
  /// Blocking. Fails as load_restores() does.
  static core::Result<std::unique_ptr<Restores>> open(FolderService& service);

  /// Inherits the replaced node's folders, and then ends the phases that end without a command.
  core::Task<void> run();

  const RestoresById& all() const { return restores_; }
  /// Null if the folder has none. Valid until the caller suspends.
  const Restore* find(const std::string& id) const;
  bool is_writing(const std::string& id) const;
  /// The node has replaced another, and does not know that one's folders yet.
  bool is_inheriting() const { return inheriting_; }
  /// Waits briefly for that to end; kUnavailable if it does not.
  core::Task<core::Result<void>> await_inheritance();

  /// After a start with an unfinished restore, waits briefly for the other nodes: one behind NAT has to dial
  /// first.
  core::Task<void> await_nodes();

  core::Task<Reader> reader_of(file_lists::ListedFolder folder);
  /// The same without asking the other nodes: every member counts as online.
  Reader membership_of(const file_lists::ListedFolder& folder) const;
  /// The id of the lost folder that `path` continues; empty if there is none.
  core::Task<std::string> recognise(std::string path);

  /// A command starts to write the folder to `to`. With `take_over`, this node reads it there from now on,
  /// which fails as FolderService::add() does. Does nothing for a mere copy, or for a part of a folder
  /// that is in use.
  core::Task<core::Result<void>> begin(std::string id, std::string to, std::optional<AddRequest> take_over,
                                       RestoreScope scope);
  core::Task<core::Result<void>> advance(std::string id, RestoreProgress progress);
  /// The command has tried every file. `settled`: another run would bring no more. `conflicts`: the listed
  /// files in whose place it found others.
  core::Task<core::Result<void>> finish(std::string id, bool settled, std::uint64_t conflicts = 0,
                                        bool is_partial = false);
  /// Absent files count as deleted from now on, and repair stores them.
  core::Task<core::Result<void>> cancel(std::string id);

  /// Call it before the node starts to read a folder that it takes over. `unfinished`: files are yet to be
  /// written, even if no restore has begun.
  core::Task<core::Result<void>> note_takeover(FolderSettings settings, bool unfinished);
  /// Forgets the folder's restore, if it has one.
  core::Task<core::Result<void>> drop(std::string id);

 private:
  explicit Restores(FolderService& service) : service_(service), context_(service.context()) {}

  std::shared_ptr<Folder> local(const std::string& id) const;
  core::Task<core::Result<void>> enter(std::string id, Restore::Phase phase, std::string path);
  core::Task<core::Result<void>> store(std::string id, std::optional<Restore> restore);
  core::Task<core::Result<void>> begin_in_place(std::shared_ptr<Folder> folder, RestoreScope scope);
  core::Task<std::string> offline_nodes();
  core::Task<core::Result<void>> inherit();
  core::Task<core::Result<void>> defer_repair();
  bool has_ended(const std::string& id, const Restore& restore) const;

  FolderService& service_;
  const Context& context_;
  const core::Instant started_ = context_.clock.now();
  RestoresById restores_;
  std::optional<std::set<std::string>> deferred_;  ///< the folders whose files repair skips
  core::Semaphore saving_{1}, deferring_{1};
  core::Instant progress_saved_{};
  bool inheriting_ = false;
};

}  // namespace kadenza::services::folders
