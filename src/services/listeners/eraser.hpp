// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "services/documents/document.hpp"
#include "services/documents/document_store.hpp"
#include "services/listeners/erased_accounts.hpp"

namespace kadenza::services::listeners {

/// Erases the personal data of removed accounts from this node's documents (docs/guides/personal-data.md).
///
/// Every node does this by itself, on the evidence of the removal alone, so it needs no other node and an
/// interrupted erasure resumes at the next start. In a cluster, the tombstones replicate like any other
/// change.
class Eraser {
 public:
  using Merge = std::function<core::Task<core::Result<void>>(core::DocumentId, documents::Document)>;
  /// The referenced objects must outlive the eraser.
  struct Parts {
    documents::DocumentStore& store;
    const core::Clock& clock;
    core::Timers& timers;
    std::function<std::vector<std::string>()> removed_accounts;  ///< their keys, from memory
    Merge merge = nullptr;  ///< into the stored copy; null on a standalone node
  };
  explicit Eraser(Parts parts);

  /// Erases removed accounts' data from `document`. Call it before storing any document. Thread-safe.
  void filter(const core::DocumentId& id, documents::Document& document) const;

  /// Sweeps at the start and after each removal, until it is cancelled. One at a time.
  core::Task<void> run();
  /// Erases what the store holds of the accounts that are removed now. Continues after an error, and returns
  /// the last one.
  core::Task<core::Result<void>> sweep();

 private:
  std::shared_ptr<const ErasedAccounts> erased() const;
  /// True if the set of removed accounts has changed.
  bool refresh();
  core::Task<core::Result<void>> store_erased(core::DocumentId id, documents::Document document);

  const Parts parts_;
  mutable std::mutex mutex_;  ///< guards the pointer
  std::shared_ptr<const ErasedAccounts> erased_;
};

}  // namespace kadenza::services::listeners
