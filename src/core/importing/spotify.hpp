// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/json/value.hpp>

#include "core/importing/unique_entries.hpp"

namespace kadenza::core::importing {

/// Adds the files of Spotify's data export. `entries` outlives it; errors are those of History.
class SpotifyReader {
 public:
  explicit SpotifyReader(UniqueEntries& entries) : entries_(entries), history_(entries.history()) {}

  /// Whether a JSON file that begins so has playlists, a library or a streaming history.
  static bool is_json_head(std::string_view head);

  /// False if it has none of them after all.
  Result<bool> read_json(const boost::json::value& file);
  /// After the last file: gives the songs the lengths of their streams.
  void finish();

 private:
  Result<bool> read_streams(const boost::json::array& streams);
  Result<void> read_playlist(const boost::json::object& saved);
  Result<void> read_library(const boost::json::object& library);

  UniqueEntries& entries_;
  History& history_;
  std::unordered_map<EntryIndex, std::vector<std::uint32_t>> streams_;  ///< in milliseconds
};

}  // namespace kadenza::core::importing
