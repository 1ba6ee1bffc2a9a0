// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/row_cursor.hpp"

#include <cstddef>
#include <numeric>
#include <vector>

namespace kadenza::distributed::repair {

core::Task<void> RowCursor::advance(services::library::RowStore& rows, Visitor visit) {
  constexpr std::size_t kChangesPerRead = 500;
  const auto head = co_await rows.head();
  if (!head) co_return;
  if (!last_change_) last_change_ = head->sequence;
  std::vector<std::uint32_t> shards(services::catalogue::kShards);
  std::iota(shards.begin(), shards.end(), 0U);
  while (*last_change_ < head->sequence) {
    const auto page = co_await rows.changes(*last_change_, shards, kChangesPerRead);
    if (!page || page->last <= *last_change_) co_return;
    last_change_ = page->last;
    for (const core::Song& row : page->songs) visit(row);
  }
}

}  // namespace kadenza::distributed::repair
