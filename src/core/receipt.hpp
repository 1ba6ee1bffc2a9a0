// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <memory>

namespace kadenza::core {

/// Tells the layers below the Views whether one request accepts a write without the write quorum, and tells
/// the Views which quorums the request missed. Copies share one state. Thread-safe.
///
/// A default-constructed receipt requires the write quorum and records nothing.
class Receipt {
 public:
  Receipt() = default;
  explicit Receipt(bool accepts_unreplicated) : state_(std::make_shared<State>()) {
    state_->accepts_unreplicated = accepts_unreplicated;
  }

  bool accepts_unreplicated() const noexcept { return state_ && state_->accepts_unreplicated; }

  /// A write is durable on this node, but fewer nodes than the write quorum have confirmed it.
  void note_unreplicated() const noexcept {
    if (state_) state_->unreplicated = true;
  }
  bool unreplicated() const noexcept { return state_ && state_->unreplicated; }

  /// A read returned the last known state, which may lack acknowledged writes.
  void note_stale() const noexcept {
    if (state_) state_->stale = true;
  }
  bool stale() const noexcept { return state_ && state_->stale; }

 private:
  struct State {
    bool accepts_unreplicated = false;
    std::atomic<bool> unreplicated{false};
    std::atomic<bool> stale{false};
  };
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::core
