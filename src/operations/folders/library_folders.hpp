// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "core/background.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/transfer/uplink.hpp"
#include "operations/doctor/checks.hpp"
#include "services/folders/folder_service.hpp"
#include "services/folders/verdict.hpp"
#include "views/folder_source.hpp"

namespace kadenza::operations {

/// Owns the folder service and exposes it as JSON to the control socket and the HTTP server. Thread-safe. It
/// must live until stop() has completed and both servers have stopped calling it.
class LibraryFolders final : public views::FolderSource {
 public:
  /// `uplink` outlives it; a standalone node has none.
  explicit LibraryFolders(std::unique_ptr<services::folders::FolderService> service,
                          const distributed::transfer::Uplink* uplink = nullptr)
      : service_(std::move(service)),
        uplink_(uplink),
        background_(service_->context().strand, core::Background::OnException::kLog) {}

  /// Registers the folder commands. Call it before the control server starts.
  void add_commands(distributed::control::ControlServer& control);
  core::Task<void> start();
  core::Task<void> stop();

  core::Task<core::Result<std::string>> report() override;
  core::Task<void> start_scan() override;
  core::Task<bool> is_scanning() override;
  core::Task<SongFiles> song_files() override;
  core::Task<std::vector<views::FolderGauges>> gauges() override;
  /// For `kadenza doctor`.
  core::Task<std::vector<Finding>> findings();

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
  Answer drop_old_tags(boost::json::object params);
  Answer erase(boost::json::object params);
  Answer find(boost::json::object params);
  Answer backup(boost::json::object params);
  Answer read(boost::json::object params);
  Answer trash(boost::json::object params);

  struct Examined {
    core::Result<services::folders::FolderCoverage> coverage;
    services::folders::Verdict verdict;
  };
  /// Also updates the folder's gauges.
  core::Task<Examined> examine(std::shared_ptr<services::folders::Folder> folder);

  std::string login_of(const std::string& owner) const;
  /// With the counts of the `awaited` scan, if that has ended.
  boost::json::object folder_json(const services::folders::Folder& folder, std::uint64_t awaited = 0) const;
  boost::json::object listed_json(const services::file_lists::ListedFolder& folder) const;

  const std::unique_ptr<services::folders::FolderService> service_;
  const distributed::transfer::Uplink* const uplink_;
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
  struct Monitored {
    views::FolderGauges gauges;
    std::optional<core::WallTime> last_scan;
    core::Instant earliest{}, latest{};  ///< of the next count: after another scan, and without one
  };
  std::map<std::string, Monitored> monitored_;  ///< by id
  core::Background background_;
};

}  // namespace kadenza::operations
