// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/search/lyrics/lyrics_index.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::services::search {

/// The lyrics' part of a ShardIndex: fills a LyricsIndex and searches it. Thread-safe. The index is used on
/// a strand of `blocking`, so it never occupies more than one thread. The references in Parts must outlive
/// it.
class LyricsSearch {
 public:
  struct Parts {
    std::filesystem::path directory;
    const catalogue::Catalogue& catalogue;
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
    std::function<ShardSet()> assigned;  ///< called on any thread, while a call here runs
  };

  /// Blocks on the disk.
  explicit LyricsSearch(Parts parts);

  // As in ShardIndex, for kLyricsPass.
  core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request, core::Deadline deadline);
  core::Task<core::Result<ShardHits>> find(ShardQuery query, core::Deadline deadline);
  core::Task<core::Result<LoadedHits>> load(ShardQuery query, ShardHits hits);
  /// Gets one text at a time, newest first. Those that fail are tried again, at growing intervals.
  core::Task<void> keep(LyricsReader read);

 private:
  /// Follows the catalogue and gets one text. False if nothing was left to do.
  core::Task<core::Result<bool>> step(const LyricsReader& read);

  const Parts parts_;
  const boost::asio::any_io_executor strand_;
  LyricsIndex index_;
};

}  // namespace kadenza::services::search
