// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/remote_check.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "distributed/messages/song_message.hpp"
#include "distributed/replication/holder.hpp"
#include "distributed/replication/methods.hpp"

namespace kadenza::distributed::replication {

core::Task<bool> verifies_its_copy(peers::Peers& peers, kademlia::Contact node, const core::Song& row,
                                   const core::Clock& clock, core::Deadline deadline) {
  constexpr auto kStepTimeout = std::chrono::seconds(60);
  v1::ReadRequest request;
  request.set_song(messages::bytes_of(row.id));
  request.set_audio(messages::bytes_of(row.audio));
  request.set_length(1);
  request.set_background(true);
  request.set_verify_chunks(Holder::kVerifiedChunksMax);
  for (std::uint64_t offset = 0; offset < row.size;
       offset += Holder::kVerifiedChunksMax * core::kChunkBytes) {
    request.set_offset(offset);
    const auto by = std::min<core::Deadline>(deadline, clock.now() + kStepTimeout);
    const auto reply = co_await peers::call(peers, node, request, by);
    if (!reply) co_return false;
  }
  co_return true;
}

}  // namespace kadenza::distributed::replication
