// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <utility>

#include "core/clock.hpp"
#include "core/importing/journal.hpp"
#include "core/timers.hpp"

namespace kadenza::core::importing {

/// Makes the imports of one user take turns, on whichever nodes they run: two at once would each create the
/// playlists that the user lacks. One strand; the references outlive it. Errors are those of Journal.
class Lease {
 public:
  Lease(Journal& journal, Principal who, const Clock& clock, Timers& timers)
      : journal_(journal), who_(std::move(who)), clock_(clock), timers_(timers) {}

  /// Acquires or renews it, if that is due. Waits for another holder; kConflict if that takes too long.
  Task<Result<void>> hold();
  /// If this fails, the lease expires.
  Task<void> release();

 private:
  Journal& journal_;
  const Principal who_;
  const Clock& clock_;
  Timers& timers_;
  Journal::Key holder_ = 0;
  Instant renew_at_ = Instant::min();
};

}  // namespace kadenza::core::importing
