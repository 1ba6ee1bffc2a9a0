// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <boost/asio/any_io_executor.hpp>
#include <boost/json/value.hpp>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/health.hpp"
#include "core/task.hpp"
#include "services/library/local_library.hpp"
#include "views/health_source.hpp"

namespace kadenza::operations {

/// Runs health checks for the command line, the API and the doctor, and keeps the last one for /metrics.
/// Thread-safe. It must live until stop() has completed; what the parts refer to outlives it.
class HealthMonitor final : public views::HealthSource {
 public:
  struct Parts {
    services::library::LocalLibrary& library;
    std::function<core::Task<core::Result<core::LibraryHealth>>()> check_cluster;  ///< null: --standalone
    const core::Clock& clock;
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
  };
  explicit HealthMonitor(Parts parts);

  core::Task<core::Result<core::LibraryHealth>> check();
  core::Task<core::Result<boost::json::value>> check_as_json();
  core::Task<void> stop() { return background_.stop(); }

  core::Task<core::Result<std::string>> report() override;
  std::shared_ptr<const core::LibraryHealth> recent() override;
  core::DiskStatus disk() const override;

 private:
  core::Task<core::Result<core::LibraryHealth>> check_standalone();

  const Parts parts_;
  core::Background background_;
  std::mutex mutex_;  // guards the two below
  std::shared_ptr<const core::LibraryHealth> last_;
  std::optional<core::Instant> began_;  ///< the last check
};

}  // namespace kadenza::operations
