// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "core/music_library.hpp"
#include "distributed/replication/replicator.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::replication {

/// An upload through this node: received here, then stored by the nodes that shall hold it.
class ReplicatedUpload final : public core::Upload {
 public:
  ReplicatedUpload(std::shared_ptr<Replicator> replicator,
                   std::unique_ptr<services::library::IncomingSong> incoming);

  core::Task<core::Result<void>> write(std::span<const std::uint8_t> bytes, core::Deadline deadline) override;
  core::Task<core::Result<core::UploadOutcome>> finish(core::TagOverrides overrides,
                                                       core::Deadline deadline) override;

 private:
  const std::shared_ptr<Replicator> replicator_;
  std::shared_ptr<services::library::IncomingSong> incoming_;
};

}  // namespace kadenza::distributed::replication
