// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <unordered_set>

#include "core/listeners.hpp"

namespace kadenza::core::importing {

/// What a user's imports have offered so far. An item that is listed here and that the user lacks was removed
/// on purpose. Threading, deadlines and errors are those of Listeners.
class Journal {
 public:
  using Key = std::uint64_t;  ///< a hash: docs/formats/personal-data.md
  struct Records {
    std::unordered_set<Key> items;
    std::map<Key, PlaylistId> playlists;  ///< the playlist that each one of a source went into
  };

  virtual ~Journal() = default;

  /// kUnavailable unless all of it can be read.
  virtual Task<Result<Records>> read_journal(Principal who, Deadline deadline) = 0;
  /// After an error, some of the records may be stored.
  virtual Task<Result<void>> extend_journal(Principal who, Records records, Deadline deadline) = 0;
};

}  // namespace kadenza::core::importing
