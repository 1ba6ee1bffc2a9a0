// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <mutex>

#include <boost/asio/any_io_executor.hpp>

#include "core/lru_cache.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/catalogue/shard_reader.hpp"
#include "services/library/amendment_sidecars.hpp"
#include "services/library/burst_reads.hpp"
#include "services/library/row_store.hpp"
#include "services/search/index_updater.hpp"

namespace kadenza::services::library {

/// A LocalLibrary's rows for the exchange with other nodes. `catalogue` and `lookups` must outlive it.
class LocalRows final : public RowStore {
 public:
  LocalRows(catalogue::Catalogue& catalogue, BurstReads& lookups, const std::filesystem::path& data,
            std::shared_ptr<blobs::Disk> disk, boost::asio::any_io_executor blocking,
            std::function<void()> on_synchronized)
      : catalogue_(catalogue),
        lookups_(lookups),
        reader_(catalogue.database()),
        sidecars_(data, std::move(disk)),
        blocking_(std::move(blocking)),
        on_synchronized_(std::move(on_synchronized)) {}

  core::Task<core::Result<Merged>> merge(std::vector<core::Song> rows) override;
  core::Task<core::Result<std::vector<catalogue::RowsDigest>>> digests() override;
  core::Task<core::Result<std::vector<catalogue::RowVersion>>> versions(std::uint32_t shard,
                                                                        core::SongId after,
                                                                        std::size_t limit) override;
  core::Task<core::Result<std::vector<core::Song>>> rows(std::vector<core::SongId> ids) override;
  core::Task<core::Result<Changes>> changes(std::uint64_t after, std::vector<std::uint32_t> shards,
                                            std::size_t limit) override;
  core::Task<core::Result<std::vector<core::Song>>> find(catalogue::RowQuery query) override;
  core::Task<core::Result<std::vector<core::Song>>> age_removals(core::Duration elapsed,
                                                                 core::Duration age) override;
  core::Task<core::Result<Head>> head() override;
  void on_change(std::function<void()> listener) override;
  void note_synchronized() override { on_synchronized_(); }

  /// Search is told of changes from now on.
  void start(search::IndexUpdater& index) { index_ = &index; }
  /// The catalogue has been written to. Never blocks.
  void changed();

  /// A visible song. Blocks; kNotFound.
  core::Result<core::Song> song(const core::SongId& id);
  /// The same if it was asked for lately; otherwise null. Never blocks.
  std::shared_ptr<const core::Song> cached_song(const core::SongId& id) {
    return cache_.get(id).value_or(nullptr);
  }
  /// The song's row has been written to other than by merge().
  void forget(const core::SongId& id) { cache_.erase(id); }
  /// Restores the amendments that the database lacks. Blocks.
  core::Result<void> reconcile_sidecars(const std::stop_token& stop) {
    return sidecars_.reconcile(catalogue_, stop);
  }

 private:
  static constexpr std::size_t kCachedSongs = 512;

  core::Task<bool> is_stored(const core::Song& row);
  core::Result<Merged> merge_now(const std::vector<core::Song>& rows);

  catalogue::Catalogue& catalogue_;
  BurstReads& lookups_;
  catalogue::ShardReader reader_;
  AmendmentSidecars sidecars_;
  core::LruCache<core::SongId, std::shared_ptr<const core::Song>> cache_{kCachedSongs};
  boost::asio::any_io_executor blocking_;
  const std::function<void()> on_synchronized_;
  search::IndexUpdater* index_ = nullptr;
  std::mutex mutex_;  // guards the listener, also while it runs
  std::function<void()> listener_;
};

}  // namespace kadenza::services::library
