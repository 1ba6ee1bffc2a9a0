// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/json/value.hpp>

#include "rules/importing/unique_entries.hpp"

namespace kadenza::rules::importing {

/// Reads the listens and loved recordings of ListenBrainz's export into `entries`, which must outlive it.
/// Call read() for each record, then finish(). It is not thread-safe, and passes on History's errors.
class ListenBrainzReader {
 public:
  explicit ListenBrainzReader(UniqueEntries& entries) : entries_(entries) {}

  static bool is_json_head(std::string_view head);

  /// One listen or feedback. False if it is neither.
  core::Result<bool> read(const boost::json::value& record);
  /// After the last file, because feedback has only the ids of recordings, whose names the listens give.
  core::Result<void> finish();

 private:
  struct Loved {
    std::string mbid, msid;
    std::optional<core::WallTime> time;
  };

  UniqueEntries& entries_;
  std::unordered_map<std::string, EntryIndex> by_id_;
  std::vector<Loved> loved_;
};

}  // namespace kadenza::rules::importing
