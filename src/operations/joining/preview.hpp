// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>

#include "core/error.hpp"
#include "core/task.hpp"
#include "operations/joining/saved_cluster.hpp"

namespace kadenza::services::library {
class LocalLibrary;
}

/// Tells the operator what a node will bring into a cluster, before it joins.
namespace kadenza::operations {

struct LibraryContents {
  std::uint64_t songs = 0, bytes = 0;
  bool is_used = false;  ///< it has any row, audio file or document
};
core::Task<core::Result<LibraryContents>> contents_of(services::library::LocalLibrary& library,
                                                      std::filesystem::path data);

/// False if the folder has nothing but what a first start creates. Otherwise prints what it has on standard
/// error and, at a terminal, asks whether to go on: kCancelled if not. Blocking; for the main thread.
core::Result<bool> preview_join(const std::filesystem::path& data, const SavedDocument& before,
                                const LibraryContents& contents);

}  // namespace kadenza::operations
