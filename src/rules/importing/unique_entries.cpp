// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/unique_entries.hpp"

#include <string>
#include <utility>

#include <fmt/format.h>

namespace kadenza::rules::importing {

core::Result<EntryIndex> UniqueEntries::add(Entry entry) {
  ++calls_;
  const auto key = std::hash<std::string>()(
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", static_cast<int>(entry.kind), entry.title, entry.artist,
                  entry.album, entry.track, entry.duration.count()));
  if (const auto found = known_.find(key); found != known_.end()) {
    Entry& known = history_[found->second];
    known.starred = known.starred || entry.starred;
    if (!known.starred_at) known.starred_at = entry.starred_at;
    return found->second;
  }
  KADENZA_TRY(const auto index, history_.add(std::move(entry)));
  known_.emplace(key, index);
  return index;
}

}  // namespace kadenza::rules::importing
