// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "services/folders/folder_state.hpp"

/// Replicates a folder's options beside its file list, for the machine that takes the folder over. Any member
/// can change them, so they apply only after a command on this host. Runs on the context's strand.
namespace kadenza::services::folders {

/// How an erased path is replicated.
std::string erased_path_hash(std::string_view path);

/// Writes only if they differ from the replicated ones. It never turns `browsable` on again, since `settings`
/// may come from a backup that is older than its withdrawal.
core::Task<core::Result<void>> share_options(const Context& context, FolderSettings settings);
/// Leaves the other options as they are, and does nothing before they have been shared.
core::Task<core::Result<void>> set_browsable(const Context& context, std::string folder_id, bool browsable);

struct SharedOptions {
  FolderSettings settings;  ///< without id, path, owner and epoch
  bool found = false;
  bool has_exclusions = false;  ///< false: the folder may have had other exclusions than these
};
core::Task<core::Result<SharedOptions>> shared_options(const Context& context, std::string folder_id);

}  // namespace kadenza::services::folders
