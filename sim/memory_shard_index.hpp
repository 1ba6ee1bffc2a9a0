// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>

#include "core/clock.hpp"
#include "services/search/shard_index.hpp"
#include "sim/memory_row_store.hpp"

namespace kadenza::sim {

/// A search index in which every query matches every song. It starts empty, and a shard takes some seconds to
/// index. Single-threaded; the rows and the clock must outlive it.
class MemoryShardIndex final : public services::search::ShardIndex {
 public:
  MemoryShardIndex(const MemoryRowStore& rows, const core::Clock& clock) : rows_(rows), clock_(clock) {}

  core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request,
                                                       core::Deadline deadline) override;
  core::Task<core::Result<services::search::ShardHits>> find(services::search::ShardQuery query,
                                                             core::Deadline deadline) override;
  core::Task<core::Result<services::search::LoadedHits>> load(services::search::ShardQuery query,
                                                              services::search::ShardHits hits,
                                                              core::Deadline deadline) override;
  services::search::ShardSet indexed() const override;
  services::search::ShardStatus status() const override;
  void assign(services::search::ShardSet shards) override;

 private:
  const MemoryRowStore& rows_;
  const core::Clock& clock_;
  services::search::ShardSet assigned_;
  std::array<core::Instant, services::search::kSongShards + 1> ready_at_{};
};

}  // namespace kadenza::sim
