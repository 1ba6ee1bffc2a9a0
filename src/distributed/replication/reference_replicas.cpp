// SPDX-License-Identifier: AGPL-3.0-or-later
// What songs in library folders need of the other nodes.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "distributed/replication/replicator.hpp"
#include "services/library/file_references.hpp"

namespace kadenza::distributed::replication {
namespace {

using core::Errc;
using core::Result;
using core::Task;

constexpr auto kCopyProbeTimeout = std::chrono::seconds(5);
constexpr auto kOnlinePollInterval = std::chrono::seconds(5);
constexpr auto kFolderRetryPause = std::chrono::seconds(30);
constexpr auto kReinstateTimeout = std::chrono::hours(6);

/// The holds that name an alternate's file, if this node lacks it and its song plays from a folder here. A
/// better file may have replaced it there before it was backed up.
Task<std::vector<core::Song>> rows_of_upgraded_file(const services::library::Editing& editing,
                                                    core::Song alternate) {
  std::vector<core::Song> holds;
  const auto here = co_await editing.songs.record(alternate.id);
  if (here) co_return holds;
  const auto song = co_await find_row(editing, core::Hold::of(alternate)->song);
  if (!song || !*song || (*song)->source != editing.replication.node()) co_return holds;
  auto rows = co_await rows_with_audio(editing, alternate.audio);
  if (rows) holds = std::move(*rows);
  std::erase_if(holds, [](const core::Song& row) { return row.missing || !core::is_active_hold(row); });
  co_return holds;
}

}  // namespace

Task<Result<services::library::HeldSong>> Replicator::store_here(
    std::shared_ptr<services::library::IncomingSong> bytes, services::library::ExaminedSong song,
    core::Deadline deadline) {
  // A new version is let in, or the drain would wait for a file that has changed.
  if (parts_.directory.is_leaving() && song.record.song.generation == 0) {
    co_return core::fail(Errc::kUnavailable,
                         core::message("node_draining", "this node is draining and accepts no new data"));
  }
  const Offer offer{std::move(song.record), std::move(song.cover), std::move(bytes)};
  co_return co_await parts_.holder.store(offer, offer.record, deadline);
}

/// Storing nodes follow each other's rows, in batches. Nobody follows a node of class 0.
Task<void> Replicator::offer_row(core::Song row) {
  if (parts_.directory.self().capacity_class == 0) (void)co_await announced(std::move(row));
}

bool Replicator::may_be_source(const core::Song& row) const {
  if (replicas() == 1 && parts_.enrolled() > 1) return false;
  if (!row.source || row.source == self()) return true;
  const auto members = parts_.directory.members();
  return std::ranges::none_of(members,
                              [&row](const auto& member) { return member.contact.id == row.source; });
}

bool Replicator::is_source_away(const core::Song& row) const {
  if (!row.source || row.source == self()) return false;
  const auto members = parts_.directory.members();
  return std::ranges::none_of(
      members, [&row](const auto& member) { return member.contact.id == row.source && !member.silent; });
}

Task<Replicator::Copies> Replicator::find_copies(core::Song row, core::Deadline deadline) {
  const auto own = co_await parts_.songs.record(row.id);
  if (own && (*own)->song.audio == row.audio) co_return Copies::kSome;
  if (parts_.directory.members().size() + 1 < parts_.enrolled()) co_await parts_.directory.survey(deadline);
  auto candidates = co_await order_of(row.id, deadline);
  for (const auto& member : parts_.directory.members()) {
    const auto same = [&member](const auto& one) { return one.contact.id == member.contact.id; };
    if (std::ranges::none_of(candidates, same)) candidates.push_back(member);
  }
  std::size_t without = 0;
  for (const auto& candidate : candidates) {
    if (candidate.self) ++without;
    if (candidate.self || candidate.silent) continue;
    const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kCopyProbeTimeout);
    const auto read = co_await parts_.replicas.read(candidate.contact, row.id, row.audio, {0, 1}, true, by);
    if (read && !read->cached) co_return Copies::kSome;
    if (read || read.error().code == Errc::kNotFound) ++without;
  }
  co_return without >= std::max(candidates.size(), parts_.enrolled()) ? Copies::kNone : Copies::kUnknown;
}

Task<bool> Replicator::try_to_mark_missing(core::Song song, core::Deadline deadline) {
  const auto copies = co_await find_copies(song, deadline);
  if (copies != Copies::kNone) co_return copies == Copies::kSome;
  const auto row = co_await row_of(song.id);
  if (!row || row->audio != song.audio || row->missing) co_return true;
  std::vector rows{core::with_missing(*row, true, parts_.clock.wall_now())};
  const auto merged = co_await parts_.rows.merge(rows);
  if (!merged) co_return false;
  co_await offer_row(rows.front());
  co_await unmark_if_held(song.id);  // the file may have returned meanwhile
  co_return true;
}

Task<void> Replicator::note_copy_lost(core::Song row, core::Deadline deadline) {
  bool settled = false;
  if (parts_.clock.now() < deadline) settled = co_await try_to_mark_missing(row, deadline);
  if (settled) co_return;
  lost_copies_.add(shared_from_this(), {row.id, services::catalogue::short_hash(row.audio)},
                   kOnlinePollInterval);
}

Task<RowQueue::Retry> Replicator::check_lost_copy(RowQueue::Item item) {
  // The file counts as lost from the last node's return until it is marked. A retry would come too late for
  // that, since its delay grows with the queue.
  while (live_nodes() < parts_.enrolled())
    co_await parts_.timers.sleep_until(parts_.clock.now() + kOnlinePollInterval);
  const auto row = co_await row_of(item.id);
  if (!row || services::catalogue::short_hash(row->audio) != item.file) co_return std::nullopt;
  const bool done = co_await try_to_mark_missing(*row, parts_.clock.now() + kFolderRetryPause);
  co_return done ? Retry() : Retry(kFolderRetryPause);
}

Task<void> Replicator::check_released_files() {
  using services::catalogue::RowQuery;
  constexpr std::uint32_t kReleasedPerPage = 500;
  std::vector<core::SongId> open;
  for (RowQuery query{.by = RowQuery::By::kTrash, .limit = kReleasedPerPage};; query.offset += query.limit) {
    const auto rows = co_await parts_.rows.find(query);
    if (!rows) break;
    for (const auto& row : *rows) {
      const auto release = core::release_of(row);
      if (row.missing) continue;
      if (release && release->folder_node == self()) open.push_back(row.id);
      if (!core::is_active_hold(row)) continue;
      const auto upgraded = co_await rows_of_upgraded_file(editing_, row);
      for (const auto& other : upgraded) open.push_back(other.id);
    }
    if (rows->size() < query.limit) break;
  }
  while (!open.empty()) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kFolderRetryPause);
    while (!open.empty() && live_nodes() >= parts_.enrolled()) {
      const auto row = co_await row_of(open.back());
      bool done = !row || row->source || core::is_expired(*row);
      if (!done) done = co_await try_to_mark_missing(*row, parts_.clock.now() + kFolderRetryPause);
      if (!done) break;
      open.pop_back();
    }
  }
}

Task<void> Replicator::unmark_if_held(core::SongId id) {
  const auto held = co_await parts_.songs.record(id);
  const auto row = co_await row_of(id);
  if (row && row->missing && (!held || (*held)->song.audio != row->audio)) {
    // This node may have the file under another record. Storing this one takes the mark away.
    core::SongRecord record{.song = core::as_stored(*row)};
    const bool adopted = co_await parts_.holder.adopt(record);
    if (!adopted && record.song.cover && !row->hidden()) {  // the cover went with the last copy
      record.song.cover.reset();
      record.song.stamp = services::library::next_record_stamp(editing_, row->stamp);
      (void)co_await parts_.holder.adopt(record);
    }
  }
  if (!held || !row || !row->missing || row->audio != (*held)->song.audio) co_return;
  std::vector rows{core::with_missing(*row, false, parts_.clock.wall_now())};
  const auto merged = co_await parts_.rows.merge(rows);
  if (merged) co_await offer_row(rows.front());
}

Task<void> Replicator::clear_stale_source(core::SongId id) {
  const auto* references = parts_.songs.references();
  if (references == nullptr) co_return;
  const auto row = co_await row_of(id);
  if (!row || row->source != self() ||
      references->state(row->audio) != services::blobs::ReferenceState::kNone)
    co_return;
  const auto* amendment = core::find_amendment(*row, core::kSourceField);
  if (amendment == nullptr || amendment->value.starts_with(row->audio.text())) co_return;
  std::vector rows{core::with_source(*row, std::nullopt)};
  const auto merged = co_await parts_.rows.merge(rows);
  if (merged) co_await offer_row(rows.front());
}

/// A whole folder may have been retagged behind a slow uplink, so replicas leave the copying to repair, which
/// is rate-limited.
Task<RowQueue::Retry> Replicator::take_from_folder(core::Song winner) {
  const auto held = co_await parts_.songs.record(winner.id);
  const auto row = co_await row_of(winner.id);
  if (!held || !services::library::wins_over(winner, (*held)->song)) co_return std::nullopt;
  if (row && services::library::wins_over(*row, winner)) co_return kFolderRetryPause;
  const auto& ours = (*held)->song;
  const auto deadline = parts_.clock.now() + kFolderRetryPause;
  auto order = co_await order_of(winner.id, deadline);
  order.resize(std::min<std::size_t>(order.size(), replicas()));
  bool taken = false;
  if (ours.audio == winner.audio) {
    core::SongRecord record{winner, (*held)->chunks, {}};
    taken = co_await parts_.songs.adopt(std::move(record));
  }
  const auto displaced = co_await hold_of_winner(winner, ours);
  const bool is_here = ours.audio == winner.audio || displaced != nullptr;
  if (!taken && (is_here || std::ranges::none_of(order, &placement::Candidate::self)))
    taken = co_await try_to_take(winner);
  if (!taken && ours.audio == winner.audio && row && row->source == self()) {
    // The winner's cover went with this node's data folder, and the file has been scanned again.
    core::SongRecord record{winner, (*held)->chunks, {}};
    record.song.cover = ours.cover;
    record.song.stamp = services::library::next_record_stamp(editing_, winner.stamp);
    taken = co_await parts_.songs.adopt(std::move(record));
  }
  if (taken) co_return std::nullopt;

  // This node was the source before it lost its data folder, and the file has changed since.
  const bool lost_here = row && row->source == self() && ours.source == self() && ours.audio != row->audio;
  const bool orphaned =
      row && (row->missing || !row->source || (parts_.is_removed && parts_.is_removed(*row->source)));
  const bool is_its_past =
      ours.first_stored == winner.first_stored || !core::are_distinct_recordings(ours, winner);
  if ((orphaned || lost_here) && is_its_past && !row->hidden() && live_nodes() >= parts_.enrolled()) {
    const auto copies = co_await find_copies(*row, parts_.clock.now() + kFolderRetryPause);
    if (copies == Copies::kNone) {
      const auto done = co_await reinstate(**held, *row);
      if (!done) core::log::debug("song {} cannot be put back yet: {}", row->id.text(), done.error().detail);
    }
  }
  co_return kFolderRetryPause;
}

Task<Result<void>> Replicator::reinstate(core::SongRecord held, core::Song row) {
  const auto deadline = parts_.clock.now() + kReinstateTimeout;
  services::library::ExaminedSong copy{.record = std::move(held)};
  auto& song = copy.record.song;
  song.generation = row.generation + 1;
  song.stamp = services::library::next_record_stamp(editing_, row.stamp);
  song.source.reset();
  if (song.cover) {
    KADENZA_CO_TRY(copy.cover, co_await parts_.songs.cover_of(row.id));
  }
  services::library::RangeReader reader = [this, id = row.id](core::ByteRange range) {
    return parts_.songs.read(id, range);
  };
  auto purpose = services::library::SongStore::Purpose::replica(song.audio);
  KADENZA_CO_TRY(auto bytes,
                 co_await receive_copy(editing_, std::move(purpose), song.size, std::move(reader), deadline));
  KADENZA_CO_TRY_VOID(co_await store(std::move(bytes), std::move(copy), deadline));
  core::log::warn("song {} is back at its previous file: the newer one was lost before it was copied",
                  row.id.text());
  co_return Result<void>();
}

}  // namespace kadenza::distributed::replication
