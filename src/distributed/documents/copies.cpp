// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/copies.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/messages/packed.hpp"
#include "services/crdt/codec.hpp"

namespace kadenza::distributed::documents {
namespace {

using core::Errc;
using core::Result;

constexpr std::size_t kPage = 100;

std::unexpected<core::Error> out_of_date() {
  return core::fail(
      Errc::kUnavailable,
      core::message("documents_possibly_stale",
                    "this node does not know yet whether its documents are up to date; try another node"));
}

}  // namespace

core::SongId key_of(const core::DocumentId& id) {
  return {id.bytes};
}

core::DocumentId document_of(const core::SongId& key) {
  return {key.bytes};
}

placement::Partition partition_of(const core::DocumentId& id, unsigned partition_bits) {
  return placement::partition_of(key_of(id), partition_bits);
}

repair::HeldCopy held_document(const core::DocumentId& id, std::string_view state) {
  return {{key_of(id), messages::word_at(core::sha256(state).bytes, 0)}, state.size()};
}

core::Task<Result<void>> Copies::load() {
  std::optional<core::DocumentId> after;
  while (true) {
    KADENZA_CO_TRY(const auto page, co_await parts_.store.page(after, kPage));
    for (const auto& stored : page) {
      if (stored.state) held_.put_if_absent(held_document(stored.id, *stored.state));
    }
    if (page.size() < kPage) break;
    after = page.back().id;
  }
  const bool empty = held_.total().songs.count == 0;
  const std::lock_guard lock(catch_up_mutex_);
  catch_up_.began_empty = empty;
  co_return Result<void>();
}

void Copies::note_caught_up(const core::NodeId& other) {
  const std::lock_guard lock(catch_up_mutex_);
  catch_up_.with.insert(other);
}

CatchUp Copies::catch_up() const {
  const std::lock_guard lock(catch_up_mutex_);
  return catch_up_;
}

core::Task<Result<Copies::State>> Copies::state(core::DocumentId id) {
  if (!current_) co_return out_of_date();
  co_return co_await parts_.store.find(id);
}

core::Task<Result<std::optional<Document>>> Copies::read(core::DocumentId id) {
  KADENZA_CO_TRY(const auto state, co_await this->state(id));
  if (!state) co_return std::optional<Document>();
  KADENZA_CO_TRY(auto document, decode(*state));
  co_return std::optional(std::move(document));
}

core::Task<Result<repair::RowVersion>> Copies::merge(core::DocumentId id, Document theirs) {
  if (!current_) co_return out_of_date();
  if (theirs.newest().wall() > crdt::latest_accepted(parts_.clock.wall_now())) {
    co_return core::fail(Errc::kInvalidArgument,
                         core::message("timestamp_in_future",
                                       "its timestamp is more than a century ahead of this node's clock: "
                                       "correct the clocks of both nodes"));
  }
  repair::RowVersion version{key_of(id), 0};
  const auto done = co_await parts_.store.update(id, [&, this](const State& before) -> Result<State> {
    KADENZA_TRY(auto after, merged(id, before, theirs));
    // Noted here, because changes are made one after another.
    const auto held = held_document(id, after);
    version = held.version;
    held_.put(held);
    return State(std::move(after));
  });
  if (!done) {
    co_await roll_back_note(id);
    co_return std::unexpected(done.error());
  }
  if (on_merged_) on_merged_(version);
  co_return version;
}

Result<std::string> Copies::merged(const core::DocumentId& id, const State& before, const Document& theirs) {
  Document document;
  if (before && !core::planted(core::PlantedBug::kStatesReplaced)) {
    // A copy whose bytes are none of ours any more is worth less than the one that comes.
    if (auto ours = decode(*before)) document = std::move(*ours);
  }
  if (core::planted(core::PlantedBug::kTombstonesExpire) && before) {
    const auto long_ago = parts_.clock.wall_now() - std::chrono::days(90);
    if (document.removed && document.removed->wall() < long_ago) return encode(theirs);
    if (theirs.removed && theirs.removed->wall() < long_ago) return *before;
  }
  document.merge(theirs);
  if (filter_) filter_(id, document);
  document.bound_history();
  auto state = encode(document);
  const auto entries =
      std::max({document.fields.entries().size(), document.members.elements().size(), document.items.size()});
  if (state.size() <= kMergedBytesMax && entries <= crdt::kEntriesMax) return state;
  return core::fail(Errc::kTooLarge, core::message("merged_document_too_large",
                                                   "document {} would be {} bytes; the limit is {}",
                                                   id.text(), state.size(), kMergedBytesMax));
}

core::Task<Result<bool>> Copies::drop(core::DocumentId id, std::uint64_t version) {
  bool dropped = false;
  const auto done = co_await parts_.store.update(id, [&, this](const State& before) -> Result<State> {
    dropped = before && held_document(id, *before).version.version == version;
    if (!dropped) return before;
    note(id, State());
    return State();
  });
  if (!done) {
    co_await roll_back_note(id);
    co_return std::unexpected(done.error());
  }
  co_return dropped;
}

void Copies::note(const core::DocumentId& id, const State& state) {
  if (state) {
    held_.put(held_document(id, *state));
  } else if (const auto held = held_.find(key_of(id))) {
    held_.erase(held->version);
  }
}

core::Task<void> Copies::roll_back_note(core::DocumentId id) {
  const auto state = co_await parts_.store.find(id);
  if (state) note(id, *state);
}

core::Task<void> Copies::refresh(core::DocumentId id) {
  const auto done = co_await parts_.store.update(id, [id, this](const State& state) -> Result<State> {
    note(id, state);
    return state;
  });
  if (!done) co_await roll_back_note(id);
}

}  // namespace kadenza::distributed::documents
