// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/json/value.hpp>

#include "rules/importing/unique_entries.hpp"

namespace kadenza::rules::importing {

/// Reads the playlists, library and streaming histories of Spotify's data export into `entries`, which must
/// outlive it. Call read_json() for each file, then finish(). It is not thread-safe, and passes on History's
/// errors.
class SpotifyReader {
 public:
  explicit SpotifyReader(UniqueEntries& entries) : entries_(entries), history_(entries.history()) {}

  /// Whether a JSON file that begins so has playlists, a library or a streaming history.
  static bool is_json_head(std::string_view head);

  /// Returns false if the file has no playlists, library or streams.
  core::Result<bool> read_json(const boost::json::value& file);
  /// After the last file: gives the songs the lengths of their streams.
  void finish();

 private:
  core::Result<bool> read_streams(const boost::json::array& streams);
  core::Result<void> read_playlist(const boost::json::object& saved);
  core::Result<void> read_library(const boost::json::object& library);

  UniqueEntries& entries_;
  History& history_;
  std::unordered_map<EntryIndex, std::vector<std::uint32_t>> streams_;  ///< in milliseconds
};

}  // namespace kadenza::rules::importing
