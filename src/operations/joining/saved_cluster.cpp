// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/saved_cluster.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/log.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/identity/join_token.hpp"
#include "net/endpoint.hpp"
#include "operations/joining/standing.hpp"

namespace kadenza::operations {
namespace {

std::vector<std::string> addresses_from_urls(const distributed::kademlia::Contact& seed,
                                             const SavedDocument& document) {
  const std::string* listed =
      document ? document->members.find(distributed::cluster::key_of(seed.id)) : nullptr;
  if (listed == nullptr) return {};
  const auto record = distributed::cluster::MemberRecord::decode(*listed);
  std::vector<std::string> addresses;
  for (const std::string& url : record->http_urls) {
    const auto http = net::parse_endpoint(url);
    if (!http) continue;
    const std::string host = http->host.contains(':') ? "[" + http->host + "]" : http->host;
    addresses.push_back(fmt::format("{}:{}", host, seed.endpoint.port));
  }
  return addresses;
}

}  // namespace

core::Result<SavedDocument> read_saved_document(const std::filesystem::path& data) {
  const std::string file = document_file(data).string();
  KADENZA_TRY(const auto bytes, distributed::cluster::load_document(file));
  if (!bytes) return SavedDocument();
  auto state = distributed::cluster::ClusterState::decode(*bytes);
  if (state) return SavedDocument(std::move(*state));
  return core::fail(
      core::Errc::kCorrupted,
      core::message("cluster_document_corrupt",
                    "{} is corrupt ({}). Copy it from another member or from a backup. If this is the only "
                    "node, you can move it away instead: the music stays, and users must be created again.",
                    file, state.error().detail));
}

void repair_seeds(std::vector<distributed::kademlia::Contact>& seeds, const std::optional<std::string>& token,
                  const SavedDocument& document) {
  if (seeds.empty() || seeds.front().endpoint.usable()) return;
  const distributed::kademlia::Contact issuer = seeds.front();
  auto addresses = addresses_from_urls(issuer, document);
  if (const auto parsed = distributed::identity::JoinToken::parse(token.value_or(""))) {
    addresses.insert(addresses.begin(), parsed->addresses.begin(), parsed->addresses.end());
  }
  for (const std::string& address : addresses) {
    const auto endpoint = distributed::kademlia::Endpoint::parse(address);
    if (endpoint) seeds.push_back({issuer.id, *endpoint, issuer.capacity_class});
  }
}

core::Result<void> check_may_leave(const SavedDocument& document, const core::NodeId& self) {
  const bool alone = !document || document->members.entries().size() ==
                                      document->members.entries().count(distributed::cluster::key_of(self));
  if (alone) return {};
  if (document->members.was_removed(distributed::cluster::key_of(self))) {
    return core::fail(
        core::Errc::kConflict,
        core::message(
            "cluster_switch_after_removal",
            "The join token is from another cluster, which this node can join once it has detached."));
  }
  return core::fail(
      core::Errc::kConflict,
      core::message(
          "cluster_switch_has_members",
          "The join token is from another cluster, and this node's cluster has other members. Start "
          "without --join. If the other node is alone, invite it instead. Otherwise make this node "
          "the only member: run “kadenza node drain” on each other one and “kadenza cluster remove "
          "NODE --yes” here, then join. To move only this machine, drain and remove it, join with an "
          "empty data folder, and add your library folders again."));
}

bool is_removed_issuer(const SavedDocument& document, const core::Digest& authority) {
  if (!document || document->members.removals().empty()) return false;
  return std::ranges::none_of(document->members.entries(), [&](const auto& member) {
    const std::string* listed = document->authorities.find(member.first);
    if (listed == nullptr) return false;
    const auto certificate = distributed::identity::Certificate::from_der(*listed);
    return certificate && certificate->fingerprint() == authority;
  });
}

core::Result<void> check_document_present(const std::filesystem::path& data,
                                          const distributed::enrolment::Standing& standing) {
  const distributed::enrolment::IdentityFiles files(data);
  std::error_code unknown;
  if (standing.how != distributed::enrolment::Standing::How::kMember || exists(files.document, unknown))
    return {};
  if (!standing.identity.seeds.empty() || exists(files.contacts, unknown)) {
    return core::fail(core::Errc::kNotFound,
                      core::message("cluster_document_missing",
                                    "{} is missing. Copy it from another member or from a backup.",
                                    files.document.string()));
  }
  core::log::warn("{} is missing; creating a new one, without the previous users", files.document.string());
  return {};
}

}  // namespace kadenza::operations
