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
///
/// A consent is open at first: it covers new retags too, since the tagger may still be running. It gets a
/// cutoff when the backup has caught up, when the retags have stopped coming, or at a later restart.
/// From then on, a version gives way only to one from before the cutoff, so a wrong retag can be undone
/// however long the backup waits for space or for a node. The consent ends when the backup has caught up, or
/// when it covers no version any more.
class OldTags {
 public:
  using HasCaughtUp = std::function<core::Task<bool>()>;
  using IsIdle = std::function<bool()>;

  explicit OldTags(FolderState& folder) : folder_(folder) {}

  /// Gives or withdraws the consent, durably. Giving it fails while the trash cannot be emptied, and with
  /// kConflict if no other node stores songs.
  core::Task<core::Result<void>> set_consent(bool given);
  /// Acts on the consent. Runs until it is cancelled.
  core::Task<void> run(HasCaughtUp has_caught_up, IsIdle is_idle);
  /// Fills in FolderCoverage::old_tags. Counts their bytes only if the backup lacks space.
  core::Task<void> describe(FolderCoverage& coverage);
  /// The versions that a new consent would cover.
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
  core::Task<void> set_cutoff(core::WallTime cutoff, std::uint64_t request);
  /// Updates `counted_`, and returns the covered versions of which a later retag is on the other nodes.
  /// `preview` gets all that `counted_` counts.
  core::Task<core::Result<std::vector<Retagged>>> survey(core::LossPreview* preview = nullptr);
  /// Returns how many have expired. Fails if a replica is offline.
  core::Task<core::Result<std::uint64_t>> expire(std::vector<Retagged> versions);

  FolderState& folder_;
  const Context& context_ = folder_.context;
  core::Semaphore saving_{1};
  bool loaded_ = false, consent_ = false;
  core::WallTime given_{}, last_retag_{};
  std::optional<core::WallTime> cutoff_;
  const core::WallTime started_ = context_.clock.wall_now();  ///< before the first scan
  std::uint64_t requests_ = 0;                                ///< calls of set_consent()
  FolderCoverage::OldTags counted_;
  core::Instant counted_until_{};
  core::Instant advanced_ = context_.clock.now();  ///< the consent was given, or a version expired
  bool awaits_replica_ = false;  ///< the last survey has left out a version that one still needs
};

}  // namespace kadenza::services::folders
