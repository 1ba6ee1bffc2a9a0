// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <utility>

#include "distributed/documents/documents.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::distributed::documents {

/// Adapts the cluster's replicated Documents to the Store interface by turning names into document ids. It
/// keeps no state. A read below the quorum may succeed with `complete` false. `documents` must outlive it.
class ReplicatedStore final : public services::listeners::Store {
 public:
  explicit ReplicatedStore(Documents& documents) : documents_(documents) {}

  core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) override {
    KADENZA_CO_TRY(auto seen, co_await documents_.get_available(document_id(name), deadline));
    Read read{std::move(seen.document), seen.complete, seen.partial};
    co_return read;
  }

  core::Task<core::Result<Document>> edit(std::string name, Change change, core::Deadline deadline) override {
    KADENZA_CO_TRY(auto seen, co_await documents_.edit(document_id(name), std::move(change), deadline));
    co_return std::move(seen.document);
  }

  core::Task<core::Result<Read>> edit_available(std::string name, Change change, Fallback fallback,
                                                core::Deadline deadline) override {
    KADENZA_CO_TRY(auto seen, co_await documents_.edit(document_id(name), std::move(change), deadline,
                                                       std::move(fallback)));
    Read read{std::move(seen.document), seen.complete, seen.partial};
    co_return read;
  }

  core::Task<bool> back_up(std::string name, core::Deadline deadline) override {
    return documents_.back_up(document_id(name), deadline);
  }

 private:
  Documents& documents_;
};

}  // namespace kadenza::distributed::documents
