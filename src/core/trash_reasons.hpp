// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/error.hpp"

/// Why emptying the trash skips a file. The node refuses with these, and the command predicts them.
namespace kadenza::core {

inline Message trash_entry_is_foreign() {
  return core::message("trash_entry_foreign",
                       "Only the node that has this file's library folder can empty it. If you removed the "
                       "folder and another member has forgotten it, wait until the file expires.");
}

inline Message trash_entry_is_forgotten(const std::string& by_node, const std::string& entry_id) {
  return core::message("trash_kept_forgotten",
                       "The node {} has forgotten a folder of this node, and this may be the "
                       "file's only copy. To delete it anyway, run: kadenza trash empty {}",
                       by_node, entry_id);
}

}  // namespace kadenza::core
