// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <mutex>
#include <stop_token>

#include <boost/asio/any_io_executor.hpp>

#include "services/documents/document_snapshots.hpp"
#include "services/documents/document_store.hpp"

namespace kadenza::services::catalogue {
class Database;
}

namespace kadenza::services::documents {

/// Documents in the node's library.db, each with a snapshot in the folder `snapshots`. `database` must
/// outlive it.
class LocalDocuments final : public DocumentStore {
 public:
  LocalDocuments(catalogue::Database& database, const std::filesystem::path& snapshots,
                 boost::asio::any_io_executor blocking)
      : database_(database), snapshots_(snapshots), blocking_(std::move(blocking)) {}

  core::Task<core::Result<State>> find(core::DocumentId id) override;
  core::Task<core::Result<void>> update(core::DocumentId id, Change change) override;
  core::Task<core::Result<std::vector<Stored>>> page(std::optional<core::DocumentId> after,
                                                     std::size_t limit) override;

  /// Brings rows and snapshots into agreement; the later revision wins. Blocks. Returns how many rows were
  /// restored.
  core::Result<std::size_t> reconcile(const std::stop_token& stop = {});

 private:
  core::Result<void> update_now(const core::DocumentId& id, const Change& change);
  core::Result<bool> reconcile_one(const core::DocumentId& id);
  std::mutex& lock_of(const core::DocumentId& id) { return locks_[id.bytes[0] % locks_.size()]; }

  catalogue::Database& database_;
  DocumentSnapshots snapshots_;
  std::array<std::mutex, 32> locks_;  ///< held from a row's commit to its snapshot
  boost::asio::any_io_executor blocking_;
};

}  // namespace kadenza::services::documents
