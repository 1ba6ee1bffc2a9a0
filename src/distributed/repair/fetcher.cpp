// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/fetcher.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "distributed/placement/partition.hpp"

namespace kadenza::distributed::repair {

using core::Errc;
using core::Result;
using services::library::OnConflict;

namespace {

/// The record of a 2 GiB file takes 17 s at 0.5 Mbit/s.
constexpr auto kRecordTime = std::chrono::seconds(60);
/// Limits the wait before a copy; the copy itself fails only when it stalls.
constexpr auto kStartTimeout = std::chrono::minutes(1);

core::Task<bool> is_given_up_by_folder(services::library::RowStore* rows, core::SongId id) {
  if (rows == nullptr) co_return false;
  std::vector<core::SongId> ids{id};
  const auto found = co_await rows->rows(std::move(ids));
  if (!found || found->empty()) co_return false;
  const auto hold = core::Hold::of(found->front());
  co_return hold && !hold->folder.empty() && core::release_of(found->front());
}

}  // namespace

core::Task<Result<std::uint64_t>> Fetcher::fetch(HeldCopy wanted, kademlia::Contact source) {
  const auto id = wanted.version.id;
  const auto by = parts_.clock.now() + kRecordTime;
  const auto found = co_await parts_.records.read(source, id, std::nullopt, {0, 1}, true, by);
  if (!found) co_return std::unexpected(found.error());
  const auto& record = *found->record;
  if (held_song(record.song).version != wanted.version) {
    co_return core::fail(Errc::kConflict, "the other node now has a different version");
  }
  const auto ours = co_await parts_.songs.record(id);
  if (ours && !services::library::wins_over(record.song, (*ours)->song)) co_return std::uint64_t{0};
  KADENZA_CO_TRY(const auto with_song, co_await fetch_song_of(record.song, source));
  const bool adopted = co_await parts_.holder.adopt(record);
  if (adopted) co_return with_song;
  auto sources = co_await sources_of(record.song, source);
  auto cover_sources = co_await cover_sources_of(record.song, source);
  const auto stored = co_await parts_.holder.store(record, std::move(sources), OnConflict::kMerge,
                                                   parts_.clock.now() + kStartTimeout, parts_.replicas,
                                                   std::move(cover_sources));
  if (!stored) co_return std::unexpected(stored.error());
  co_return stored->added ? record.song.size : 0;
}

core::Task<Result<std::uint64_t>> Fetcher::fetch_song_of(core::Song hold, kademlia::Contact source) {
  const auto of = core::Hold::of(hold);
  if (!of) co_return std::uint64_t{0};
  const auto ours = co_await parts_.songs.record(of->song);
  if (ours && (*ours)->song.audio == hold.audio) co_return std::uint64_t{0};
  hold.id = of->song;
  const auto song = held_song(hold);
  auto fetched = co_await fetch(song, source);
  // Only a copy that is under way is worth waiting for.
  if (!fetched && fetched.error().code != Errc::kDeadlineExceeded) co_return std::uint64_t{0};
  co_return fetched;
}

core::Task<Result<std::uint64_t>> Fetcher::fetch_beside_reference(HeldCopy wanted, kademlia::Contact source) {
  KADENZA_CO_TRY(const auto ours, co_await parts_.songs.record(wanted.version.id));
  if (held_song(ours->song).version != wanted.version) co_return co_await fetch(wanted, source);
  auto sources = co_await sources_of(ours->song, source);
  KADENZA_CO_TRY_VOID(co_await parts_.holder.mend(*ours, std::move(sources),
                                                  parts_.clock.now() + kStartTimeout, parts_.replicas,
                                                  transfer::Traffic::kBackground));
  co_return ours->song.size;
}

core::Task<std::vector<kademlia::Contact>> Fetcher::sources_of(core::Song song, kademlia::Contact source) {
  std::vector<kademlia::Contact> sources;
  if (song.source == source.id) {
    const auto partition = placement::partition_of(song.id, parts_.settings.partition_bits);
    auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kRecordTime);
    order.resize(std::min<std::size_t>(order.size(), parts_.settings.replicas()));
    for (const auto& replica : order) {
      if (!replica.self && !replica.silent && replica.contact.id != source.id)
        sources.push_back(replica.contact);
    }
  }
  sources.push_back(source);
  co_return sources;
}

/// Every node that could have the cover. None while one is offline, since the cover is then not known to be
/// lost.
core::Task<std::vector<kademlia::Contact>> Fetcher::cover_sources_of(core::Song song,
                                                                     kademlia::Contact source) {
  std::vector<kademlia::Contact> nodes;
  if (!song.cover) co_return nodes;
  const auto partition = placement::partition_of(song.id, parts_.settings.partition_bits);
  const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kRecordTime);
  if (std::ranges::any_of(order, &placement::Candidate::silent)) co_return nodes;
  nodes.push_back(source);
  for (const auto& candidate : order) {
    if (!candidate.self && candidate.contact.id != source.id) nodes.push_back(candidate.contact);
  }
  co_return nodes;
}

core::Task<Result<void>> Fetcher::mend(core::SongId id, std::optional<kademlia::Contact> offered) {
  const auto record = co_await parts_.songs.record(id);
  if (!record) co_return std::unexpected(record.error());
  const auto partition = placement::partition_of(id, parts_.settings.partition_bits);
  const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kRecordTime);
  std::vector<kademlia::Contact> sources;
  for (const auto& candidate : order) {
    if (!candidate.self && !candidate.silent) sources.push_back(candidate.contact);
  }
  if (offered && std::ranges::find(sources, offered->id, &kademlia::Contact::id) == sources.end())
    sources.push_back(*offered);
  const auto mended = co_await parts_.holder.mend(**record, sources, parts_.clock.now() + kStartTimeout,
                                                  parts_.replicas, transfer::Traffic::kUrgent);
  if (mended || (mended.error().code != Errc::kNotFound && !sources.empty())) co_return mended;
  // A folder's old tags and pruned files mostly have one copy, so their repair would be due until they
  // expire.
  const bool is_given_up = co_await is_given_up_by_folder(parts_.rows, id);
  const bool all_answered = std::ranges::none_of(order, [](const auto& one) { return one.silent; });
  co_return core::fail(is_given_up && all_answered ? Errc::kNotFound : Errc::kUnavailable,
                       mended.error().detail);
}

}  // namespace kadenza::distributed::repair
