// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/custody.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "distributed/messages/song_message.hpp"
#include "distributed/repair/duties.hpp"
#include "distributed/repair/lanes.hpp"
#include "distributed/repair/repair_messages.hpp"
#include "distributed/repair/scrubber.hpp"

namespace kadenza::distributed::repair {

using core::Errc;
using core::Result;

namespace {

constexpr auto kCustodyLook = std::chrono::seconds(1);
constexpr std::uint64_t kBriefCopyBytes = 32 << 10;
/// After so many failed errands, an offer is still retried but no longer answered with COMING. The caller
/// takes that for progress, so one unreadable song would keep a change of R from ever ending.
constexpr unsigned kFailuresMax = 3;

Result<std::vector<core::NodeId>> nodes_from(const v1::KeepRequest& request) {
  if (request.instead_of_size() > static_cast<int>(Custody::kInsteadOfMax)) {
    return core::fail(Errc::kInvalidArgument,
                      fmt::format("at most {} nodes can be listed as out of space", Custody::kInsteadOfMax));
  }
  std::vector<core::NodeId> nodes;
  for (const auto& bytes : request.instead_of()) {
    KADENZA_TRY(const auto id, messages::id_from<core::NodeId>(bytes));
    nodes.push_back(id);
  }
  return nodes;
}

}  // namespace

bool has_room_for_extra(const services::library::SongStore& songs, std::uint64_t bytes) {
  const auto used = songs.used_bytes(), capacity = songs.capacity_bytes();
  return core::is_writable(songs.disk().state) && used < capacity / 100 * kSpareCopiesPercent &&
         bytes <= capacity - used;
}

core::Task<Result<v1::KeepReply>> Custody::serve(peers::Caller caller, v1::KeepRequest request) {
  KADENZA_CO_TRY(const auto songs, unpack_songs(request.songs(), Branch{}));
  KADENZA_CO_TRY(const auto instead_of, nodes_from(request));
  parts_.directory.note_leaving(caller.id, request.leaving());
  v1::KeepReply reply;
  reply.set_promise_ms(static_cast<std::uint32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(parts_.promises.time()).count()));
  DeclinedCopies::Reasons declined;
  if (parts_.declined != nullptr && !request.leaving()) declined = co_await parts_.declined->among(songs);
  const auto& self = parts_.directory.self().id;
  std::map<placement::Partition, Duty> duties;
  for (const auto& song : songs) {
    const auto partition = placement::partition_of(song.version.id, parts_.settings.partition_bits);
    const auto [known, is_new] = duties.try_emplace(partition);
    if (is_new) {
      const auto order = co_await parts_.directory.order(partition, caller.deadline);
      known->second = duty_of(order, parts_.settings, instead_of);
    }
    // NO_ROOM would have a declined copy sent to a fallback replica.
    const bool wanted = known->second.keeps(self) && !declined.contains(song.version.id);
    reply.add_songs(wanted ? answer(song, caller.id, known->second.is_extra(self)) : v1::NOT_A_HOLDER);
  }
  co_return reply;
}

v1::Keeping Custody::answer(const HeldCopy& song, const core::NodeId& source, bool extra) {
  const auto ours = parts_.held.find(song.version.id);
  const bool here = ours && ours->version == song.version;
  const auto disk = parts_.songs.disk().state;
  if (here ? !core::is_readable(disk) : !core::is_writable(disk)) return v1::NO_ROOM;
  using Kind = ReferencedCopies::Kind;
  const auto kind = here ? parts_.referenced.kind(song.version.id) : Kind::kStored;
  if (kind == Kind::kPending) return v1::COMING;
  // A file in a library folder may be deleted at any time, so it is never the one copy.
  if (kind != Kind::kStored && parts_.settings.replicas() == 1) return v1::NO_ROOM;
  // Not NO_ROOM, which would have the song copied in its place before the grace period ends.
  if (kind == Kind::kUnavailable || kind == Kind::kUncounted) return v1::NOT_A_HOLDER;
  // Who gives songs away promises none of them: whoever holds them in its place would wait for it.
  if (here ? kind == Kind::kStored && holds_too_much() : !has_room_for(song.bytes)) return v1::NO_ROOM;
  if (extra && !ours && !has_room_for_extra(parts_.songs, song.bytes)) return v1::NO_ROOM;
  if (here && parts_.promises.promise(song.version))
    return kind == Kind::kStored ? v1::PROMISED : v1::PROMISED_IN_PLACE;
  const std::lock_guard lock(mutex_);
  const bool brief = here || song.bytes <= kBriefCopyBytes;
  if (pending_.size() < (brief ? 2 : 1) * kPendingMax)
    pending_.try_emplace(song.version.id, Errand{song, source, false, brief, extra});
  const auto failed = failures_.find(song.version.id);
  const bool is_stuck = failed != failures_.end() && failed->second.version == song.version.version &&
                        failed->second.count >= kFailuresMax;
  return is_stuck ? v1::NOT_A_HOLDER : v1::COMING;
}

bool Custody::holds_too_much() const {
  return parts_.songs.used_bytes() > parts_.songs.capacity_bytes();
}

bool Custody::has_room_for(std::uint64_t bytes) {
  const auto used = parts_.songs.used_bytes();
  const auto capacity = parts_.songs.capacity_bytes();
  const std::lock_guard lock(mutex_);
  return used <= capacity && bytes <= capacity - used && parts_.clock.now() >= no_room_until_;
}

std::uint64_t Custody::bytes_to_copy() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t bytes = 0;
  for (const auto& [id, errand] : pending_) bytes += errand.brief ? 0 : errand.song.bytes;
  return bytes;
}

void Custody::note_no_room() {
  const std::lock_guard lock(mutex_);
  no_room_until_ = parts_.clock.now() + parts_.promises.time() / 60;
}

core::Task<void> Custody::run() {
  const std::function<core::Task<bool>()> step = [this] { return run_errand(); };
  while (true) {
    co_await in_lanes(step);
    co_await parts_.timers.sleep_until(parts_.clock.now() + kCustodyLook);
  }
}

std::optional<Custody::Errand> Custody::next_errand() {
  const std::lock_guard lock(mutex_);
  const auto waits = [](const auto& named) { return !named.second.begun; };
  auto next =
      std::ranges::find_if(pending_, [&](const auto& named) { return waits(named) && named.second.brief; });
  // Each replica starts elsewhere, so that they can fetch most songs from each other.
  const core::SongId start{parts_.directory.self().id.bytes};
  if (next == pending_.end()) next = std::find_if(pending_.lower_bound(start), pending_.end(), waits);
  if (next == pending_.end()) next = std::ranges::find_if(pending_, waits);
  if (next == pending_.end()) return std::nullopt;
  next->second.begun = true;
  return next->second;
}

/// False when there is none.
core::Task<bool> Custody::run_errand() {
  const auto errand = next_errand();
  if (!errand) co_return false;
  const auto& song = errand->song;
  const auto ours = parts_.held.find(song.version.id);
  // A node of class 0 is in no directory; the dialer finds it by its id.
  const kademlia::Contact unlisted{.id = errand->source, .endpoint = {}, .capacity_class = 0};
  const auto source = parts_.directory.contact(errand->source).value_or(unlisted);
  if (ours && ours->version == song.version) {
    const auto read = co_await verify_song(parts_.songs, parts_.pace, song);
    if (read) parts_.promises.verified(song.version);
    if (!read && parts_.on_unverified) parts_.on_unverified(song.version.id, source);
    finish_errand(song.version, read.has_value());
  } else {
    co_await parts_.copy(source, song, errand->extra);
    const auto copied = parts_.held.find(song.version.id);
    finish_errand(song.version, copied && copied->version == song.version);
  }
  co_return true;
}

void Custody::finish_errand(const RowVersion& song, bool succeeded) {
  const std::lock_guard lock(mutex_);
  pending_.erase(song.id);
  if (succeeded) {
    failures_.erase(song.id);
    return;
  }
  if (failures_.size() >= kPendingMax && !failures_.contains(song.id)) failures_.erase(failures_.begin());
  auto& failures = failures_[song.id];
  if (failures.version != song.version) failures = {.version = song.version};
  failures.count = std::min(failures.count + 1, kFailuresMax);
}

}  // namespace kadenza::distributed::repair
