// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/error.hpp"
#include "core/music_library.hpp"
#include "services/search/shard_index.hpp"

/// Validates a search request and turns it into shard queries. A cursor holds the last hit of a page, so no
/// node keeps state between pages. Pure functions.
namespace kadenza::services::search {

/// A request as passes over all shards.
struct PageQuery {
  ShardQuery first;
  /// The passes from `first.pass` up to this one run until one finds a song. No pass runs if the query has no
  /// words.
  unsigned end_pass = 0;
  std::string list;  ///< names the query in its cursors

  /// Returns the cursor of the page after `last`. It is valid on any node.
  std::string cursor_after(const Hit& last) const;
};

/// Pure. kInvalidArgument as in check_limits(), and for a cursor of another query.
core::Result<PageQuery> page_query(const core::SearchRequest& request);

/// kInvalidArgument for a text longer than kQueryBytesMax, a limit above kPageLimitMax, or an invalid score.
core::Result<void> check_limits(const ShardQuery& query);

}  // namespace kadenza::services::search
