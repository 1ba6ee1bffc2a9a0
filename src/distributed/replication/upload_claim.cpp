// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/upload_claim.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "core/test_node.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/placement/partition.hpp"
#include "distributed/replication/methods.hpp"

namespace kadenza::distributed::replication {
namespace {

using core::Errc;
using core::Result;
using placement::Candidate;

constexpr auto kClaimTimeout = std::chrono::seconds(2);
/// Between two checks whether another upload of the same song has ended.
constexpr auto kClaimPause = std::chrono::milliseconds(50);

}  // namespace

core::Task<Result<Claimed>> claim_song(const Replicator::Parts& parts, core::Song song, std::size_t quorum,
                                       core::Deadline deadline) {
  core::Error last{Errc::kUnavailable,
                   core::message("no_storage_nodes", "no node in this cluster stores songs")};
  Claimed claimed;
  const auto partition = placement::partition_of(song.id, parts.settings.partition_bits);
  auto order = co_await parts.directory.order(partition, deadline);
  for (const auto& candidate : placement::for_writing(std::move(order))) {
    if (!claimed.at.empty() && (candidate.silent || claimed.at.size() >= quorum)) break;
    auto outcome = co_await claim_at(parts, candidate, song, deadline);
    while (outcome && std::holds_alternative<core::Digest>(*outcome)) {
      if (parts.clock.now() + kClaimPause >= deadline) {
        co_return core::fail(Errc::kConflict,
                             core::message("upload_in_progress",
                                           "another upload of this song is in progress; try again soon"));
      }
      co_await parts.timers.sleep_until(parts.clock.now() + kClaimPause);
      outcome = co_await claim_at(parts, candidate, song, deadline);
    }
    if (!outcome) {
      last = std::move(outcome).error();
      continue;
    }
    if (std::holds_alternative<core::Song>(*outcome)) co_return Claimed{std::move(*outcome), {}};
    if (claimed.at.empty()) claimed.outcome = *outcome;  // the first one stamps the time
    claimed.at.push_back(candidate);
  }
  if (!claimed.at.empty()) co_return claimed;
  co_return core::fail(Errc::kUnavailable,
                       core::message("replicas_not_responding",
                                     "none of this song's replica nodes responded ({})", last.detail));
}

/// A copy may move meanwhile, but only to one of the candidates, where it stays for a while: they are asked
/// again after the others. Whoever does not answer may have one.
core::Task<bool> is_lost(const Replicator::Parts& parts, core::Song row, core::Song upload,
                         core::Deadline deadline) {
  const auto partition = placement::partition_of(row.id, parts.settings.partition_bits);
  co_await parts.directory.survey(deadline);
  co_await parts.directory.renew(partition, deadline);
  const auto candidates = co_await parts.directory.order(partition, deadline);
  auto members = parts.directory.members();
  members.push_back({.contact = parts.directory.self(), .self = true});
  auto asked = candidates;
  for (const auto& member : members) {
    const auto& id = member.contact.id;
    const bool there = std::ranges::any_of(candidates, [&](const auto& one) { return one.contact.id == id; });
    if (!there) asked.push_back(member);
  }
  if (asked.size() < parts.enrolled()) co_return false;
  asked.insert(asked.end(), candidates.begin(), candidates.end());
  for (const auto& member : asked) {
    const auto claimed = co_await claim_at(parts, member, upload, deadline);
    if (!claimed || std::holds_alternative<core::Digest>(*claimed)) co_return false;
    const auto* held = std::get_if<core::Song>(&*claimed);
    if (held && held->audio == row.audio) co_return false;
  }
  co_return true;
}

core::Task<Result<ClaimOutcome>> claim_at(const Replicator::Parts& parts, Candidate candidate,
                                          core::Song song, core::Deadline deadline) {
  if (candidate.self) co_return co_await parts.holder.claim(song.id, upload_of(song));
  v1::ClaimRequest request;
  request.set_song(messages::bytes_of(song.id));
  request.set_upload(messages::bytes_of(upload_of(song)));
  const auto by = std::min<core::Deadline>(deadline, parts.clock.now() + core::scaled_timeout(kClaimTimeout));
  auto reply = co_await peers::call(parts.peers, candidate.contact, std::move(request), by);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  switch (reply->outcome_case()) {
    case v1::ClaimReply::kFirstStoredMs: {
      const core::WallTime time(
          std::chrono::milliseconds(static_cast<std::int64_t>(reply->first_stored_ms())));
      KADENZA_CO_TRY_VOID(parts.holder.check_time(time));  // the next of the order has a better clock
      co_return ClaimOutcome(time);
    }
    case v1::ClaimReply::kHeld: {
      KADENZA_CO_TRY(auto held, messages::song_from(reply->held()));
      co_return ClaimOutcome(std::move(held));
    }
    case v1::ClaimReply::kClaimedBy: {
      KADENZA_CO_TRY(const auto other, messages::id_from<core::Digest>(reply->claimed_by()));
      co_return ClaimOutcome(other);
    }
    case v1::ClaimReply::OUTCOME_NOT_SET:
      break;
  }
  co_return core::fail(Errc::kUnavailable, "the other node sent an empty response to a claim");
}

}  // namespace kadenza::distributed::replication
