// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>

#include "services/library/editing/editing.hpp"
#include "services/library/holds/library_trash.hpp"

namespace kadenza::services::library {

/// Implements core::SongEditor, which states the contract. For each correction it finds the target songs,
/// amends their catalogue rows and publishes the amended rows.
class Editor final : public core::SongEditor {
 public:
  explicit Editor(std::shared_ptr<const Editing> editing) : editing_(std::move(editing)) {}

  core::Task<core::Result<std::vector<core::Song>>> correct(core::Correction correction,
                                                            core::Deadline deadline) override;
  core::Task<core::Result<std::size_t>> set_dates_added(std::vector<core::DateAdded> dates,
                                                        core::Principal by, bool dry_run,
                                                        core::Deadline deadline) override;
  core::Task<core::Result<core::Page<core::Song>>> removed(core::Principal by, core::PageRequest page,
                                                           core::Deadline deadline) override;
  core::Trash& trash() override { return trash_; }

 private:
  using Songs = core::Task<core::Result<std::vector<core::Song>>>;

  Songs rows_of(const core::Correction& correction);
  Songs targets(const core::Correction& correction, core::Deadline deadline);
  // These return the amended rows, which are not published yet.
  Songs amend(std::vector<core::Song> songs, core::Correction correction, core::Deadline deadline);
  Songs set_tags(std::vector<core::Song> songs, core::TagValues values, bool of_album);
  Songs set_blob(std::vector<core::Song> songs, std::string_view field, Bytes content, core::Receipt receipt,
                 core::Deadline deadline);
  std::vector<core::Song> set_field(std::vector<core::Song> songs, std::string_view field,
                                    std::string value) const;
  Songs restore(std::vector<core::Song> songs, core::Deadline deadline);

  Songs remove(std::vector<core::Song> songs, core::Principal by, bool with_alternates);
  Songs revert_audio(std::vector<core::Song> songs, core::Principal by, core::Deadline deadline);

  const std::shared_ptr<const Editing> editing_;
  LibraryTrash trash_{editing_, *this};
};

}  // namespace kadenza::services::library
