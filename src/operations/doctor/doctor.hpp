// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/accounts.hpp"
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

namespace kadenza::distributed {
class Member;
}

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
    ClusterAccess* cluster;       ///< null: --standalone
    Domain* domain;               ///< likewise
    core::Network* network;       ///< likewise
    distributed::Member* member;  ///< likewise
    const core::Accounts& accounts;
    std::string node;  ///< its name
    const core::Clock& clock;
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
  };

  explicit Doctor(Parts parts) : parts_(std::move(parts)) {}

  /// Never fails: what cannot be examined is among the facts. Call it on a strand.
  core::Task<NodeFacts> gather();
  /// A text that changes when the facts may have changed for the worse or the better. It calls no node and
  /// reads no audio disk.
  core::Task<std::string> signs();

 private:
  core::Task<void> gather_health(NodeFacts& facts);
  core::Task<ClusterFacts> gather_cluster();
  void read_files(NodeFacts& facts, bool with_audio_space) const;
  std::string cluster_signs() const;

  Parts parts_;
};

}  // namespace kadenza::operations
