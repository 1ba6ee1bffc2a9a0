// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/large_states.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/spawn.hpp"
#include "distributed/documents/copies.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/messages/song_message.hpp"

namespace kadenza::distributed::documents {
namespace {

std::string state_key(const core::DocumentId& id, std::uint64_t version) {
  return messages::bytes_of(id) + std::to_string(version);
}

}  // namespace

struct LargeStates::Transfer {
  core::NodeId from;
  std::optional<core::Result<State>> result;
};

core::Task<core::Result<LargeStates::State>> LargeStates::get(Wanted wanted, kademlia::Contact from,
                                                              core::Deadline deadline) {
  while (true) {
    if (auto cached = cache_.get(state_key(wanted.id, wanted.version))) co_return std::move(*cached);
    const auto transfer = join_or_start(wanted, from);
    while (!transfer->result && clock_.now() < deadline) co_await ended_.wait(ended_.count(), deadline);
    if (!transfer->result)
      co_return core::fail(core::Errc::kDeadlineExceeded, "the document is still being transferred");
    if (transfer->result->has_value() || transfer->from == from.id) co_return *transfer->result;
  }
}

void LargeStates::remember(const core::DocumentId& id, const std::string& state) {
  if (state.size() <= kInlineBytesMax) return;
  cache_.put(state_key(id, held_document(id, state).version.version),
             std::make_shared<const std::string>(state), state.size());
}

std::shared_ptr<LargeStates::Transfer> LargeStates::join_or_start(const Wanted& wanted,
                                                                  const kademlia::Contact& from) {
  const auto key = state_key(wanted.id, wanted.version);
  if (const auto running = transfers_.find(key); running != transfers_.end()) return running->second;
  auto transfer = transfers_[key] = std::make_shared<Transfer>();
  transfer->from = from.id;
  auto run = [self = shared_from_this(), transfer, wanted, from, key]() -> core::Task<void> {
    auto state = co_await self->download(wanted, from);
    if (state) self->remember(wanted.id, **state);
    transfer->result = std::move(state);
    self->transfers_.erase(key);
    self->ended_.raise();
  };
  core::spawn(strand_, std::move(run));
  return transfer;
}

core::Task<core::Result<LargeStates::State>> LargeStates::download(Wanted wanted, kademlia::Contact from) {
  v1::ReadDocumentRequest request;
  request.set_id(messages::bytes_of(wanted.id));
  const auto by = clock_.now() + transfer_timeout(std::min<std::uint64_t>(wanted.bytes, kMergedBytesMax));
  KADENZA_CO_TRY(auto reply, co_await peers::call(peers_, from, std::move(request), by));
  if (reply.state().empty())
    co_return core::fail(core::Errc::kUnavailable, "the node has just handed the document off");
  co_return std::make_shared<const std::string>(std::move(*reply.mutable_state()));
}

}  // namespace kadenza::distributed::documents
