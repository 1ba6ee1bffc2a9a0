// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "app/cluster.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/system_timers.hpp"
#include "core/task.hpp"
#include "distributed/domain/records.hpp"

namespace kadenza::app {

namespace domain = distributed::domain;

/// The domain's entries in the cluster document, and what else its parts share. On the domain's strand.
class DomainStore {
 public:
  DomainStore(Cluster& member_of, std::filesystem::path scratch, boost::asio::any_io_executor pool,
              const core::Clock& time)
      : cluster(member_of), folder(std::move(scratch)), blocking(std::move(pool)), clock(time) {}

  /// Has no domain once this node has been removed. While an entry cannot be unsealed, the last configuration
  /// and certificates stay.
  std::shared_ptr<const domain::State> state();
  /// Durable here, and sent to the neighbours. Errors as for ClusterDocument::write().
  core::Task<core::Result<void>> write(domain::Write change);
  core::Task<core::Result<void>> change_ledger(std::function<void(domain::Ledger&)> change);
  core::Task<void> sleep_for(core::Duration time) { return timers.sleep_until(clock.now() + time); }
  const core::NodeId& self() const { return cluster.document().self(); }

  Cluster& cluster;
  const std::filesystem::path folder;  ///< for temporary files
  const boost::asio::any_io_executor blocking;
  const core::Clock& clock;
  core::SystemTimers timers;

 private:
  core::Digest digest_;
  std::shared_ptr<const domain::State> state_;
};

}  // namespace kadenza::app
