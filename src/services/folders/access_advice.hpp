// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "core/message.hpp"

namespace kadenza::services::folders {

/// For an absolute path that this process may not read: names the first directory that blocks the way, with a
/// remedy for its file system. Blocking.
core::Message access_advice(const std::filesystem::path& folder);

}  // namespace kadenza::services::folders
