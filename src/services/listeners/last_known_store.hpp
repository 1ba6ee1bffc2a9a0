// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

#include "core/lru_cache.hpp"
#include "core/receipt.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// Remembers recently used documents, and serves and edits them while their replicas are unreachable. Every
/// read still goes to the store first. Thread-safe.
class LastKnownStore {
 public:
  using Shared = std::shared_ptr<const Document>;
  /// A document as far as this node knows it.
  struct Known {
    Shared document;
    bool complete = true;  ///< false: what it lacks may exist

    const Document& operator*() const { return *document; }
    const Document* operator->() const { return document.get(); }
  };

  explicit LastKnownStore(Store& store) : store_(store) {}

  /// Returns an empty document only if the replicas confirm that it was never written. kUnavailable if they
  /// cannot confirm that and no earlier state is known.
  core::Task<core::Result<Known>> read(std::string name, core::Deadline deadline, core::Receipt receipt = {});
  /// Drops the cached copy of the document.
  void forget(const std::string& name) { known_.erase(name); }
  core::Task<core::Result<Known>> edit(std::string name, Store::Change change, core::Deadline deadline,
                                       core::Receipt receipt = {});
  /// edit() of a document with a new random name, which has no earlier state.
  core::Task<core::Result<Known>> create(std::string name, Store::Change change, core::Deadline deadline,
                                         core::Receipt receipt);

 private:
  static constexpr std::size_t kBytes = 8U << 20U;

  Shared remember(const std::string& name, Document document);

  Store& store_;
  core::LruCache<std::string, Shared> known_{kBytes};
};

}  // namespace kadenza::services::listeners
