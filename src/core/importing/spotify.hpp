// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

#include <boost/json/value.hpp>

#include "core/importing/history.hpp"
#include "core/importing/input.hpp"

namespace kadenza::core::importing {

/// Adds the files of Spotify's data export and of Exportify. A song that several files name becomes one
/// entry. `history` outlives it.
class SpotifyReader {
 public:
  explicit SpotifyReader(History& history) : history_(history) {}

  /// Whether a JSON file that begins so has playlists, a library or a streaming history.
  static bool is_json_head(std::string_view head);
  static bool is_csv_head(std::string_view head);

  /// False if it has none of them after all.
  Result<bool> read_json(const boost::json::value& file);
  /// One playlist, named after the file. `text` is as unify_text_file() gives it.
  Result<void> read_csv(std::string_view text, const Input& file);

 private:
  Result<EntryIndex> add_once(Entry entry);
  Result<bool> read_streams(const boost::json::array& streams);
  Result<void> read_playlist(const boost::json::object& saved);
  Result<void> read_library(const boost::json::object& library);

  History& history_;
  std::unordered_map<std::size_t, EntryIndex> known_;  ///< by the hash of the names
};

}  // namespace kadenza::core::importing
