// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/replicated_upload.hpp"

#include <utility>

namespace kadenza::distributed::replication {

ReplicatedUpload::ReplicatedUpload(std::shared_ptr<Replicator> replicator,
                                   std::unique_ptr<services::library::IncomingSong> incoming)
    : replicator_(std::move(replicator)), incoming_(std::move(incoming)) {}

core::Task<core::Result<void>> ReplicatedUpload::write(std::span<const std::uint8_t> bytes,
                                                       core::Deadline deadline) {
  return incoming_->write(bytes, deadline);
}

core::Task<core::Result<core::UploadOutcome>> ReplicatedUpload::finish(core::TagOverrides overrides,
                                                                       core::Deadline deadline) {
  auto examined = co_await incoming_->examine(std::move(overrides), deadline);
  if (!examined) co_return std::unexpected(std::move(examined).error());
  Offer offer{std::move(examined->record), std::move(examined->cover), incoming_};
  co_return co_await replicator_->place(std::make_shared<const Offer>(std::move(offer)), deadline);
}

}  // namespace kadenza::distributed::replication
