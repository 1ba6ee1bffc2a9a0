// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/replicator.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/planted_bugs.hpp"
#include "core/test_node.hpp"
#include "distributed/placement/partition.hpp"
#include "distributed/replication/methods.hpp"
#include "distributed/replication/replica_writer.hpp"
#include "distributed/replication/upload_claim.hpp"
#include "services/library/editing/conflicts.hpp"
#include "services/library/editing/maintenance.hpp"
#include "services/library/file_references.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::distributed::replication {
namespace {

using core::Errc;
using core::Result;
using placement::Candidate;
using services::library::OnConflict;
using services::library::wins_over;

const auto kProbeTimeout = core::scaled_timeout(std::chrono::seconds(2));
constexpr auto kQuorumCheckInterval = std::chrono::seconds(30);
/// The record of the largest file takes 17 s at 0.5 Mbit/s.
constexpr auto kWinnerTimeout = std::chrono::seconds(60);
/// Between two attempts to copy a record that won.
constexpr auto kTakePause = std::chrono::seconds(5);
constexpr auto kFileAgainTimeout = std::chrono::hours(6);
constexpr auto kAnnounceTimeout = std::chrono::seconds(1);

std::size_t live_others(const placement::Directory& directory) {
  const auto stores = [](const Candidate& c) {
    return !c.silent && !c.leaving && c.contact.capacity_class != 0;
  };
  return static_cast<std::size_t>(std::ranges::count_if(directory.members(), stores));
}

}  // namespace

Replicator::Replicator(Parts parts) : parts_(std::move(parts)) {
  parts_.holder.set_admission(
      [this](core::Song song, OnConflict on_conflict) { return admit(std::move(song), on_conflict); });
  parts_.holder.set_source_turn({self(), parts_.peers, parts_.clock, parts_.timers});
}

RowQueue Replicator::queue_for(core::Task<Retry> (Replicator::*job)(RowQueue::Item)) {
  return {parts_.clock, parts_.timers, parts_.executor, std::bind_front(job, this)};
}

core::Task<void> Replicator::maintain() {
  return services::library::maintain_songs(editing_, parts_.clock, parts_.timers);
}

core::Task<Result<void>> Replicator::make_way_for(core::Song winner) {
  const auto held = co_await parts_.songs.record(winner.id);
  if (!held || !wins_over(winner, (*held)->song) || winner.audio == (*held)->song.audio)
    co_return Result<void>();
  KADENZA_CO_TRY(const bool separate, co_await needs_own_song(editing_, (*held)->song, winner));
  if (separate) {
    auto filed = co_await file_again(editing_, **held, winner, parts_.clock.now() + kFileAgainTimeout);
    if (!filed && (filed.error().code == Errc::kCorrupted || filed.error().code == Errc::kNotFound))
      co_return Result<void>();
    co_return filed;
  }
  // The store would hold it when the winner arrives, but that may be never.
  if (winner.first_stored == (*held)->song.first_stored) co_return Result<void>();
  const auto hold = core::song_hold(**held);
  const auto there = co_await parts_.songs.record(hold.song.id);
  if (there) co_return Result<void>();
  const bool adopted = co_await parts_.songs.adopt(hold);
  if (adopted) alternates_.add(shared_from_this(), {hold.song.id});
  co_return Result<void>();
}

core::Task<RowQueue::Retry> Replicator::settle_new_alternate(RowQueue::Item item) {
  const auto row = co_await row_of(item.id);
  if (row && item.attempt == 0) co_await offer_row(*row);
  const auto settled = co_await settle_alternate(editing_, item.id);
  if (settled.value_or(false) || item.attempt * kTakePause >= kWinnerTimeout) co_return std::nullopt;
  co_return kTakePause;
}

core::Task<Result<void>> Replicator::admit(core::Song song, OnConflict on_conflict) {
  const auto held = co_await parts_.songs.record(song.id);
  if (held && !services::library::stays((*held)->song, song, on_conflict))
    KADENZA_CO_TRY_VOID(co_await make_way_for(song));
  if (on_conflict == OnConflict::kKeep) co_return Result<void>();
  const auto row = co_await row_of(song.id);
  if (row && core::is_expired(*row) && !wins_over(song, *row))
    co_return core::fail(Errc::kConflict, core::message("song_removed", "the song was removed"));
  co_return Result<void>();
}

std::size_t Replicator::quorum() const {
  const auto quorum = parts_.settings.write_quorum_of(parts_.enrolled());
  return core::planted(core::PlantedBug::kQuorumTooSmall) && quorum > 1 ? quorum - 1 : quorum;
}

bool Replicator::has_quorum_without_self() const {
  // Offline members count: the upload then fails with their names, unless one copy will do.
  const auto needed = std::max<std::size_t>(quorum(), 1);
  return live_others(parts_.directory) >= needed || parts_.enrolled() > needed;
}

std::size_t Replicator::live_nodes() const {
  const bool self = parts_.directory.self().capacity_class != 0 && !parts_.directory.is_leaving();
  return live_others(parts_.directory) + (self ? 1 : 0);
}

bool Replicator::all_members_are_candidates() const {
  const std::size_t known =
      parts_.directory.members().size() + (parts_.directory.self().capacity_class != 0 ? 1U : 0U);
  return known >= parts_.enrolled() && known <= parts_.settings.get().candidates;
}

core::Task<Result<void>> Replicator::check_quorum(core::Deadline deadline) {
  if (live_nodes() >= quorum()) co_return Result<void>();
  co_await parts_.directory.renew(placement::Partition{}, deadline);  // somebody may have come meanwhile
  // A busy link drops or delays the lookup's datagrams. Any reply to a call, even an error, marks a node
  // live.
  const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + 2 * kProbeTimeout);
  for (const auto& member : parts_.directory.members()) {
    if (live_nodes() >= quorum()) break;
    if (!member.silent) continue;
    v1::ProgressRequest probe;
    const auto probe_by = std::min<core::Deadline>(by, parts_.clock.now() + kProbeTimeout);
    (void)co_await peers::call(parts_.peers, member.contact, std::move(probe), probe_by);
  }
  const auto live = live_nodes();
  if (live >= quorum()) co_return Result<void>();
  auto refusal = core::message("write_quorum_unreachable",
                               "an upload must be stored by {} nodes, but only {} can be reached; try again "
                               "when more nodes are online",
                               quorum(), live);
  if (parts_.quorum_advice) refusal = parts_.quorum_advice(std::move(refusal));
  co_return core::fail(Errc::kUnavailable, std::move(refusal));
}

core::Task<Result<void>> Replicator::check_upload(core::Receipt receipt, core::Deadline deadline) {
  if (!receipt.accepts_unreplicated() || live_nodes() == 0) co_return co_await check_quorum(deadline);
  if (parts_.clock.now() < next_quorum_check_.load()) co_return Result<void>();
  const auto reachable = co_await check_quorum(deadline);
  if (!reachable) next_quorum_check_ = parts_.clock.now() + kQuorumCheckInterval;
  co_return Result<void>();
}

core::Task<Result<core::UploadOutcome>> Replicator::place(std::shared_ptr<const Offer> offer,
                                                          core::Receipt receipt, core::Deadline deadline) {
  // A song's upload has looked for members that are back; a cover or lyrics has not.
  if (offer->record.song.attachment) (void)co_await check_upload(receipt, deadline);
  auto record = offer->record;
  // A replacement takes the place of whatever is there, so it needs no claim.
  const bool replaces =
      (record.song.generation > 0 || record.song.stamp > 0) && record.song.first_stored != core::WallTime{};
  Result<Claimed> claimed = Claimed{record.song.first_stored, {}};
  if (!replaces) claimed = co_await claim_song(parts_, record.song, quorum(), deadline);
  if (!claimed) co_return std::unexpected(std::move(claimed).error());
  auto* held = std::get_if<core::Song>(&claimed->outcome);
  if (held && held->audio != record.song.audio) {
    co_return core::UploadOutcome{std::move(*held), false, false, true};
  }
  if (held && services::catalogue::replaces(record.song, *held)) {
    record.song.first_stored = held->first_stored;  // a new version of an attachment
  } else if (held) {
    record.song = std::move(*held);  // what is there is completed to its number of copies
  } else {
    // A record that is filed again keeps its time, by which it is known as a version of its replacements.
    const bool refiled = !(record.song.tags.title_qualifier + record.song.tags.album_qualifier).empty() &&
                         record.song.first_stored != core::WallTime{};
    const auto now = std::get<core::WallTime>(claimed->outcome);
    record.song.first_stored = refiled ? std::min(now, record.song.first_stored) : now;
  }
  const auto row = co_await row_of(record.song.id);
  if (row && row->audio != record.song.audio && ((!held && !replaces) || wins_over(*row, record.song))) {
    bool lost = false;
    if (!row->removed && !core::are_distinct_tracks(*row, record.song))
      lost = co_await is_lost(parts_, *row, record.song, deadline);
    if (!lost) co_return core::UploadOutcome{*row, false, false, true};
    record.song.generation = row->generation + 1;
    record.song.stamp = row->stamp;
    record.song.owner = row->owner;
  }

  const auto audio = record.song.audio;
  auto order = co_await order_of(record.song.id, deadline);
  if (!receipt.accepts_unreplicated()) receipt = core::Receipt();
  if (receipt.accepts_unreplicated() && live_nodes() > 0 && live_nodes() < quorum())
    std::erase_if(order, [](const Candidate& candidate) { return candidate.silent; });
  const bool may_keep = !held && has_room_to_spare(record.song.size);
  ReplicaWrite write{.offer = std::move(offer),
                     .record = std::move(record),
                     .order = std::move(order),
                     .claimed = std::move(claimed->at),
                     .quorum = quorum(),
                     .keep_surplus = may_keep,
                     .deadline = deadline,
                     .receipt = std::move(receipt)};
  std::shared_ptr<const Parts> parts(shared_from_this(), &parts_);
  auto placed = co_await write_replicas(std::move(parts), trials_, std::move(write));
  if (!placed) co_return std::unexpected(std::move(placed).error());
  core::UploadOutcome outcome{std::move(placed->song), placed->added, placed->song.audio == audio, true};
  outcome.partly_stored = !outcome.same_audio;
  if (outcome.same_audio) outcome.searchable = co_await announced(outcome.song);
  co_return outcome;
}

bool Replicator::has_room_to_spare(std::uint64_t bytes) const {
  const auto most = parts_.songs.capacity_bytes() / 10 * 9;
  const auto used = parts_.songs.used_bytes();
  return used <= most && bytes <= most - used;
}

core::Task<bool> Replicator::is_stored(core::Song song, core::Deadline deadline) {
  const auto partition = placement::partition_of(song.id, parts_.settings.partition_bits);
  auto order = co_await parts_.directory.order(partition, deadline);
  auto holders = placement::for_writing(std::move(order));
  holders.resize(std::min<std::size_t>(holders.size(), parts_.settings.replicas()));
  // What was uploaded through this node stays here until all of them have it.
  if (std::ranges::none_of(holders, &Candidate::self)) {
    holders.push_back({.contact = parts_.directory.self(), .self = true});
  }
  std::size_t copies = 0;
  bool stored = false;  // a file in a library folder may be deleted at any time
  for (const auto& holder : holders) {
    if (holder.silent) continue;
    const bool there = co_await has(holder, song, deadline);
    if (!there) continue;
    if (holder.self && parts_.songs.references() != nullptr) {
      std::vector file{song.audio};
      const auto own = co_await parts_.songs.references()->stored(std::move(file));
      stored = stored || (own && own->front());
    } else {
      stored = stored || holder.contact.id != song.source;
    }
    if (++copies >= quorum() && stored) co_return true;
  }
  co_return false;
}

core::Task<bool> Replicator::has(Candidate candidate, core::Song song, core::Deadline deadline) {
  if (candidate.self) {
    co_return co_await services::library::has_whole_copy(parts_.songs, std::move(song), parts_.clock,
                                                         deadline);
  }
  const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kProbeTimeout);
  const auto read = co_await parts_.replicas.read(candidate.contact, song.id, song.audio, {0, 1}, true, by);
  co_return read && !read->cached && read->record && read->record->song.audio == song.audio;
}

void Replicator::take_winner(core::Song winner) {
  changed_.add(shared_from_this(), {winner.id});
}

core::Task<RowQueue::Retry> Replicator::follow_row(RowQueue::Item item) {
  const auto row = co_await row_of(item.id);
  if (!row) co_return std::nullopt;
  if (row->missing) co_await unmark_if_held(item.id);
  if (row->source == self()) co_await clear_stale_source(item.id);
  (void)co_await services::library::forward_amendments(editing_, item.id);
  const auto held = co_await parts_.songs.record(item.id);
  const bool has_lost = held && wins_over(*row, (*held)->song);
  if (has_lost && row->audio != (*held)->song.audio) {
    conflicts_.add(shared_from_this(), item);
  } else if (has_lost || core::is_expired(*row)) {
    free_or_replace(*row);
  }
  co_return std::nullopt;
}

/// Without waiting for the winner's audio, which may be offline or deleted.
core::Task<RowQueue::Retry> Replicator::resolve_conflict(RowQueue::Item item) {
  const auto row = co_await row_of(item.id);
  if (!row) co_return kTakePause;
  const core::Song winner = core::as_stored(*row);
  const auto filed = co_await make_way_for(winner);
  if (!filed) co_return kTakePause;
  free_or_replace(*row);
  co_return std::nullopt;
}

void Replicator::free_or_replace(const core::Song& row) {
  if (core::is_expired(row)) {
    // A restore that has crossed the mark needs a moment to arrive.
    expired_.add(shared_from_this(), {row.id}, kTakePause);
  } else {
    outdated_.add(shared_from_this(), {row.id});
  }
}

core::Task<RowQueue::Retry> Replicator::free_record(RowQueue::Item item) {
  (void)co_await free_expired(editing_, item.id);
  outdated_.add(shared_from_this(), item);
  co_return std::nullopt;
}

core::Task<RowQueue::Retry> Replicator::replace_record(RowQueue::Item item) {
  const auto row = co_await row_of(item.id);
  if (!row) co_return kTakePause;
  const core::Song winner = core::as_stored(*row);
  if (winner.source) co_return co_await take_from_folder(winner);
  const bool taken = co_await try_to_take(winner);
  co_return taken ? Retry() : Retry(kTakePause);
}

core::Task<std::shared_ptr<const core::SongRecord>> Replicator::hold_of_winner(core::Song winner,
                                                                               core::Song ours) {
  if (winner.first_stored == ours.first_stored) co_return nullptr;
  const auto hold_id = core::Hold{winner.id}.id(winner.audio);
  const auto hold = co_await parts_.songs.record(hold_id);
  co_return hold.value_or(nullptr);
}

core::Task<bool> Replicator::try_to_take(core::Song winner) {
  const auto held = co_await parts_.songs.record(winner.id);
  if (!held || !wins_over(winner, (*held)->song)) co_return true;
  if (core::Hold::of(winner)) {
    core::SongRecord version{winner, (*held)->chunks, {}};
    const bool adopted = co_await parts_.songs.adopt(std::move(version));
    if (adopted) co_return true;
  }
  const auto displaced = co_await hold_of_winner(winner, (*held)->song);
  if (displaced) {
    core::SongRecord record{winner, displaced->chunks, {}};
    const bool adopted = co_await parts_.holder.adopt(std::move(record));
    if (adopted) co_return true;
  }
  const auto deadline = parts_.clock.now() + kWinnerTimeout;
  for (const auto& candidate : co_await order_of(winner.id, deadline)) {
    if (candidate.self || candidate.silent) continue;
    auto found =
        co_await parts_.replicas.read(candidate.contact, winner.id, winner.audio, {0, 1}, true, deadline);
    if (!found || !found->record || found->record->song.audio != winner.audio) continue;
    auto record = *found->record;
    record.song = winner;  // the other one may have these bytes as of a later time
    std::vector<kademlia::Contact> sources{candidate.contact};
    const auto stored =
        co_await parts_.holder.store(std::move(record), std::move(sources), OnConflict::kMerge, deadline);
    if (stored) co_return true;
    core::log::debug("the record of song {} that won cannot be copied yet: {}", winner.id.text(),
                     stored.error().detail);
  }
  co_return false;
}

core::Task<bool> Replicator::announced(core::Song song) {
  co_return co_await parts_.announce(std::move(song), parts_.clock.now() + kAnnounceTimeout);
}

core::Task<placement::Order> Replicator::order_of(core::SongId id, core::Deadline deadline) {
  return parts_.directory.order(placement::partition_of(id, parts_.settings.partition_bits), deadline);
}

core::Task<std::optional<core::Song>> Replicator::row_of(core::SongId id) {
  std::vector<core::SongId> ids{id};
  auto rows = co_await parts_.rows.rows(std::move(ids));
  if (!rows || rows->empty()) co_return std::nullopt;
  co_return std::move(rows->front());
}

}  // namespace kadenza::distributed::replication
