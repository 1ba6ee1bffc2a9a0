// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "rules/importing/playlist_targets.hpp"

namespace kadenza::rules::importing {

/// The steps of merge() that create and complete playlists. `run` outlives it, and has its final matches.
/// Errors are those that MergeRun::settle() passes on.
class PlaylistMerger {
 public:
  explicit PlaylistMerger(MergeRun& run) : run_(run), targets_(run) {}

  core::Task<core::Result<void>> merge_ordinary();
  /// Call it last, because rules may refer to other playlists. It needs neither the history nor the matches.
  core::Task<core::Result<void>> merge_smart();
  /// A playlist that was deleted and imported again has a new id, which the user's rules must follow.
  core::Task<core::Result<void>> follow_recreated();

 private:
  using Target = PlaylistTargets::Target;

  core::Task<core::Result<void>> list_own_playlists();
  core::Task<core::Result<void>> create(const SavedPlaylist& saved, Target target,
                                        core::PlaylistEdit content);
  core::Task<core::Result<void>> adopt(const SavedPlaylist& saved, core::PlaylistInfo info);
  core::Task<core::Result<void>> merge_in_parts(const SavedPlaylist& saved);
  core::Task<core::Result<void>> complete_playlist(core::PlaylistId id, core::PlaylistEdit content);
  core::Task<core::Result<void>> merge_smart_playlist(SavedPlaylist saved, std::string rules);

  MergeRun& run_;
  PlaylistTargets targets_;
  std::vector<SavedPlaylist> with_rules_;
  std::vector<std::optional<core::SongId>> songs_;  ///< for each entry
};

}  // namespace kadenza::rules::importing
