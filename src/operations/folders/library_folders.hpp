// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "distributed/control/control_server.hpp"
#include "operations/folders/backup_monitor.hpp"
#include "operations/host_command.hpp"
#include "services/folder_trees/collection_cache.hpp"
#include "services/folder_trees/tree_cache.hpp"
#include "services/folders/folder_service.hpp"
#include "views/folder_source.hpp"

namespace kadenza::operations {

/// Owns the folder service and exposes it as JSON to the control socket and the HTTP server. Thread-safe. It
/// must live until stop() has completed and both servers have stopped calling it.
class LibraryFolders final : public views::FolderSource {
 public:
  /// Blocking.
  explicit LibraryFolders(std::unique_ptr<services::folders::FolderService> service,
                          BackupMonitor::Options options = {}, HostCommand host = {});

  /// Registers the folder commands. Call it before the control server and the HTTP server start. `control`
  /// must outlive the latter.
  void add_commands(distributed::control::ControlServer& control);
  core::Task<void> start();
  core::Task<void> stop();

  core::Task<core::Result<std::string>> report() override;
  core::Task<void> start_scan() override;
  core::Task<bool> is_scanning() override;
  core::FolderTrees& trees() override { return trees_; }
  core::Task<std::shared_ptr<const core::Collections>> collections() override;
  core::Task<SongFiles> song_files() override;
  core::Task<std::vector<views::FolderGauges>> gauges() override;
  core::Task<core::Result<std::string>> changes(std::string id, core::Principal by) override;
  core::Task<core::Result<std::uint64_t>> accept_changed(std::string id, std::vector<std::string> paths,
                                                         std::vector<std::string> versions,
                                                         core::Principal by) override;
  core::Task<core::Result<std::string>> controls(std::string id, views::FolderActions actions,
                                                 core::Principal by) override;
  /// These two are BackupMonitor's.
  core::Task<FolderFacts> check();
  core::Task<std::string> signs();
  /// A FolderCard of docs/openapi.yaml for each folder of every node, without `online`.
  core::Task<boost::json::array> cards();

 private:
  using Answer = core::Task<core::Result<boost::json::value>>;
  using Method = Answer (LibraryFolders::*)(boost::json::object);

  Answer call(Method method, boost::json::object params);
  // On the service's strand:
  Answer add(boost::json::object params);
  Answer list(boost::json::object params);
  Answer progress(boost::json::object params);
  Answer status(boost::json::object params);
  Answer files(boost::json::object params);
  Answer scan(boost::json::object params);
  Answer remove(boost::json::object params);
  Answer prune(boost::json::object params);
  Answer accept(boost::json::object params);
  Answer preview(boost::json::object params);
  Answer drop_old_tags(boost::json::object params);
  Answer erase(boost::json::object params);
  Answer find(boost::json::object params);
  Answer backup(boost::json::object params);
  Answer read(boost::json::object params);
  Answer verify(boost::json::object params);
  Answer trash(boost::json::object params);

  /// kNotFound unless it is the id of a folder of this node.
  core::Result<std::shared_ptr<services::folders::Folder>> own_folder(const std::string& id) const;
  bool is_owner(const core::Principal& user, const services::folders::Folder& folder) const;
  /// For what gives up no file.
  bool may_manage(const core::Principal& user, const services::folders::Folder& folder) const;
  core::Task<core::Result<void>> act(std::string id, views::FolderActions actions);
  boost::json::object controls_json(const services::folders::Folder& folder, const core::Principal& by);
  std::string login_of(const std::string& owner) const;
  /// With the counts of the `awaited` scan, if that has ended.
  boost::json::object folder_json(const services::folders::Folder& folder, std::uint64_t awaited = 0) const;
  boost::json::object listed_json(const services::file_lists::ListedFolder& folder) const;

  const std::unique_ptr<services::folders::FolderService> service_;
  const HostCommand host_;
  distributed::control::ControlServer* control_ = nullptr;
  BackupMonitor monitor_;
  services::folder_trees::TreeCache trees_;
  services::folder_trees::CollectionCache collections_{
      service_->context().documents, service_->context().library, service_->context().clock};
  /// The cached result of the `folder.files` request that a client is paging through.
  std::string listed_id_;
  std::vector<services::folders::FolderCoverage::File> listed_files_;
  /// The same cache for `folder.backup`.
  struct Restoring {
    std::string id;
    services::folders::BackupQuery query;
    services::folders::BackupListing listing;
  };
  std::optional<Restoring> restoring_;
};

}  // namespace kadenza::operations
