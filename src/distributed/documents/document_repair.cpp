// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/document_repair.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/log.hpp"
#include "core/planted_bugs.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/repair/repair_messages.hpp"

namespace kadenza::distributed::documents {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::Result;

constexpr auto kOrderTime = std::chrono::seconds(5);
constexpr auto kTryAgain = std::chrono::seconds(30);
/// Merged from one node before the others are compared with.
constexpr std::size_t kDocumentsPerRound = 500;

Result<core::DocumentId> id_from(const std::string& bytes) {
  return messages::id_from<core::DocumentId>(bytes);
}

bool is_permanent(const core::Error& error) {
  return error.code == Errc::kInvalidArgument || error.code == Errc::kTooLarge;
}

/// The local partitions of which `node` may be a replica. repair::Duties would omit some: it is as old as the
/// last round, and pairs each replica only with the first one, which may itself be new.
core::Task<repair::Duties::Partitions> partitions_for(const DocumentRepair::Parts& parts, core::NodeId node,
                                                      core::Deadline deadline) {
  const auto is_node = [&node](const placement::Candidate& one) { return one.contact.id == node; };
  const auto candidates = parts.settings.get().candidates;
  const auto held = parts.copies.held().partitions();
  repair::Duties::Partitions partitions;
  for (const auto& partition : held) {
    const auto order = co_await parts.directory.order(partition, deadline);
    const bool rank_unknown = order.size() < candidates && std::ranges::none_of(order, is_node);
    if (rank_unknown || repair::duty_of(order, parts.settings).keeps(node)) partitions.push_back(partition);
  }
  co_return partitions;
}

}  // namespace

DocumentRepair::DocumentRepair(Parts parts)
    : parts_(std::move(parts)),
      duties_(parts_.directory, parts_.settings, repair::Duties::Of::kDocuments),
      promises_(parts_.clock, parts_.schedule.promise),
      handoff_source_(parts_.copies, parts_.peers, parts_.clock),
      hand_over_({parts_.directory, handoff_source_, promises_, parts_.clock, parts_.settings}),
      occasions_({parts_.directory, parts_.clock, parts_.timers, parts_.random, parts_.schedule}),
      background_(asio::make_strand(parts_.executor)) {}

// ------------------------------------------------------------------------------------------------ the
// others' calls

void DocumentRepair::add_methods(peers::Handlers& handlers) {
  handlers.add<v1::ReadDocumentRequest>(
      [this](peers::Caller, v1::ReadDocumentRequest request) { return serve_read(std::move(request)); });
  handlers.add<v1::MergeDocumentRequest>([this](peers::Caller caller, v1::MergeDocumentRequest request) {
    return serve_merge(std::move(request), caller.deadline);
  });
  handlers.add<v1::CompareDocumentsRequest>(
      [this](peers::Caller caller, v1::CompareDocumentsRequest request) {
        return serve_compare(caller, std::move(request));
      });
}

core::Task<Result<v1::ReadDocumentReply>> DocumentRepair::serve_read(v1::ReadDocumentRequest request) {
  KADENZA_CO_TRY(const auto id, id_from(request.id()));
  v1::ReadDocumentReply reply;
  // Before the read, during which repair may fetch the document and catch up.
  reply.set_unsynchronised(!parts_.is_synchronised(id));
  KADENZA_CO_TRY(auto state, co_await parts_.copies.state(id));
  if (!state && parts_.copies.held().find(key_of(id))) {
    // If the store has lost it, the index would keep repair from fetching it again.
    co_await parts_.copies.refresh(id);
    if (!parts_.copies.held().find(key_of(id))) occasions_.request_round();
  }
  if (state && request.state_bytes_max() > 0 && state->size() > request.state_bytes_max()) {
    reply.set_omitted_bytes(static_cast<std::uint32_t>(state->size()));
    reply.set_omitted_version(held_document(id, *state).version.version);
  } else if (state) {
    reply.set_state(std::move(*state));
  }
  co_return reply;
}

core::Task<Result<v1::MergeDocumentReply>> DocumentRepair::serve_merge(v1::MergeDocumentRequest request,
                                                                       core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_from(request.id()));
  if (parts_.directory.self().capacity_class == 0) {
    co_return core::fail(Errc::kUnavailable, "this node does not store data");
  }
  KADENZA_CO_TRY(const auto version, co_await merge(id, request.state()));
  v1::MergeDocumentReply reply;
  if (!request.keep()) co_return reply;
  const auto duty = co_await duty_for(id, deadline);
  if (duty.keeps(parts_.directory.self().id) && promises_.promise(version)) {
    reply.set_promise_ms(static_cast<std::uint32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(promises_.time()).count()));
  }
  co_return reply;
}

core::Task<Result<v1::CompareDocumentsReply>> DocumentRepair::serve_compare(
    peers::Caller caller, v1::CompareDocumentsRequest request) {
  v1::CompareDocumentsReply reply;
  reply.set_was_away(!parts_.copies.is_current());
  if (reply.was_away()) co_return reply;
  if (request.catching_up()) {
    const auto partitions = co_await partitions_for(parts_, caller.id, caller.deadline);
    KADENZA_CO_TRY(*reply.mutable_comparison(),
                   repair::answer_comparison(request.comparison(), parts_.copies.held(), partitions));
    co_return reply;
  }
  // With fewer than R members known, the caller is a replica of everything. Until a round has assigned it
  // that, it would be shown no documents and believe that it has caught up.
  if (const auto duties = duties_.current(); !duties->empty()) {
    const auto& duty = *duties->begin()->second;
    if (duty.keepers.size() < parts_.settings.replicas() && !duty.keeps(caller.id))
      co_return core::fail(Errc::kUnavailable, "this node does not count the caller as a replica yet");
  }
  KADENZA_CO_TRY(
      *reply.mutable_comparison(),
      repair::answer_comparison(request.comparison(), parts_.copies.held(), *duties_.shared_with(caller.id)));
  co_return reply;
}

core::Task<Result<repair::RowVersion>> DocumentRepair::merge(core::DocumentId id, const std::string& state) {
  Result<repair::RowVersion> version;
  if (auto theirs = decode(state)) {
    version = co_await parts_.copies.merge(id, std::move(*theirs));
  } else {
    version = core::fail(Errc::kInvalidArgument, theirs.error().detail);
  }
  if (version || !is_permanent(version.error())) co_return version;
  refusals_.note(id.text(),
                 core::message("document_refused",
                               "This node refuses another node's copy of document {}, which is a playlist, "
                               "other personal data or a file list: {}. Check the clocks and upgrade all "
                               "nodes. If a playlist is too large, copy it and delete the original.",
                               id.text(), version.error().detail));
  co_return version;
}

core::Task<repair::Duty> DocumentRepair::duty_for(core::DocumentId id, core::Deadline deadline) {
  const auto partition = partition_of(id, parts_.settings.partition_bits);
  co_return repair::duty_of(co_await parts_.directory.order(partition, deadline), parts_.settings);
}

// ------------------------------------------------------------------------------------------------ in the
// background

void DocumentRepair::start() {
  parts_.copies.on_merged([this](const repair::RowVersion& version) {
    promises_.verified(version);
    occasions_.note_write();
  });
  background_.spawn([this] { return run(); });
}

core::DocumentsState DocumentRepair::state() const {
  core::DocumentsState state;
  const auto held = parts_.copies.held().total();
  state.held = held.songs.count;
  state.merged = merged_;
  state.refused = refusals_.current();
  state.handed_over = handoff_source_.deleted();
  const std::lock_guard lock(mutex_);
  state.surplus = last_handoff_.surplus;
  if (!parts_.directory.is_leaving()) return state;
  state.unsafe = state.held - std::min(state.held, last_handoff_.safe);
  // What was merged since then has no lease yet.
  const bool outdated = state.held > 0 && held != last_handoff_.held;
  if (outdated || !parts_.copies.is_current()) state.unsafe = std::max<std::uint64_t>(state.unsafe, 1);
  return state;
}

core::Task<void> DocumentRepair::run() {
  while (true) {
    const auto loaded = co_await parts_.copies.load();
    if (loaded) break;
    core::log::error("cannot list the local documents: {}", loaded.error().detail);
    co_await parts_.timers.sleep_until(parts_.clock.now() + kTryAgain);
  }
  parts_.copies.set_current(true);
  while (true) {
    auto others = occasions_.begin();
    co_await duties_.renew(parts_.copies.held().partitions(), parts_.clock.now() + kOrderTime);
    // First, because a copy that this node took while it was cut off may be the only one.
    const bool moves = co_await hand_over();
    const bool merged = co_await compare_with(std::move(others));
    co_await occasions_.wait(merged || moves);
  }
}

/// True when something was merged.
core::Task<bool> DocumentRepair::compare_with(std::vector<kademlia::Contact> others) {
  if (parts_.directory.is_leaving() || core::planted(core::PlantedBug::kChangesNotCompared)) co_return false;
  bool merged = false;
  for (const auto& other : others) merged |= co_await compare_with(other);
  co_return merged;
}

core::Task<bool> DocumentRepair::compare_with(kademlia::Contact other) {
  const bool catching_up = !parts_.copies.catch_up().with.contains(other.id);
  const repair::TreeComparison::Ask ask = [this, catching_up](
                                              kademlia::Contact to, v1::CompareRequest comparison,
                                              core::Deadline by) -> core::Task<Result<v1::CompareReply>> {
    v1::CompareDocumentsRequest request;
    *request.mutable_comparison() = std::move(comparison);
    request.set_catching_up(catching_up);
    KADENZA_CO_TRY(auto reply, co_await peers::call(parts_.peers, to, std::move(request), by));
    if (reply.was_away()) co_return core::fail(Errc::kUnavailable, "the node's documents are not ready");
    co_return std::move(*reply.mutable_comparison());
  };
  const auto began = parts_.clock.now();
  const auto shared = catching_up ? parts_.copies.held().partitions() : *duties_.shared_with(other.id);
  repair::TreeComparison comparison({.ask = ask,
                                     .held = parts_.copies.held(),
                                     .shared = shared,
                                     .clock = parts_.clock,
                                     .limit = kDocumentsPerRound,
                                     .postponed = {}});
  auto found = co_await comparison.with(other);
  if (!found) {
    core::log::debug("cannot compare documents with node {}: {}", other.id.text(), found.error().detail);
    occasions_.note_failure(other.id);
    co_return false;
  }
  bool merged = false;
  bool caught_up = found->missing.size() < kDocumentsPerRound;
  for (const auto& missing : found->missing) {
    const auto id = document_of(missing.version.id);
    const auto duty = co_await duty_for(id, parts_.clock.now() + kOrderTime);
    if (!duty.keeps(parts_.directory.self().id)) continue;
    const auto fetched = co_await fetch(other, missing);
    if (fetched) {
      merged |= *fetched;
      continue;
    }
    core::log::debug("cannot fetch a document from node {}: {}", other.id.text(), fetched.error().detail);
    occasions_.note_failure(other.id);
    caught_up = false;
    if (is_unreachable(fetched.error())) break;
  }
  if (caught_up) {
    parts_.copies.note_caught_up(other.id);
    parts_.catch_up.note_documents_compared(began);
  }
  co_return merged;
}

/// True when the local copy changed. A copy that is refused for good is no error, or this node would never
/// catch up.
core::Task<Result<bool>> DocumentRepair::fetch(kademlia::Contact source, Held theirs) {
  const auto id = document_of(theirs.version.id);
  v1::ReadDocumentRequest request;
  request.set_id(messages::bytes_of(id));
  const auto by =
      parts_.clock.now() + transfer_timeout(std::min<std::uint64_t>(theirs.bytes, kMergedBytesMax));
  KADENZA_CO_TRY(const auto reply, co_await peers::call(parts_.peers, source, std::move(request), by));
  if (reply.state().empty()) co_return false;
  const auto before = parts_.copies.held().find(key_of(id));
  const auto version = co_await merge(id, reply.state());
  if (!version) {
    if (is_permanent(version.error())) co_return false;
    core::log::warn("document {} cannot be merged: {}", id.text(), version.error().detail);
    co_return std::unexpected(version.error());
  }
  if (before && before->version == *version) co_return false;
  ++merged_;
  co_return true;
}

/// Offers the copies of which this node is no replica. True when it goes on soon.
core::Task<bool> DocumentRepair::hand_over() {
  const bool leaving = parts_.directory.is_leaving();
  Handoff handoff;
  handoff.held = parts_.copies.held().total();
  std::vector<repair::Offer> offers;
  const auto duties = duties_.current();
  for (const auto& [key, duty] : *duties) {
    if (duty->keeps(parts_.directory.self().id)) continue;
    for (const auto& held : parts_.copies.held().songs(placement::Partition{key}))
      offers.push_back({held, {}, false});
  }
  const bool moves = co_await hand_over_.offer(offers);
  if (!leaving) co_await hand_over_.let_go(offers);
  for (const auto& offer : offers) {
    if (parts_.copies.held().find(offer.song.version.id)) ++handoff.surplus;
    if (leaving && hand_over_.is_safe(offer.song.version.id)) ++handoff.safe;
  }
  const std::lock_guard lock(mutex_);
  last_handoff_ = handoff;
  co_return moves;
}

}  // namespace kadenza::distributed::documents
