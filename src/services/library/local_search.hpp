// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <type_traits>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "services/library/short_calls.hpp"
#include "services/search/index_updater.hpp"
#include "services/search/lyrics/lyrics_search.hpp"
#include "services/search/search_index.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::services::library {

/// Adapts the blocking search index of a LocalLibrary to the asynchronous ShardIndex interface. Calls run on
/// `blocking` unless they are short. The index, its updater, the lyrics and the clock must outlive it.
class LocalSearch final : public search::ShardIndex {
 public:
  /// The longest that a search waits for the index to commit recent uploads.
  static constexpr core::Duration kIndexTimeout = std::chrono::seconds(5);

  LocalSearch(search::SearchIndex& index, search::IndexUpdater& updater, search::LyricsSearch& lyrics,
              const core::Clock& clock, boost::asio::any_io_executor blocking)
      : index_(index), updater_(updater), lyrics_(lyrics), clock_(clock), blocking_(std::move(blocking)) {}

  core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request,
                                                       core::Deadline deadline) override;
  core::Task<core::Result<search::ShardHits>> find(search::ShardQuery query,
                                                   core::Deadline deadline) override;
  core::Task<core::Result<search::LoadedHits>> load(search::ShardQuery query, search::ShardHits hits,
                                                    core::Deadline deadline) override;
  search::ShardSet indexed() const override { return index_.indexed(); }
  search::ShardStatus status() const override { return index_.status(); }
  void assign(search::ShardSet shards) override;
  core::Task<void> keep_lyrics(search::LyricsReader read) override { return lyrics_.keep(std::move(read)); }

 private:
  /// False if the index still lacks rows that the catalogue had at the call.
  core::Task<bool> catch_up(core::Deadline deadline);
  template <class Work>
  core::Task<std::invoke_result_t<Work>> run(core::Deadline deadline, Work work);

  search::SearchIndex& index_;
  search::IndexUpdater& updater_;
  search::LyricsSearch& lyrics_;
  const core::Clock& clock_;
  const boost::asio::any_io_executor blocking_;
  ShortCalls calls_;
};

}  // namespace kadenza::services::library
