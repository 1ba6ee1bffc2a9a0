// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/importing/playlist_targets.hpp"

namespace kadenza::core::importing {

/// The steps of merge() that create and complete playlists. `run` outlives it, and has its final matches.
/// Errors are those that MergeRun::settle() passes on.
class PlaylistMerger {
 public:
  explicit PlaylistMerger(MergeRun& run) : run_(run), targets_(run) {}

  Task<Result<void>> merge_ordinary();
  /// Last, when all that rules may refer to is imported. It needs neither the history nor the matches.
  Task<Result<void>> merge_smart();
  /// A playlist that was deleted and imported again has a new id, which the user's rules must follow.
  Task<Result<void>> follow_recreated();

 private:
  using Target = PlaylistTargets::Target;

  Task<Result<void>> list_own_playlists();
  Task<Result<void>> create(const SavedPlaylist& saved, Target target, PlaylistEdit content);
  Task<Result<void>> adopt(const SavedPlaylist& saved, PlaylistInfo info);
  Task<Result<void>> merge_in_parts(const SavedPlaylist& saved);
  Task<Result<void>> complete_playlist(PlaylistId id, PlaylistEdit content);
  Task<Result<void>> merge_smart_playlist(SavedPlaylist saved, std::string rules);

  MergeRun& run_;
  PlaylistTargets targets_;
  std::vector<SavedPlaylist> with_rules_;
  std::vector<std::optional<SongId>> songs_;  ///< for each entry
};

}  // namespace kadenza::core::importing
