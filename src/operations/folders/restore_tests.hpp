// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "core/background.hpp"
#include "operations/storage/json_file.hpp"
#include "services/folders/folder_service.hpp"
#include "services/folders/verify/restore_test.hpp"

namespace kadenza::operations {

/// What this node has learnt about one folder's backup, and remembers across restarts.
struct BackupRecord {
  std::optional<core::WallTime> complete_through;  ///< as in RestoreTestRequest
  /// The ids of the other storing nodes at that time. Empty once one has left: its files are copied anew.
  std::vector<std::string> complete_with;
  std::vector<std::string> nodes;  ///< that had copies when they last answered
  core::WallTime next_test{};
  core::WallTime passed{}, failed{};  ///< zero: never, and not the last time
  core::Message failure;
  std::vector<std::string> failed_paths;
  std::optional<std::string> unchecked_from;  ///< as in RestoreTestResult
  core::WallTime waiting_since{};  ///< files have lacked a copy, without progress; zero if none does
  std::uint64_t copied_bytes = 0;  ///< at the last count
  std::vector<core::WallTime> days_counted;  ///< the last few days with a count, the oldest first

  /// RestoreTest of docs/openapi.yaml.
  boost::json::object test_json() const;
};

/// RestoreTestResult::failure of the folder with this id, with the remedy.
core::Message failed_restore_test(const std::string& id, const core::Message& failure);

/// Schedules the restore tests of this node's folders, and keeps their records in folders/tests.json. The
/// first test follows a day after a folder is added, and then one each week, at the time of the daily
/// maintenance. One that fails or cannot decide is repeated at doubling intervals. On the service's strand;
/// what it is given outlives it.
class RestoreTests {
 public:
  /// Blocking. `remote` is null on a standalone node, and `period` is that of ProblemMonitor.
  RestoreTests(services::folders::FolderService& service, services::folders::RemoteBackup* remote,
               core::Duration period, core::Background& background);

  /// Until it is cancelled.
  core::Task<void> run();
  /// Tests now, and records the result.
  core::Task<core::Result<services::folders::RestoreTestResult>> test(
      std::shared_ptr<services::folders::Folder> folder, bool in_background);

  /// A test that nobody waits for, since it can take longer than a proxy lets a request last.
  struct Requested {
    bool running = false;
    std::optional<core::Result<services::folders::RestoreTestResult>> result;  ///< once it has ended
  };
  /// Starts one, unless the last is still running.
  void request(std::shared_ptr<services::folders::Folder> folder);
  /// The last one since the node started.
  Requested requested(const std::string& id) const;

  /// Learns from a count. `is_idle`: no scan was changing the list.
  void note(const std::string& id, const services::folders::FolderCoverage& coverage, bool is_idle);
  /// Valid until the caller suspends.
  const BackupRecord& record(const std::string& id) { return record_of(id); }
  void forget(const std::string& id);

 private:
  struct Retry {
    core::Duration delay{};
    core::Instant at{};
  };

  BackupRecord& record_of(const std::string& id);
  bool is_due(const services::folders::Folder& folder);
  void save();

  services::folders::FolderService& service_;
  services::folders::RemoteBackup* const remote_;
  const core::Duration period_;
  core::Background& background_;
  JsonFile file_;
  std::map<std::string, BackupRecord> records_;                  ///< by the folder's id
  std::map<std::string, std::shared_ptr<Requested>> requested_;  ///< likewise
  std::map<std::string, Retry> retries_;                         ///< likewise
};

}  // namespace kadenza::operations
