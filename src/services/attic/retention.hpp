// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "rules/journal/journal.hpp"
#include "services/blobs/store_state.hpp"

/// Decides what an attic keeps, from the journals on its disk alone (docs/design/decisions/attic.md).
/// Blocking. If a journal cannot be read, a call fails before it deletes anything.
namespace kadenza::services::attic {

/// Audio that leaves sooner is reported.
inline constexpr std::uint32_t kShortestDays = 30;

/// In the store or in the attic. Also true if the disk cannot tell.
bool has_bytes(blobs::StoreState& store, const core::Digest& file);

/// Dates those of the `arrivals` that a journal names, and returns the others.
///
/// A file counts as old tags only if this disk has a later version with its audio, so a wrong release cannot
/// make a last copy the first to go.
core::Result<blobs::Attic::Files> settle(blobs::StoreState& store, blobs::Attic::Files arrivals,
                                         std::uint32_t today);

/// Evicts what has had its time, and what a nearly full disk should not keep. Reads no disk unless it evicts.
void trim(blobs::StoreState& store, std::uint32_t today, std::uint32_t lifetime_days);

struct Evictions {
  blobs::Attic::Files files;
  std::int64_t early_from = 0;  ///< the first day of arrival whose files should have stayed
  core::WallTime now;
};
/// Returns `about` with what the folder has lost by them.
core::Result<rules::journal::About> with_losses(blobs::StoreState& store, rules::journal::About about,
                                                bool is_listed, const Evictions& evictions);

/// The attic's files that only the `selected` versions of this folder name.
core::Result<blobs::Attic::Files> named_only_by(
    blobs::StoreState& store, const std::string& folder,
    const std::function<bool(const rules::journal::Version&)>& selected);
core::Result<void> remove_files(blobs::StoreState& store, const blobs::Attic::Files& files,
                                std::string_view reason);

}  // namespace kadenza::services::attic
