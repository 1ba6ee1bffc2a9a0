// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <utility>

#include "core/clock.hpp"
#include "core/timers.hpp"
#include "rules/importing/journal.hpp"

namespace kadenza::rules::importing {

/// A cluster-wide lease that serialises the imports of one user. Two concurrent imports would both create
/// each missing playlist. Use it from one strand; the references must outlive it. Journal's errors are passed
/// on.
class Lease {
 public:
  Lease(Journal& journal, core::Principal who, const core::Clock& clock, core::Timers& timers)
      : journal_(journal), who_(std::move(who)), clock_(clock), timers_(timers) {}

  /// Acquires or renews it, if that is due. Waits for another holder; kConflict if that takes too long.
  core::Task<core::Result<void>> hold();
  /// If this fails, the lease expires.
  core::Task<void> release();

 private:
  Journal& journal_;
  const core::Principal who_;
  const core::Clock& clock_;
  core::Timers& timers_;
  Journal::Key holder_ = 0;
  core::Instant renew_at_ = core::Instant::min();
};

}  // namespace kadenza::rules::importing
