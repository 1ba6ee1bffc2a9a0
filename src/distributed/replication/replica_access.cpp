// SPDX-License-Identifier: AGPL-3.0-or-later
// What corrections need of a song's replicas.
#include "core/sha256.hpp"
#include "distributed/catalogue/catalogue_methods.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/replication/replicator.hpp"

namespace kadenza::distributed::replication {
namespace {

using core::Errc;
using core::Result;
using core::Task;

constexpr auto kRowTimeout = std::chrono::seconds(5);
constexpr auto kReplicaReadTimeout = std::chrono::seconds(60);

/// Asks the candidates in turn. kNotFound only if each of them says so.
template <class T>
Task<Result<T>> from_any(placement::Order order, std::function<Task<Result<T>>(placement::Candidate)> ask) {
  core::Error error{Errc::kNotFound, core::message("replica_not_found", "no node has this song")};
  for (const auto& candidate : placement::by_liveness(std::move(order))) {
    auto answer = co_await ask(candidate);
    if (answer) co_return answer;
    if (answer.error().code != Errc::kNotFound) error = {Errc::kUnavailable, answer.error().detail};
  }
  co_return std::unexpected(std::move(error));
}

}  // namespace

Task<Result<core::UploadOutcome>> Replicator::store(std::shared_ptr<services::library::IncomingSong> bytes,
                                                    services::library::ExaminedSong song,
                                                    core::Deadline deadline) {
  Offer offer{std::move(song.record), std::move(song.cover), std::move(bytes)};
  return place(std::make_shared<const Offer>(std::move(offer)), deadline);
}

Task<void> Replicator::spread(std::vector<core::Song> rows) {
  for (auto& row : rows) {
    const bool confirmed = co_await announced(std::move(row));
    if (!confirmed) co_return;  // the others fetch the rest
  }
}

Task<Result<void>> Replicator::exchange_row(kademlia::Contact with, core::Song row, core::Deadline deadline) {
  v1::PutRowsRequest request;
  messages::to_message(row, *request.add_rows());
  const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kRowTimeout);
  KADENZA_CO_TRY(const auto reply, co_await peers::call(parts_.peers, with, std::move(request), by));
  if (reply.winners().empty()) co_return Result<void>();
  KADENZA_CO_TRY(auto theirs, messages::song_from(reply.winners(0)));
  KADENZA_CO_TRY_VOID(parts_.holder.check_time(theirs.first_stored));
  std::vector rows{theirs};
  KADENZA_CO_TRY_VOID(co_await parts_.rows.merge(std::move(rows)));
  take_winner(std::move(theirs));
  co_return Result<void>();
}

Task<Result<void>> Replicator::synchronize(core::Song row, core::Deadline deadline) {
  auto replicas = co_await order_of(row.id, deadline);
  replicas.resize(std::min<std::size_t>(replicas.size(), parts_.settings.replicas()));
  if (replicas.size() < quorum())
    co_return core::fail(Errc::kUnavailable,
                         core::message("replicas_unreachable", "too few replicas are reachable"));
  for (const auto& replica : replicas) {
    if (!replica.self) KADENZA_CO_TRY_VOID(co_await exchange_row(replica.contact, row, deadline));
  }
  co_return Result<void>();
}

Task<bool> Replicator::confirm(core::Song row, core::Deadline deadline) {
  auto order = co_await order_of(row.id, deadline);
  for (const auto& candidate : placement::by_liveness(std::move(order))) {
    const bool there = co_await has(candidate, row, deadline);
    if (there && candidate.self) co_return true;
    if (!there) continue;
    const auto told = co_await exchange_row(candidate.contact, row, deadline);
    if (told) co_return true;
  }
  co_return false;
}

Task<Result<std::vector<std::uint8_t>>> Replicator::read(core::SongId id, core::Digest audio,
                                                         core::ByteRange range, core::Deadline deadline) {
  auto local = co_await parts_.songs.read_file(audio, range);
  if (local) co_return local;
  const core::Song file{.id = id, .audio = audio};
  std::function<Task<Result<std::vector<std::uint8_t>>>(placement::Candidate)> ask =
      [&](const placement::Candidate& candidate) {
        if (candidate.self) return parts_.songs.read_file(audio, range);
        const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kReplicaReadTimeout);
        return parts_.replicas.read_audio(candidate.contact, file, range, by);
      };
  auto order = co_await order_of(id, deadline);
  co_return co_await from_any(std::move(order), std::move(ask));
}

Task<Result<core::Image>> Replicator::stored_cover(core::Song song, core::Deadline deadline) {
  std::function<Task<Result<core::Image>>(placement::Candidate)> ask =
      [&](placement::Candidate candidate) -> Task<Result<core::Image>> {
    const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kReplicaReadTimeout);
    auto reading = candidate.self ? parts_.songs.cover_of(song.id)
                                  : parts_.replicas.cover(candidate.contact, song.id, by);
    KADENZA_CO_TRY(auto image, co_await std::move(reading));
    if (core::sha256(image.bytes) != song.cover)
      co_return core::fail(Errc::kNotFound, "the node has a different cover for this song");
    co_return image;
  };
  auto order = co_await order_of(song.id, deadline);
  co_return co_await from_any(std::move(order), std::move(ask));
}

}  // namespace kadenza::distributed::replication
