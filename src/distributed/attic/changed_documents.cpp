// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/attic/changed_documents.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "distributed/documents/copies.hpp"
#include "distributed/documents/documents.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/member.hpp"
#include "distributed/messages/song_message.hpp"

namespace kadenza::distributed {
namespace {

constexpr std::chrono::seconds kVersionTimeout{5}, kChangedDocumentTimeout{60};

/// Zero if no online replica has the document, every node is a replica, or this one is and has a copy.
core::Task<std::uint64_t> version_elsewhere(Member& member, const core::Clock& clock, core::DocumentId id,
                                            bool has_copy) {
  const auto settings = member.settings();
  if (member.enrolled() <= settings.replicas && member.directory().self().capacity_class != 0) co_return 0;
  auto order = placement::by_liveness(co_await member.directory().order(
      documents::partition_of(id, settings.partition_bits), clock.now() + kVersionTimeout));
  order.resize(std::min<std::size_t>(order.size(), settings.replicas));
  if (has_copy && std::ranges::any_of(order, &placement::Candidate::self)) co_return 0;
  for (const placement::Candidate& node : order) {
    if (node.self || node.silent) continue;
    v1::ReadDocumentRequest request;
    request.set_id(messages::bytes_of(id));
    request.set_state_bytes_max(1);
    const auto reply =
        co_await peers::call(member.peers(), node.contact, std::move(request), clock.now() + kVersionTimeout);
    if (reply && (reply->omitted_bytes() > 0 || !reply->unsynchronised())) co_return reply->omitted_version();
  }
  co_return 0;
}

/// The replicas' state, if its version is not `known`.
core::Task<std::optional<services::listeners::Document>> fetch_if_changed(
    Member& member, const core::Clock& clock, core::DocumentId id, std::uint64_t known, bool has_copy) {
  const auto latest = co_await version_elsewhere(member, clock, id, has_copy);
  if (latest == 0 || latest == known) co_return std::nullopt;
  auto seen = co_await member.documents().get_available(id, clock.now() + kChangedDocumentTimeout);
  if (!seen || seen->copies == 0) co_return std::nullopt;
  co_return std::move(seen->document);
}

}  // namespace

core::Task<std::optional<services::listeners::Document>> read_changed_document(
    Member& member, const core::Clock& clock, std::string name, std::uint64_t& version, bool ask) {
  const auto id = documents::document_id(name);
  auto& copies = member.document_copies();
  if (ask) {
    const auto own = copies.held().find(documents::key_of(id));
    auto fetched =
        co_await fetch_if_changed(member, clock, id, own ? own->version.version : version, own.has_value());
    if (fetched && !own) {
      version = documents::held_document(id, documents::encode(*fetched)).version.version;
      co_return fetched;
    }
    // A node that is no longer a replica gets no writes, but keeps its copy until the handoff.
    if (fetched) (void)co_await copies.merge(id, std::move(*fetched));
  }
  const auto held = copies.held().find(documents::key_of(id));
  if (!held || held->version.version == version) co_return std::nullopt;
  const auto state = co_await copies.state(id);
  if (!state || !*state) co_return std::nullopt;
  auto document = documents::decode(**state);
  version = documents::held_document(id, **state).version.version;
  co_return document ? std::optional(std::move(*document)) : std::nullopt;
}

}  // namespace kadenza::distributed
