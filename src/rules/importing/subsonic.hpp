// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>

#include "rules/importing/history.hpp"

namespace kadenza::rules::importing {

/// Adds the JSON responses of a Subsonic server. It makes no requests. `history` outlives it.
class SubsonicReader {
 public:
  /// `server` tells its playlists from those of another server, which may have the same ids.
  explicit SubsonicReader(History& history, std::string server = {})
      : history_(history), server_(std::move(server)) {}

  /// `response` is the content of "subsonic-response" for search3, getAlbumList2, getAlbum, getStarred,
  /// getStarred2, getPlaylist, getBookmarks or getInternetRadioStations.
  core::Result<void> read(const boost::json::object& response);
  /// After the last response. Subsonic and Airsonic count the plays of all users together, so their counts
  /// are left out unless `server_play_counts` is set.
  void finish(bool server_play_counts);
  /// The number of distinct items read so far.
  std::size_t count(core::ItemKind kind) { return counts_[kind]; }
  std::vector<std::string> album_ids() const;
  /// The ids of the user's own playlists in a response to getPlaylists.
  static std::vector<std::string> playlist_ids(const boost::json::object& response, std::string_view user);

 private:
  core::Result<EntryIndex> add(core::ItemKind kind, const boost::json::object& item,
                               std::string_view list = {});
  core::Result<void> read_playlist(const boost::json::object& saved);

  History& history_;
  const std::string server_;
  std::map<std::pair<core::ItemKind, std::string>, EntryIndex> known_;  ///< by the server's id
  std::map<core::ItemKind, std::size_t> counts_;
  std::map<EntryIndex, std::vector<EntryIndex>> album_songs_;
  bool counts_all_users_ = false;
};

}  // namespace kadenza::rules::importing
