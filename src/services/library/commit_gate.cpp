// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/commit_gate.hpp"

#include <utility>

namespace kadenza::services::library {

CommitGate::Ticket::Ticket(std::shared_ptr<CommitGate> gate) : gate_(std::move(gate)) {
  const std::scoped_lock lock(gate_->mutex_);
  ++gate_->expected_;
}

CommitGate::Ticket::~Ticket() {
  if (!gate_) return;
  const std::scoped_lock lock(gate_->mutex_);
  if (--gate_->expected_ == 0) gate_->open();
}

void CommitGate::Ticket::wait() {
  const auto gate = std::exchange(gate_, nullptr);
  if (!gate) return;
  std::unique_lock lock(gate->mutex_);
  --gate->expected_;
  ++gate->waiting_;
  const auto has_opened = [&gate, seen = gate->openings_] { return gate->openings_ != seen; };
  const bool is_last = gate->expected_ == 0 || gate->waiting_ >= gate->batch_;
  if (is_last || !gate->opened_.wait_for(lock, gate->timeout_, has_opened)) gate->open();
}

std::size_t CommitGate::waiting() const {
  const std::scoped_lock lock(mutex_);
  return waiting_;
}

/// With the mutex held.
void CommitGate::open() {
  waiting_ = 0;
  ++openings_;
  opened_.notify_all();
}

}  // namespace kadenza::services::library
