// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "core/error.hpp"
#include "core/music_library.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::services::search {

/// Full-text search over the rows of a catalogue, by Xapian. Everything here is derived: update() brings in
/// what the catalogue has and the index lacks, so a crash between the two, a lost, damaged or foreign index
/// all heal in the same way. Thread-safe; calls block on the disk. `catalogue` must outlive the index.
///
/// How results are found and scored, and what is on disk: docs/reference/formats/library.md.
class SearchIndex {
 public:
  struct Options {
    std::size_t readers = 8;            ///< most searches at once; further ones wait
    std::size_t batch_songs = 4096;     ///< songs per commit while catching up
    std::uint64_t budget = UINT64_MAX;  ///< bytes; if the library needs more, assign() says what to index
  };

  /// Opens `directory`, or starts an empty index there when there is none that fits the catalogue. Does not
  /// index anything: call update().
  static core::Result<std::unique_ptr<SearchIndex>> open(const std::filesystem::path& directory,
                                                         const catalogue::Catalogue& catalogue,
                                                         Options options);
  static core::Result<std::unique_ptr<SearchIndex>> open(const std::filesystem::path& directory,
                                                         const catalogue::Catalogue& catalogue) {
    return open(directory, catalogue, Options{});
  }
  ~SearchIndex();

  /// Indexes one batch of rows added since the last call and commits it: they are found from then on. False
  /// when nothing was left to do. An index that a search found damaged is begun anew. Calls from several
  /// threads take turns.
  core::Result<bool> update();

  /// update() until the index has all rows that were in the catalogue when the call was made, and its
  /// assigned shards.
  core::Result<void> flush();

  /// False while the index catches up after a start, or with a backlog of more than one batch.
  bool complete() const noexcept;

  /// Albums and artists come with the first page only. `partial` unless all shards are indexed().
  /// kInvalidArgument for a query longer than kQueryBytesMax, a limit above kPageLimitMax, or
  /// a cursor of another query; kUnavailable while a damaged index waits for update().
  core::Result<core::SearchResults> search(const core::SearchRequest& request) const;

  // As in ShardIndex.
  core::Result<ShardHits> find(const ShardQuery& query) const;
  core::Result<LoadedHits> load(const ShardQuery& query, const ShardHits& hits) const;
  ShardSet indexed() const;
  ShardStatus status() const;
  /// For update() to carry out. False if they were assigned already.
  bool assign(const ShardSet& shards);

 private:
  struct State;
  explicit SearchIndex(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace kadenza::services::search
