// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/trash.hpp"
#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

/// Implements core::Trash, which states the contract. It reads the trash and the alternates from the
/// catalogue's rows; it has no state of its own. `editor` must outlive it.
class LibraryTrash final : public core::Trash {
 public:
  LibraryTrash(std::shared_ptr<const Editing> editing, core::SongEditor& editor)
      : editing_(std::move(editing)), editor_(editor) {}

  core::Result<void> check_expiry() const override { return editing_->songs.check_expiry(); }
  core::Task<core::Result<core::Page<core::TrashEntry>>> list(core::Principal by, core::PageRequest page,
                                                              core::Deadline deadline) override;
  core::Task<core::Result<core::TrashEntry>> inspect(core::SongId id, core::Principal by,
                                                     core::Deadline deadline) override;
  core::Task<core::Result<core::Song>> restore(core::SongId id, core::Principal by,
                                               core::Deadline deadline) override;
  core::Task<core::Result<Emptied>> empty(std::vector<core::SongId> ids, core::Principal by,
                                          core::Deadline deadline, bool force) override;

  core::Task<core::Result<std::vector<core::Alternate>>> alternates(core::SongId song,
                                                                    core::Deadline deadline) override;
  core::Task<core::Result<core::Song>> choose_alternate(core::SongId song, core::Digest file,
                                                        core::Principal by, core::Deadline deadline) override;
  core::Task<core::Result<void>> remove_alternate(core::SongId song, core::Digest file, core::Principal by,
                                                  core::Deadline deadline) override;

 private:
  const std::shared_ptr<const Editing> editing_;
  core::SongEditor& editor_;
};

}  // namespace kadenza::services::library
