// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <mutex>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"

namespace kadenza::distributed {

/// The part of CatchUpState that survives a restart.
struct CatchUpRecord {
  bool rows = false;           ///< this database has had the cluster's whole catalogue at some time
  bool all_documents = false;  ///< and every document, in a cluster where each member stores all of them
  bool restored = false;  ///< it is an older copy, so it may lack even writes that this node acknowledged

  friend bool operator==(const CatchUpRecord&, const CatchUpRecord&) = default;
};

/// Answers whether this node has caught up with the cluster's rows and documents, file lists included, and so
/// whether it means anything that it lacks something (docs/design/decisions/consistency.md).
///
/// A node falls behind when it starts, wakes from sleep or loses its last neighbour. It is then *catching up*
/// while it has a neighbour, and for the few seconds that finding one may take; otherwise it is *cut off*. It
/// is *current* once it has compared its rows with every neighbour, or if no other member stores data. A node
/// that is cut off goes by its record: one that has been current before answers from what it has, and a new
/// or restored one makes no claim about what it lacks.
///
/// Owned by Member. Thread-safe.
class CatchUpState {
 public:
  /// All outlive it. The functions are called on any thread.
  struct Parts {
    const core::Clock& clock;
    core::Timers& timers;
    std::function<bool()> is_alone;  ///< no other member stores data
    std::function<bool()> has_neighbours;
  };
  CatchUpState(Parts parts, CatchUpRecord saved);

  /// To be called every second. True if the node has slept since the last call, which voids all comparisons.
  bool tick();
  void note_no_neighbours();
  /// Records that rows were compared with every neighbour since the node fell behind.
  void note_rows_compared();
  /// Records that documents were compared with one member, starting at `began`.
  void note_documents_compared(core::Instant began);
  /// `synchronised`: repair has fetched this node's share. `stores_all`: that share is every document.
  void note_documents(bool synchronised, bool stores_all);

  CatchUpRecord record() const;
  /// Whether a row that this node lacks can be reported as absent.
  bool has_rows() const;
  /// False while another replica is likely to have newer documents.
  bool has_fresh_documents() const;
  /// Whether a node that has never had the catalogue is fetching it.
  bool is_filling() const;

  // These wait for a few seconds after the node fell behind, at most.

  /// kUnavailable unless has_rows().
  core::Task<core::Result<void>> await_rows(core::Deadline deadline) const;
  /// Waits until a node that has just started or woken has found another.
  core::Task<void> await_neighbour(core::Deadline deadline) const;
  /// For a folder scan. kUnavailable while this node may not know which songs its own files became.
  core::Task<core::Result<void>> await_own_history() const;

 private:
  enum class Phase { kCurrent, kCatchingUp, kCutOff };

  Phase phase() const;
  /// The caller holds the lock.
  bool has_slept() const;
  core::Task<void> wait_while(std::function<bool()> is_pending, core::Deadline deadline) const;
  core::Error refusal() const;

  const Parts parts_;
  mutable std::mutex mutex_;  // guards all below
  CatchUpRecord record_;
  bool rows_current_ = false;
  bool documents_current_ = false;
  core::Instant ticked_ = parts_.clock.now();
  core::WallTime wall_ticked_ = parts_.clock.wall_now();
  core::Instant awake_since_ = ticked_;
  core::Instant fell_behind_ = ticked_;
};

}  // namespace kadenza::distributed
