// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "core/error.hpp"

/// The marker that tells the library folders that this node replaces another, whose folders it inherits.
/// `data` is the data folder. Blocking.
namespace kadenza::operations {

/// Call it before the membership is saved. Errors are those of core::replace_file().
core::Result<void> mark_as_successor(const std::filesystem::path& data);
bool is_marked_as_successor(const std::filesystem::path& data);

}  // namespace kadenza::operations
