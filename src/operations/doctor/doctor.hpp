// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "core/network.hpp"
#include "core/task.hpp"
#include "operations/cluster_access.hpp"
#include "operations/doctor/checks.hpp"
#include "operations/domain/domain.hpp"
#include "operations/folders/library_folders.hpp"
#include "operations/health/health_monitor.hpp"
#include "operations/https/https.hpp"
#include "services/library/local_library.hpp"

namespace kadenza::operations {

/// Gathers the facts for `kadenza doctor`: it calls every member and tries the sandbox. Thread-safe. What the
/// parts refer to outlives it.
class Doctor {
 public:
  struct Parts {
    std::filesystem::path data;
    std::optional<std::uint64_t> capacity;
    std::filesystem::path media_program;
    services::library::LocalLibrary& library;
    HealthMonitor& health;
    LibraryFolders& folders;
    const Https& https;
    ClusterAccess* cluster;  ///< null: --standalone
    Domain* domain;          ///< likewise
    core::Network* network;  ///< likewise
    const core::Clock& clock;
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
  };

  explicit Doctor(Parts parts) : parts_(std::move(parts)) {}

  /// `{"findings": [{"check", "severity", "detail"}]}`. Never fails: what cannot be examined is a finding.
  core::Task<boost::json::value> examine();

 private:
  core::Task<NodeFacts> gather();
  core::Task<void> gather_health(NodeFacts& facts);
  core::Task<ClusterFacts> gather_cluster();
  void read_files(NodeFacts& facts) const;

  Parts parts_;
};

}  // namespace kadenza::operations
