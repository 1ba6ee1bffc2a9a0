// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/system_timers.hpp"
#include "core/task.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/domain/records.hpp"

namespace kadenza::operations {

namespace domain = distributed::domain;

/// Reads and writes the domain's entries in the cluster document, and holds the dependencies that the
/// components of Domain share. Call it on the domain's strand.
class DomainStore {
 public:
  /// Sends the changed document to the neighbours.
  using Spread = std::function<core::Task<void>()>;

  /// The document and the clock must outlive it.
  DomainStore(distributed::cluster::ClusterDocument& shared, domain::Keys sealing, Spread spread,
              std::filesystem::path scratch, boost::asio::any_io_executor pool, const core::Clock& time)
      : document(shared),
        keys(std::move(sealing)),
        folder(std::move(scratch)),
        blocking(std::move(pool)),
        clock(time),
        spread_(std::move(spread)) {}

  /// Returns the current state, which has no domain once this node has been removed. While an entry cannot be
  /// unsealed, the last configuration and certificates stay.
  std::shared_ptr<const domain::State> state();
  /// Writes the change durably on this node and sends it to the neighbours. Errors as for
  /// ClusterDocument::write().
  core::Task<core::Result<void>> write(domain::Write change);
  core::Task<core::Result<void>> change_ledger(std::function<void(domain::Ledger&)> change);
  core::Task<void> sleep_for(core::Duration time) { return timers.sleep_until(clock.now() + time); }
  const core::NodeId& self() const { return document.self(); }

  distributed::cluster::ClusterDocument& document;
  const domain::Keys keys;
  const std::filesystem::path folder;  ///< for temporary files
  const boost::asio::any_io_executor blocking;
  const core::Clock& clock;
  core::SystemTimers timers;

 private:
  const Spread spread_;
  core::Digest digest_;
  std::shared_ptr<const domain::State> state_;
};

}  // namespace kadenza::operations
