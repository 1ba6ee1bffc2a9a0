// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::folders {

/// The cluster as it would be without this node. Its documents are read-only, and a read is complete if every
/// other node that may have a copy has answered. Thread-safe; calls resume on their caller's executor.
class RemoteBackup : public listeners::Store {
 public:
  struct File {
    core::SongId hold;
    core::Digest hash;
    std::uint64_t size = 0;
  };

  /// Downloads the whole file from another node's store, checks its hash and discards it. `in_background`
  /// keeps to that node's sending rate. kNotFound if no node that answered has a good copy; kUnavailable if a
  /// node stopped answering.
  virtual core::Task<core::Result<void>> fetch(File file, bool in_background) = 0;
};

}  // namespace kadenza::services::folders
