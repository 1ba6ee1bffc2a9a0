// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/other_nodes.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/sha256.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/member.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/replication/methods.hpp"

namespace kadenza::distributed {
namespace {

/// Small enough for a link of 0.5 Mbit/s that other transfers share.
constexpr std::uint64_t kFetchPieceBytes = 128U << 10U;
constexpr auto kFetchPieceTimeout = std::chrono::minutes(2);
constexpr auto kRateLimitDelay = std::chrono::seconds(1);
constexpr auto kMajorityReplyTimeout = std::chrono::seconds(10);

}  // namespace

core::Task<core::Result<OtherNodes::Read>> OtherNodes::read(std::string name, core::Deadline deadline) {
  const auto id = documents::document_id(name);
  const auto partition = documents::partition_of(id, member_.settings().partition_bits);
  const auto order = co_await member_.directory().order(partition, deadline);
  Read merged;
  std::uint32_t copies = 0;
  for (const placement::Candidate& node : order) {
    if (node.self || copies == member_.settings().replicas) continue;
    if (node.silent) {
      merged.complete = false;
      continue;
    }
    const auto timeout = documents::transfer_timeout(documents::kDocumentBytesMax);
    const auto by = std::min<core::Deadline>(deadline, clock_.now() + timeout);
    const auto state = co_await read_state(node.contact, id, by);
    if (!state) merged.complete = false;
    if (!state || state->empty()) continue;
    if (const auto document = documents::decode(*state)) {
      merged.document.merge(*document);
      ++copies;
    }
  }
  co_return merged;
}

core::Task<OtherNodes::Read> OtherNodes::read_majority(std::string name, core::Deadline deadline) {
  const auto id = documents::document_id(name);
  const auto partition = documents::partition_of(id, member_.settings().partition_bits);
  const auto order = co_await member_.directory().order(partition, deadline);
  Read merged;
  std::size_t replies = 0;
  for (const placement::Candidate& node : order) {
    if (node.self) ++replies;
    if (node.self || node.silent) continue;
    const auto by = std::min<core::Deadline>(deadline, clock_.now() + kMajorityReplyTimeout);
    const auto state = co_await read_state(node.contact, id, by);
    if (!state) continue;
    if (!state->empty()) {
      const auto document = documents::decode(*state);
      if (!document) continue;
      merged.document.merge(*document);
    }
    ++replies;
  }
  merged.complete = 2 * replies > std::min<std::size_t>(member_.enrolled(), member_.settings().candidates);
  co_return merged;
}

core::Task<core::Result<std::string>> OtherNodes::read_state(kademlia::Contact source, core::DocumentId id,
                                                             core::Deadline deadline) {
  v1::ReadDocumentRequest request;
  request.set_id(messages::bytes_of(id));
  KADENZA_CO_TRY(auto reply, co_await peers::call(member_.peers(), source, std::move(request), deadline));
  co_return std::move(*reply.mutable_state());
}

core::Task<core::Result<services::documents::Document>> OtherNodes::edit(std::string /*name*/,
                                                                         Change /*change*/,
                                                                         core::Deadline /*deadline*/) {
  co_return core::fail(core::Errc::kForbidden);
}

core::Task<core::Result<void>> OtherNodes::fetch(File file, bool in_background) {
  const auto partition = placement::partition_of(file.hold, member_.settings().partition_bits);
  const auto order = co_await member_.directory().order(partition, clock_.now() + kFetchPieceTimeout);
  auto error = core::Errc::kNotFound;
  for (const placement::Candidate& node : placement::by_liveness(order)) {
    if (node.self) continue;
    const auto fetched = co_await fetch_from(node.contact, file, in_background);
    if (fetched) co_return fetched;
    if (fetched.error().code != core::Errc::kNotFound) error = core::Errc::kUnavailable;
  }
  co_return core::fail(error);
}

core::Task<core::Result<void>> OtherNodes::fetch_from(kademlia::Contact source, File file,
                                                      bool in_background) {
  core::Sha256 hash;
  auto deadline = clock_.now() + kFetchPieceTimeout;
  for (std::uint64_t offset = 0; offset < file.size;) {
    v1::ReadRequest request;
    request.set_song(messages::bytes_of(file.hold));
    request.set_audio(messages::bytes_of(file.hash));
    request.set_offset(offset);
    request.set_length(static_cast<std::uint32_t>(std::min(kFetchPieceBytes, file.size - offset)));
    request.set_background(in_background);
    request.set_urgent(in_background);  // a pause stops no restore
    const auto reply = co_await peers::call(member_.peers(), source, std::move(request), deadline);
    if (!reply && reply.error().code == core::Errc::kTooManyRequests && clock_.now() < deadline) {
      co_await timers_.sleep_until(clock_.now() + kRateLimitDelay);
      continue;
    }
    if (!reply &&
        (documents::is_unreachable(reply.error()) || reply.error().code == core::Errc::kTooManyRequests))
      co_return core::fail(core::Errc::kUnavailable);
    if (!reply || reply->cached() || reply->bytes().empty()) co_return core::fail(core::Errc::kNotFound);
    hash.update(reply->bytes());
    offset += reply->bytes().size();
    deadline = clock_.now() + kFetchPieceTimeout;
  }
  if (hash.finish() != file.hash) co_return core::fail(core::Errc::kNotFound);
  co_return core::Result<void>();
}

}  // namespace kadenza::distributed
