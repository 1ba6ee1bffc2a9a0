// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "rules/importing/merge_run.hpp"

namespace kadenza::rules::importing {

/// Decides which of the user's playlists stands for each playlist of the source, and notes it in the journal:
/// the one that it went into before, whatever its name is now; else the one that a library folder made of the
/// same file; else one of the same name and kind. Each stands for at most one. No I/O; `run` outlives it.
class PlaylistTargets {
 public:
  struct Target {
    std::vector<Journal::Key> keys = {};
    std::optional<core::PlaylistId> id = {};      ///< none: into a new playlist
    std::optional<core::PlaylistId> former = {};  ///< the one that it stood for before
    bool removed = false;
    std::optional<core::PlaylistInfo> from_folder = {};  ///< if it is a folder's playlist, claimed just now
  };

  /// `run` must have read its journal.
  explicit PlaylistTargets(MergeRun& run);

  /// Takes all playlists that the user can see.
  void set_playlists(std::vector<core::PlaylistInfo> playlists);
  /// `name` is that of one part of a long playlist.
  Target claim(const SavedPlaylist& saved, const std::string& name);
  void note(const SavedPlaylist& saved, const Target& target, const core::PlaylistId& id);

  /// The user's own playlists, each with whether it is a smart playlist.
  const std::map<core::PlaylistId, bool>& owned() const { return owned_; }
  /// By SavedPlaylist::key.
  const std::map<std::string, core::PlaylistId>& ids() const { return playlist_ids_; }
  /// The playlists that were deleted and imported again since the last call, by their former id.
  std::map<std::string, core::PlaylistId> take_recreated() { return std::exchange(recreated_, {}); }

 private:
  using Labels = std::vector<std::string>;

  std::optional<core::PlaylistId> exported_id(const SavedPlaylist& saved) const;
  Labels labels_of(const SavedPlaylist& saved, const std::string& name, bool smart) const;
  std::optional<core::PlaylistId> earlier_target(const Labels& labels, std::size_t ordinal) const;
  Journal::Key claim_key(const core::PlaylistId& id) const;
  std::vector<core::PlaylistInfo>::iterator made_of_file(const SavedPlaylist& saved);

  MergeRun& run_;
  std::map<core::PlaylistId, bool> owned_;
  std::set<core::PlaylistId> reserved_;  ///< those that stand for a playlist of this import already
  std::vector<core::PlaylistInfo> unclaimed_;
  std::map<std::string, std::size_t> namesakes_;
  std::map<std::string, std::size_t> file_names_;  ///< how many of the source's playlists have each
  std::map<std::string, core::PlaylistId> playlist_ids_, recreated_;
};

}  // namespace kadenza::rules::importing
