// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/documents.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/planted_bugs.hpp"
#include "core/spawn.hpp"
#include "core/test_node.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/documents/large_states.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/documents/read_proof.hpp"
#include "distributed/documents/view.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/placement/extra_replicas.hpp"
#include "services/crdt/codec.hpp"

namespace kadenza::distributed::documents {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::Result;
using placement::Candidate;

/// Until another node is asked in the place of one that does not answer.
const auto kPatience = core::scaled_timeout(std::chrono::seconds(2));
/// The same for a node that seems offline, when the request can do without it.
constexpr auto kSilentTimeout = std::chrono::milliseconds(500);
constexpr std::size_t kSlowLinkBytesPerSecond = 64 << 10;
constexpr int kStepsMax = 1000;

core::Duration timeout_for(std::uint64_t document_bytes) {
  return kPatience + std::chrono::seconds(document_bytes / kSlowLinkBytesPerSecond);
}

/// Writers with all these bits began a copy without knowing the document's earlier state. A copy that has no
/// other writer may be a small fraction of the document, and must not pass for its last known state.
constexpr crdt::Writer kBlindWriter = crdt::Writer{0xffff} << 48U;

bool is_blind(crdt::Writer writer) {
  return (writer & kBlindWriter) == kBlindWriter;
}

bool is_partial(const Document& document) {
  const auto& writers = document.writes.times();
  return !writers.empty() && is_blind(writers.begin()->first);  // they sort last
}

std::unexpected<core::Error> was_removed() {
  return core::fail(Errc::kNotFound, core::message("document_removed", "the document was removed"));
}

Result<core::DocumentId> id_of(const std::string& name) {
  if (!name.empty() && name.size() <= crdt::kKeyBytesMax) return document_id(name);
  return core::fail(
      Errc::kInvalidArgument,
      core::message("document_name_length", "a document name must be 1 to {} bytes long, not {}",
                    crdt::kKeyBytesMax, name.size()));
}

}  // namespace

std::shared_ptr<Documents> Documents::create(Parts parts) {
  return std::shared_ptr<Documents>(new Documents(std::move(parts)));
}

Documents::Documents(Parts parts)
    : parts_(std::move(parts)),
      strand_(asio::make_strand(parts_.executor)),
      started_(parts_.clock.now()),
      large_states_(std::make_shared<LargeStates>(strand_, parts_.peers, parts_.clock, parts_.timers)),
      random_(parts_.seed) {
  for (auto& lock : locks_) lock = std::make_unique<Lock>(strand_, 1);
}

core::Task<Result<Documents::Seen>> Documents::get(core::DocumentId id, core::Deadline deadline) {
  return core::await_on(
      strand_, [self = shared_from_this(), id, deadline] { return self->get_here(id, deadline, false); });
}

core::Task<Result<Documents::Seen>> Documents::get_available(core::DocumentId id, core::Deadline deadline) {
  return core::await_on(
      strand_, [self = shared_from_this(), id, deadline] { return self->get_here(id, deadline, true); });
}

core::Task<Result<Documents::Seen>> Documents::edit(core::DocumentId id, Change change,
                                                    core::Deadline deadline, Fallback fallback) {
  return core::await_on(
      strand_, [self = shared_from_this(), id, change = std::move(change), deadline,
                fallback = std::move(fallback)] { return self->edit_here(id, change, fallback, deadline); });
}

bool Documents::has_quorum() const {
  const auto others = std::ranges::count(parts_.directory.members(), false, &Candidate::silent);
  const auto online =
      static_cast<std::size_t>(others) + (parts_.directory.self().capacity_class != 0 ? 1U : 0U);
  const auto members = parts_.enrolled();
  return online >= parts_.settings.write_quorum_of(members) &&
         !is_minority(online, members, parts_.settings.get());
}

bool Documents::stores_all() const {
  const auto settings = parts_.settings.get();
  const auto replicas =
      std::min(settings.replicas, settings.changing() ? settings.previous_replicas : settings.replicas);
  return parts_.directory.self().capacity_class != 0 && parts_.enrolled() <= replicas;
}

void Documents::report_progress() const {
  const auto& self = parts_.directory.self();
  const bool all = stores_all();
  const bool matters = all || parts_.catch_up.record().restored;
  const core::DocumentId nearest{self.id.bytes};
  parts_.catch_up.note_documents(matters && (self.capacity_class == 0 || is_synchronised(nearest)), all);
}

bool Documents::is_synchronised(const core::DocumentId& id) const {
  // From three members on, the others may have written with a quorum while this node was off.
  if (parts_.catch_up.record().all_documents && stores_all() && parts_.enrolled() <= 2) return true;
  const auto settings = parts_.settings.get();
  return documents::is_synchronised(parts_.copies.catch_up(), parts_.directory.self().id,
                                    members_ ? members_() : std::vector<kademlia::Contact>(),
                                    partition_of(id, settings.partition_bits), settings);
}

core::Task<placement::Order> Documents::order_of(core::DocumentId id, core::Deadline deadline) {
  return parts_.directory.order(partition_of(id, parts_.settings.partition_bits), deadline);
}

std::shared_ptr<const Documents::Outgoing> Documents::outgoing(Document document) {
  auto state = encode(document);
  return std::make_shared<const Outgoing>(Outgoing{std::move(document), std::move(state)});
}

core::Task<Result<Documents::Seen>> Documents::get_here(core::DocumentId id, core::Deadline deadline,
                                                        bool below_quorum) {
  auto reading = co_await read_replicas(id, deadline, below_quorum);
  if (below_quorum) co_return std::move(reading.seen);
  KADENZA_CO_TRY_VOID(reading.quorum);
  if (!reading.seen.complete && (reading.seen.partial || reading.seen.copies == 0))
    co_return services::listeners::unproven();
  co_return std::move(reading.seen);
}

core::Task<Documents::Reading> Documents::read_replicas(core::DocumentId id, core::Deadline deadline,
                                                        bool hurry) {
  const bool fresh = parts_.catch_up.has_fresh_documents();
  if (!fresh) co_await parts_.catch_up.await_neighbour(deadline);
  const bool restored = parts_.catch_up.record().restored;
  ReadReplies read;
  read.order = placement::by_liveness(co_await order_of(id, deadline));
  const auto settings = parts_.settings.get();
  const auto needed = replies_needed(settings, parts_.enrolled());
  const auto online = static_cast<std::size_t>(std::ranges::count(read.order, false, &Candidate::silent));
  auto quorum = settings.read_quorum_of(parts_.enrolled());
  // This node's own copy answers first, and lacks what the others accepted in its absence.
  if ((!fresh || restored) && parts_.copies.held().find(key_of(id)))
    quorum = std::max<std::size_t>(quorum, std::min(2U, settings.replicas_in_use()));
  const auto wanted = std::max(needed, std::min(online, quorum));
  const std::function<bool(const Held&)> has_copy = [](const Held& held) {
    return held.document && !is_partial(*held.document);
  };
  const std::function<core::Task<Result<Held>>(Candidate)> ask = [self = shared_from_this(), id, deadline,
                                                                  hurry](Candidate from) {
    return self->read_copy(std::move(from), id, deadline, hurry);
  };
  // With all candidates online, the replicas and as many fallback replicas show that a document does not
  // exist.
  const std::function<bool(const Held&)> is_absent = [](const Held& held) {
    return !held.document && held.synchronised;
  };
  const bool all_online = online >= std::min<std::size_t>(parts_.enrolled(), settings.candidates);
  const std::size_t absences = all_online ? std::size_t{2} * settings.replicas_in_use() : SIZE_MAX;
  const auto gathered = co_await gather<Held>(strand_, read.order, settings.replicas_in_use(), wanted,
                                              has_copy, ask, absences, is_absent);

  Reading reading;
  auto& seen = reading.seen;
  for (const auto& answer : gathered.answers) {
    reading.responders.push_back(answer.from);
    read.replies.push_back({answer.from.contact.id, has_copy(answer.value), answer.value.synchronised});
    if (!answer.value.document) continue;
    seen.document.merge(*answer.value.document);
    ++seen.copies;
  }
  // A copy here may hold changes that have not been handed off yet.
  if (std::ranges::none_of(reading.responders, &Candidate::self) && parts_.copies.held().find(key_of(id))) {
    const auto own = co_await parts_.copies.read(id);
    if (own && *own) seen.document.merge(**own);
  }
  const bool found = seen.document != Document();
  if (found) write_back(id, seen.document, gathered.answers);

  for (auto& candidate : read.order) {
    candidate.silent |= std::ranges::count(gathered.failed, candidate.contact.id) > 0;
    if (!members_) read.members.push_back(candidate.contact);
  }
  if (members_) read.members = members_();
  read.past_grace = parts_.clock.now() - started_ > parts_.grace;
  auto proof = proof_of(read, partition_of(id, settings.partition_bits), settings);
  if (restored && read.members.size() > 1 && settings.replicas_in_use() > 1 &&
      std::ranges::all_of(reading.responders, &Candidate::self))
    proof = std::min(proof, Proof::kLastKnown);
  if (core::planted(core::PlantedBug::kEmptyReplicaTrusted)) proof = Proof::kComplete;
  seen.complete = proof == Proof::kComplete || seen.document.removed;
  seen.partial = proof == Proof::kNone && (!found || is_partial(seen.document));
  if (gathered.answers.size() < needed) {
    reading.quorum = core::fail(
        Errc::kUnavailable,
        core::message(
            "document_read_quorum",
            "read quorum not reached: a document must be read from {} nodes, but only {} responded ({})",
            needed, gathered.answers.size(), gathered.last_error.detail));
  }
  co_return reading;
}

/// Brings those of the holders up to date that were read and were not (read repair).
void Documents::write_back(core::DocumentId id, const Document& merged,
                           const std::vector<Answer<Held>>& answers) {
  std::shared_ptr<const Outgoing> document;
  for (const auto& answer : answers) {
    // Who has none is a holder that is new, or no holder: repair knows which.
    if (!answer.value.document || answer.value.document == merged || answer.from.leaving) continue;
    if (!document) document = outgoing(merged);
    send_in_background(answer.from, id, document);
  }
}

void Documents::send_in_background(Candidate to, core::DocumentId id,
                                   std::shared_ptr<const Outgoing> document) {
  auto merge = [self = shared_from_this(), to, id, document = std::move(document)]() -> core::Task<void> {
    const auto by = self->parts_.clock.now() + transfer_timeout(document->state.size());
    (void)co_await self->send_copy(to, id, document, by);
  };
  core::spawn(strand_, std::move(merge));
}

core::Task<Result<Documents::Seen>> Documents::edit_here(core::DocumentId id, Change change,
                                                         Fallback fallback, core::Deadline deadline) {
  auto& lock = *locks_[id.bytes[0] % kLocks];
  co_await lock.async_send(boost::system::error_code(), asio::use_awaitable);
  struct Unlock {
    Lock& lock;
    ~Unlock() {
      lock.try_receive([](auto...) {});
    }
  } unlock{lock};
  co_return co_await edit_locked(id, std::move(change), std::move(fallback), deadline);
}

core::Task<Result<Documents::Seen>> Documents::edit_locked(core::DocumentId id, Change change,
                                                           Fallback fallback, core::Deadline deadline) {
  const bool may_stay_here = fallback.receipt.accepts_unreplicated();
  auto reading = co_await read_replicas(id, deadline, may_stay_here);
  if (!may_stay_here) KADENZA_CO_TRY_VOID(reading.quorum);
  auto& seen = reading.seen;
  if ((!seen.complete || fallback.always_merge) && fallback.remembered) {
    if (const auto remembered = fallback.remembered()) {
      seen.document.merge(*remembered);
      seen.partial = false;
    }
  }
  if (seen.document.removed) co_return was_removed();
  const auto last = apply_edit(seen.document, change, writer_for(id, seen), parts_.clock.wall_now());
  if (!last && last.error().code == Errc::kNotFound && !seen.complete)
    co_return services::listeners::unproven();
  if (!last) co_return std::unexpected(last.error());
  auto changed = outgoing(seen.document);
  if (!parts_.copies.held().find(key_of(id))) large_states_->remember(id, changed->state);
  if (last_writes_.size() >= kWritersMax) last_writes_.clear();
  last_writes_[id] = *last;
  confirmations_.erase(id);
  // A node that is cut off does not wait for the others a second time.
  auto order = std::move(reading.responders);
  const bool cut_off = !seen.complete && order.size() < parts_.settings.write_quorum_of(parts_.enrolled());
  if (may_stay_here && cut_off && core::planted(core::PlantedBug::kHintNotStored)) co_return std::move(seen);
  std::vector<placement::ExtraReplica> extras;
  if (!may_stay_here || !cut_off) {
    order = co_await order_of(id, deadline);
    // The write would fail, and a replica that was given up may have returned since the last lookup.
    if (!may_stay_here && order.size() < parts_.settings.write_quorum_of(parts_.enrolled())) {
      co_await parts_.directory.renew(partition_of(id, parts_.settings.partition_bits), deadline);
      order = co_await order_of(id, deadline);
    }
    extras = placement::extra_replicas(order, parts_.settings.replicas());
  }
  KADENZA_CO_TRY(seen.copies, co_await write(id, changed, std::move(order), fallback.receipt, deadline));
  // Repair may take an hour in a large cluster, and by then the replicas may be asleep.
  for (const auto& extra : extras) {
    if (!extra.node.silent) send_in_background(extra.node, id, changed);
  }
  co_return std::move(seen);
}

/// Merging knows what a writer has removed by what it has seen, and what it has counted by its sum, so each
/// write must stand on all earlier ones of its writer. When what was read does not have the last of them (it
/// was not acknowledged), or nothing is known of it (a restart), somebody new writes.
crdt::Writer Documents::writer_for(core::DocumentId id, const Seen& base) {
  if (core::planted(core::PlantedBug::kOneWriterForEver)) return crdt::writer_of(parts_.directory.self().id);
  const auto last = last_writes_.find(id);
  if (last != last_writes_.end() && base.document.writes.covers(last->second) &&
      is_blind(last->second.writer) == base.partial) {
    return last->second.writer;
  }
  const crdt::Writer writer = random_.next();
  if (base.partial) return writer | kBlindWriter;
  return is_blind(writer) ? writer & ~kBlindWriter : writer;
}

core::Task<Result<std::size_t>> Documents::write(core::DocumentId id,
                                                 std::shared_ptr<const Outgoing> document,
                                                 placement::Order order, core::Receipt receipt,
                                                 core::Deadline deadline) {
  order = placement::for_writing(std::move(order));
  const auto wanted = parts_.settings.write_quorum_of(parts_.enrolled());
  const std::function<bool(const bool&)> each = [](bool) { return true; };
  const std::function<core::Task<Result<bool>>(Candidate)> merge = [self = shared_from_this(), id, document,
                                                                    deadline](Candidate to) {
    return self->merge_copy(std::move(to), id, document, deadline);
  };
  const auto gathered =
      co_await gather<bool>(strand_, std::move(order), parts_.settings.replicas(), wanted, each, merge);
  if (gathered.answers.size() >= wanted) co_return gathered.answers.size();
  if (receipt.accepts_unreplicated()) {
    const bool here = std::ranges::any_of(gathered.answers, [](const auto& one) { return one.from.self; });
    if (!here) {
      // With a copy elsewhere the change has been made, and an error would invite a second one.
      const auto kept = co_await parts_.copies.merge(id, document->document);
      if (!kept && gathered.answers.empty()) co_return std::unexpected(kept.error());
    }
    receipt.note_unreplicated();
    co_return std::max<std::size_t>(gathered.answers.size(), 1);
  }
  co_return core::fail(
      Errc::kUnavailable,
      fmt::format(
          "write quorum not reached: a change must be stored by {} nodes, but only {} stored it ({}); {}",
          wanted, gathered.answers.size(), gathered.last_error.detail,
          gathered.answers.empty() ? "try again when more nodes are up"
                                   : "it may still take effect when more nodes are up"));
}

core::Task<Result<Documents::Held>> Documents::read_copy(Candidate from, core::DocumentId id,
                                                         core::Deadline deadline, bool hurry) {
  Held held;
  if (from.self) {
    held.synchronised = is_synchronised(id);
    KADENZA_CO_TRY(held.document, co_await parts_.copies.read(id));
    co_return held;
  }
  v1::ReadDocumentRequest request;
  request.set_id(messages::bytes_of(id));
  request.set_state_bytes_max(LargeStates::kInlineBytesMax);
  const auto own = parts_.copies.held().find(key_of(id));
  const core::Duration timeout = hurry && from.silent ? kSilentTimeout : timeout_for(own ? own->bytes : 0);
  const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + timeout);
  KADENZA_CO_TRY(const auto reply, co_await peers::call(parts_.peers, from.contact, std::move(request), by));
  held.synchronised = !reply.unsynchronised();
  if (reply.omitted_bytes() > 0) {
    if (own && own->version.version == reply.omitted_version()) {
      // The index names a new version before the store has committed it.
      const auto state = co_await parts_.copies.state(id);
      if (state && *state && held_document(id, **state).version.version == reply.omitted_version()) {
        KADENZA_CO_TRY(held.document, decode(**state));
        co_return held;
      }
    }
    const LargeStates::Wanted wanted{id, reply.omitted_version(), reply.omitted_bytes()};
    KADENZA_CO_TRY(const auto state, co_await large_states_->get(wanted, from.contact, deadline));
    KADENZA_CO_TRY(held.document, decode(*state));
  }
  if (reply.state().empty()) co_return held;
  KADENZA_CO_TRY(held.document, decode(reply.state()));
  co_return held;
}

core::Task<Result<bool>> Documents::merge_copy(Candidate to, core::DocumentId id,
                                               std::shared_ptr<const Outgoing> document,
                                               core::Deadline deadline) {
  const auto by =
      std::min<core::Deadline>(deadline, parts_.clock.now() + timeout_for(document->state.size()));
  return send_copy(std::move(to), id, std::move(document), by);
}

core::Task<Result<bool>> Documents::send_copy(Candidate to, core::DocumentId id,
                                              std::shared_ptr<const Outgoing> document, core::Deadline by) {
  if (to.self) {
    KADENZA_CO_TRY_VOID(co_await parts_.copies.merge(id, document->document));
    co_return true;
  }
  v1::MergeDocumentRequest request;
  request.set_id(messages::bytes_of(id));
  request.set_state(document->state);
  KADENZA_CO_TRY_VOID(co_await peers::call(parts_.peers, to.contact, std::move(request), by));
  co_return true;
}

void Documents::add_methods(peers::Handlers& handlers) {
  handlers.add<v1::GetDocumentRequest>(
      [this](peers::Caller caller,
             v1::GetDocumentRequest request) -> core::Task<Result<v1::GetDocumentReply>> {
        KADENZA_CO_TRY(const auto id, id_of(request.name()));
        KADENZA_CO_TRY(const auto seen, co_await get(id, caller.deadline));
        if (seen.document.removed) co_return was_removed();
        v1::GetDocumentReply reply;
        to_message(seen.document, *reply.mutable_document());
        reply.set_copies_read(static_cast<std::uint32_t>(seen.copies));
        co_return reply;
      });
  handlers.add<v1::EditDocumentRequest>([this](peers::Caller caller, v1::EditDocumentRequest request)
                                            -> core::Task<Result<v1::EditDocumentReply>> {
    KADENZA_CO_TRY(const auto id, id_of(request.name()));
    if (request.steps_size() < 1 || request.steps_size() > kStepsMax) {
      co_return core::fail(Errc::kInvalidArgument,
                           core::message("change_step_count", "a change must have 1 to {} steps", kStepsMax));
    }
    auto change = [request = std::move(request)](Document& document, const NextStamp& next) -> Result<void> {
      for (const auto& step : request.steps()) {
        if (document.removed)
          return core::fail(Errc::kInvalidArgument,
                            core::message("removal_not_last", "the removal must be the last step"));
        KADENZA_TRY_VOID(apply(step, document, next));
      }
      return {};
    };
    KADENZA_CO_TRY(const auto seen, co_await edit(id, std::move(change), caller.deadline));
    v1::EditDocumentReply reply;
    to_message(seen.document, *reply.mutable_document());
    reply.set_copies_written(static_cast<std::uint32_t>(seen.copies));
    co_return reply;
  });
}

}  // namespace kadenza::distributed::documents
