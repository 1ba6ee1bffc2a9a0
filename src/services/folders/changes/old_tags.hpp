// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/loss_preview.hpp"
#include "core/semaphore.hpp"
#include "services/folders/status/folder_status.hpp"

namespace kadenza::services::folders {

/// The versions in the trash that differ from a folder's files only in their tags, and the owner's consent to
/// delete them early (docs/design/decisions/holds.md). It deletes as a plain `trash empty` does, so the
/// expiry guard decides about each. On the context's strand; `folder` outlives it.
class OldTags {
 public:
  using HasCaughtUp = std::function<core::Task<bool>()>;
  using IsIdle = std::function<bool()>;

  explicit OldTags(FolderState& folder) : folder_(folder) {}

  /// Gives or withdraws the consent, durably. Giving it fails while the trash cannot be emptied, and with
  /// kConflict if no other node stores songs.
  core::Task<core::Result<void>> set_consent(bool given);
  /// Acts on the consent, and ends it once the backup has caught up, or once the folder is idle and has no
  /// old tags left. Runs until it is cancelled.
  core::Task<void> run(HasCaughtUp has_caught_up, IsIdle is_idle);
  /// Fills in FolderCoverage::old_tags. Counts their bytes only if the backup lacks space.
  core::Task<void> describe(FolderCoverage& coverage);
  /// The versions that a consent would cover now.
  core::Task<core::Result<core::LossPreview>> preview();

 private:
  struct Retagged {
    core::SongId hold, successor;
    core::Digest file;
    std::uint64_t size = 0;
    std::string path = {};  ///< only for a preview
  };

  std::filesystem::path marker() const;
  core::Task<void> load();
  core::Task<void> note_caught_up(std::uint64_t request);
  /// Updates `counted_`, and returns the versions of which a later retag is on the other nodes.
  /// `preview` also gets those that still wait for that.
  core::Task<core::Result<std::vector<Retagged>>> survey(core::LossPreview* preview = nullptr);
  /// Returns how many have expired. Fails if a replica is offline.
  core::Task<core::Result<std::uint64_t>> expire(std::vector<Retagged> versions);

  FolderState& folder_;
  const Context& context_ = folder_.context;
  core::Semaphore saving_{1};
  bool loaded_ = false, consent_ = false;
  /// When the backup caught up. The consent covers no later retag, even if deleting has to wait for a node.
  std::optional<core::WallTime> caught_up_;
  std::uint64_t requests_ = 0;  ///< calls of set_consent()
  FolderCoverage::OldTags counted_;
  core::Instant counted_until_{};
  core::Instant advanced_ = context_.clock.now();  ///< the consent was given, or a version expired
  bool awaits_replica_ = false;  ///< the last survey has left out a version that one still needs
};

}  // namespace kadenza::services::folders
