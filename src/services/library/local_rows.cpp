// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_rows.hpp"

#include <cstdint>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/log.hpp"

namespace kadenza::services::library {

using core::Result;

namespace {

constexpr std::uint32_t kLookupRowsMax = 64;

}  // namespace

/// Amendments are left to merge_now(), which also writes their sidecar.
core::Task<bool> LocalRows::is_stored(const core::Song& row) {
  if (row.overlay) co_return false;
  co_return co_await lookups_.run([this, &row] {
    const auto found = reader_.find(std::span(&row.id, 1));
    return found && !found->empty() && found->front() == row;
  });
}

core::Task<Result<RowStore::Merged>> LocalRows::merge(std::vector<core::Song> rows) {
  if (rows.size() > kMergedMax) {
    co_return core::fail(core::Errc::kTooLarge,
                         fmt::format("at most {} rows can be merged at once", kMergedMax));
  }
  // Most rows that an upload announces have come with the record, and need not queue for the writer.
  if (rows.size() == 1) {
    const bool stored = co_await is_stored(rows.front());
    if (stored) {
      forget(rows.front().id);
      index_->notify();
      co_return Merged();
    }
  }
  auto merged = co_await core::run_on(blocking_, [this, rows = std::move(rows)] { return merge_now(rows); });
  if (merged && merged->changed()) {
    changed();
  } else if (merged) {
    index_->notify();  // a concurrent writer may have committed the same rows and not notified yet
  }
  co_return merged;
}

core::Task<Result<std::vector<catalogue::RowsDigest>>> LocalRows::digests() {
  co_return co_await core::run_on(blocking_, [this] { return reader_.digests(); });
}

core::Task<Result<std::vector<catalogue::RowVersion>>> LocalRows::versions(std::uint32_t shard,
                                                                           core::SongId after,
                                                                           std::size_t limit) {
  co_return co_await core::run_on(
      blocking_, [this, shard, after, limit] { return reader_.versions(shard, after, limit); });
}

core::Task<Result<std::vector<core::Song>>> LocalRows::rows(std::vector<core::SongId> ids) {
  auto work = [this, &ids] { return reader_.find(ids); };
  if (ids.size() == 1) co_return co_await lookups_.run(std::move(work));
  co_return co_await core::run_on(blocking_, std::move(work));
}

core::Task<Result<RowStore::Changes>> LocalRows::changes(std::uint64_t after,
                                                         std::vector<std::uint32_t> shards,
                                                         std::size_t limit) {
  co_return co_await core::run_on(blocking_, [this, after, shards = std::move(shards), limit] {
    return reader_.changes(after, shards, limit);
  });
}

Result<RowStore::Merged> LocalRows::merge_now(const std::vector<core::Song>& rows) {
  KADENZA_TRY(auto merged, catalogue_.merge(rows));
  for (const auto& row : rows) forget(row.id);
  if (const auto written = sidecars_.merge(rows, merged); !written)
    core::log::warn("the corrections of some songs have no sidecar: {}", written.error().detail);
  return merged;
}

Result<core::Song> LocalRows::song(const core::SongId& id) {
  const auto erasures = cache_.erasures();
  KADENZA_TRY(auto song, catalogue_.song(id));
  cache_.put_if_current(erasures, id, std::make_shared<const core::Song>(song));
  return song;
}

core::Task<Result<std::vector<core::Song>>> LocalRows::find(catalogue::RowQuery query) {
  auto work = [this, &query] { return catalogue_.find(query); };
  if (query.by != catalogue::RowQuery::By::kRemoved && query.by != catalogue::RowQuery::By::kTrash &&
      query.limit <= kLookupRowsMax)
    co_return co_await lookups_.run(std::move(work));
  co_return co_await core::run_on(blocking_, std::move(work));
}

core::Task<Result<std::vector<core::Song>>> LocalRows::age_removals(core::Duration elapsed,
                                                                    core::Duration age) {
  co_return co_await core::run_on(blocking_,
                                  [this, elapsed, age] { return catalogue_.age_removals(elapsed, age); });
}

core::Task<Result<RowStore::Head>> LocalRows::head() {
  co_return co_await core::run_on(blocking_, [this]() -> Result<Head> {
    KADENZA_TRY(const auto sequence, catalogue_.last_change());
    return Head{catalogue_.database().identity(), sequence};
  });
}

void LocalRows::on_change(std::function<void()> listener) {
  const std::lock_guard lock(mutex_);
  listener_ = std::move(listener);
}

void LocalRows::changed() {
  index_->notify();
  const std::lock_guard lock(mutex_);
  if (listener_) listener_();
}

}  // namespace kadenza::services::library
