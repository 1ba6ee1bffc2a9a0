// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>

#include "core/clock.hpp"

namespace kadenza::services::library {

/// Implements group commit: delays writers until several can share one database commit. A commit writes some
/// thirty pages whether it has one song or a dozen, and on a fast disk it ends before the next song is ready.
///
/// A writer takes a ticket when it starts preparing. The gate opens for all that wait when no other writer is
/// still preparing, when `batch` of them wait, or when one has waited for `timeout`. So a lone writer never
/// waits. Thread-safe.
class CommitGate {
 public:
  CommitGate(std::size_t batch, core::Duration timeout) : batch_(batch), timeout_(timeout) {}

  /// One owner. Destroying an unused ticket withdraws it.
  class Ticket {
   public:
    explicit Ticket(std::shared_ptr<CommitGate> gate);
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;
    ~Ticket();

    /// Blocks until the gate opens. Later calls return at once.
    void wait();

   private:
    std::shared_ptr<CommitGate> gate_;  ///< null once used
  };

  std::size_t waiting() const;

 private:
  void open();

  const std::size_t batch_;
  const core::Duration timeout_;
  mutable std::mutex mutex_;  // guards all below
  std::condition_variable opened_;
  std::size_t expected_ = 0, waiting_ = 0;
  std::uint64_t openings_ = 0;
};

}  // namespace kadenza::services::library
