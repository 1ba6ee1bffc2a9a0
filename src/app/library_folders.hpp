// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "distributed/control/control_server.hpp"
#include "services/folders/folder_service.hpp"
#include "views/folder_source.hpp"

namespace kadenza::app {

/// The folder service as JSON, for the control socket and for HTTP. Thread-safe. Lives until stop() has
/// answered and both have stopped calling it.
class LibraryFolders final : public views::FolderSource {
 public:
  explicit LibraryFolders(std::unique_ptr<services::folders::FolderService> service)
      : service_(std::move(service)) {}

  /// Before the control server starts.
  void add_commands(distributed::control::ControlServer& control);
  core::Task<void> start();
  core::Task<void> stop();

  core::Task<core::Result<std::string>> report() override;
  core::Task<void> start_scan() override;
  core::Task<bool> is_scanning() override;
  core::Task<SongFiles> song_files() override;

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
  Answer find(boost::json::object params);
  Answer backup(boost::json::object params);
  Answer read(boost::json::object params);
  Answer trash(boost::json::object params);

  std::string login_of(const std::string& owner) const;
  /// With the counts of the `awaited` scan, if that has ended.
  boost::json::object folder_json(const services::folders::Folder& folder, std::uint64_t awaited = 0) const;
  boost::json::object listed_json(const services::file_lists::ListedFolder& folder) const;

  const std::unique_ptr<services::folders::FolderService> service_;
  /// Of the `folder.files` whose pages are being read.
  std::string listed_id_;
  std::vector<services::folders::FolderCoverage::File> listed_files_;
};

}  // namespace kadenza::app
