// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

#include "distributed/replication/replicator.hpp"
#include "services/library/editing/filed_upload.hpp"

namespace kadenza::distributed::replication {

/// An upload through this node: received here, then stored by the nodes that shall hold it.
class ReplicatedUpload final : public services::library::FiledUpload {
 public:
  ReplicatedUpload(const std::shared_ptr<Replicator>& replicator,
                   std::unique_ptr<services::library::IncomingSong> incoming, std::string uploader = {})
      : FiledUpload(replicator->editing(), std::move(incoming), std::move(uploader)),
        replicator_(replicator) {}

  core::Task<core::Result<void>> check_quorum(core::Receipt receipt, core::Deadline deadline) override {
    return replicator_->check_upload(std::move(receipt), deadline);
  }

 private:
  const std::shared_ptr<Replicator> replicator_;
};

}  // namespace kadenza::distributed::replication
