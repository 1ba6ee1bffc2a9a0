// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <unordered_map>

#include "rules/importing/history.hpp"

namespace kadenza::rules::importing {

/// For sources that repeat a song's names wherever they use it: equal names become one entry, also across
/// files. `history` outlives it; errors are its own. One owner.
class UniqueEntries {
 public:
  explicit UniqueEntries(History& history) : history_(history) {}

  core::Result<EntryIndex> add(Entry entry);
  /// How often add() was called, including for duplicates.
  std::size_t calls() const { return calls_; }
  History& history() { return history_; }

 private:
  History& history_;
  std::unordered_map<std::size_t, EntryIndex> known_;  ///< by the hash of the names
  std::size_t calls_ = 0;
};

}  // namespace kadenza::rules::importing
