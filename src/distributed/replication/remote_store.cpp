// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/remote_store.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <variant>

#include <boost/asio/experimental/awaitable_operators.hpp>

#include "distributed/messages/song_message.hpp"
#include "distributed/replication/methods.hpp"

namespace kadenza::distributed::replication {
namespace {

constexpr auto kProgressInterval = std::chrono::seconds(5);
constexpr auto kFirstProgressInterval = std::chrono::milliseconds(250);
/// A replica notices a stalled source itself, and the transport a dead replica. This catches a stuck disk,
/// and must allow for syncing the largest file.
constexpr auto kStallTimeout = std::chrono::minutes(2);
/// Servers end every call after this time.
constexpr auto kStoreCallTimeout = std::chrono::minutes(10);
/// After the last progress, how long resuming is preferred to starting over on another node.
constexpr auto kResumeTimeout = std::chrono::seconds(45);
constexpr auto kResumeInterval = std::chrono::seconds(1);

bool is_interruption(core::Errc code) {
  return code == core::Errc::kUnavailable || code == core::Errc::kDeadlineExceeded ||
         code == core::Errc::kCancelled;
}

class RemoteStore {
 public:
  RemoteStore(const Replicator::Parts& parts, kademlia::Contact replica)
      : parts_(parts), replica_(replica), progressed_(parts.clock.now()) {}

  core::Task<core::Result<v1::StoreReply>> store(v1::StoreRequest request, core::Deadline deadline) {
    while (true) {
      const auto by = std::min<core::Deadline>(deadline, parts_.clock.now() + kStoreCallTimeout);
      auto reply = co_await peers::call(parts_.peers, replica_, request, by);
      if (reply || received_ == 0 || !is_interruption(reply.error().code)) co_return reply;
      const auto retry = parts_.clock.now() + kResumeInterval;
      if (retry >= deadline || retry - progressed_ > kResumeTimeout) co_return reply;
      co_await parts_.timers.sleep_until(retry);
    }
  }

  core::Task<void> until_stalled(core::Digest audio, CopyProgress* progress) {
    v1::ProgressRequest request;
    request.set_audio(messages::bytes_of(audio));
    const auto began = parts_.clock.now();
    const core::Duration shortest = progress != nullptr ? kFirstProgressInterval : kProgressInterval;
    while (true) {
      const auto pause =
          std::clamp<core::Duration>((parts_.clock.now() - began) / 3, shortest, kProgressInterval);
      co_await parts_.timers.sleep_until(parts_.clock.now() + pause);
      const auto reply =
          co_await peers::call(parts_.peers, replica_, request, parts_.clock.now() + kResumeTimeout);
      if (!reply) continue;  // the Store call fails too if the node is gone
      if (progress != nullptr) progress->report(reply->received(), parts_.clock.now());
      if (parts_.clock.now() - began < kProgressInterval) continue;  // too little to wait for a resume
      if (reply->received() != 0 && reply->received() != received_) {
        received_ = reply->received();
        progressed_ = parts_.clock.now();
      }
      if (parts_.clock.now() - progressed_ >= kStallTimeout) co_return;
    }
  }

 private:
  const Replicator::Parts& parts_;
  const kademlia::Contact replica_;
  std::uint64_t received_ = 0;
  core::Instant progressed_;
};

}  // namespace

core::Task<core::Result<services::library::HeldSong>> store_remotely(
    const Replicator::Parts& parts, kademlia::Contact replica, const core::SongRecord& record,
    std::vector<kademlia::Contact> sources, core::Deadline deadline, CopyProgress* progress) {
  using boost::asio::experimental::awaitable_operators::operator||;
  v1::StoreRequest request;
  messages::to_message(record, *request.mutable_record());
  for (const auto& source : sources) request.add_sources(source.to_field());
  RemoteStore remote(parts, replica);
  auto race = remote.until_stalled(record.song.audio, progress) || remote.store(std::move(request), deadline);
  auto outcome = co_await std::move(race);
  if (outcome.index() == 0) co_return core::fail(core::Errc::kUnavailable, "the copy made no progress");
  auto& reply = std::get<1>(outcome);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  KADENZA_CO_TRY(auto held, messages::song_from(reply->held()));
  co_return services::library::HeldSong{std::move(held), reply->added()};
}

}  // namespace kadenza::distributed::replication
