// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

#include "core/lru_cache.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// Remembers recently used documents, and serves them while their replicas are unreachable. Every read still
/// goes to the store first. Thread-safe.
class LastKnownStore {
 public:
  using Shared = std::shared_ptr<const Document>;

  explicit LastKnownStore(Store& store) : store_(store) {}

  core::Task<core::Result<Shared>> read(std::string name, core::Deadline deadline);
  /// Drops what is remembered of it.
  void forget(const std::string& name) { known_.erase(name); }
  core::Task<core::Result<Shared>> edit(std::string name, Store::Change change, core::Deadline deadline);

 private:
  static constexpr std::size_t kBytes = 8U << 20U;

  Shared remember(const std::string& name, Document document);

  Store& store_;
  core::LruCache<std::string, Shared> known_{kBytes};
};

}  // namespace kadenza::services::listeners
