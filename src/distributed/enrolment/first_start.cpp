// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/first_start.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "core/plausible_time.hpp"
#include "core/replace_file.hpp"
#include "distributed/enrolment/methods.hpp"
#include "distributed/identity/sealed_backup.hpp"

namespace kadenza::distributed::enrolment {
namespace {

using core::Errc;
using core::fail;
using core::Result;
using core::Task;
using identity::Authority;
using identity::Certificate;
using identity::ClusterKeys;
using identity::NodeIdentity;

constexpr std::chrono::seconds kJoinPatience{15};
constexpr std::chrono::seconds kFirstAttemptTimeout{3};

std::span<const std::uint8_t> as_bytes(const std::string& text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

template <class Message>
Result<std::vector<kademlia::Contact>> seeds_of(const Message& message) {
  std::vector<kademlia::Contact> seeds;
  for (const std::string& encoded : message.seeds()) {
    const auto contact = kademlia::Contact::from_field(encoded);
    if (!contact) return fail(Errc::kInvalidArgument, "invalid contact");
    seeds.push_back(*contact);
  }
  return seeds;
}

/// Certifies the node itself.
Result<Certificate> own_certificate(const Authority& authority, const identity::NodeKey& key,
                                    core::WallTime now) {
  KADENZA_TRY(const std::string request, identity::certificate_request(key));
  return authority.certify(request, now);
}

struct Joined {
  NodeIdentity identity;
  ClusterKeys keys;
  std::string document;
};

/// What an issuer's answer says, checked: it must not be able to make this node somebody else.
Result<Joined> check_reply(const v1::JoinReply& reply, const identity::NodeKey& key,
                           const identity::JoinToken& token, core::WallTime now) {
  const auto cluster = core::Digest::from_bytes(as_bytes(reply.cluster()));
  if (!cluster) return fail(Errc::kInvalidArgument, "no cluster");
  KADENZA_TRY(Certificate certificate, Certificate::from_der(reply.certificate()));
  std::vector<Certificate> authorities;
  for (const std::string& der : reply.authorities()) {
    KADENZA_TRY(Certificate authority, Certificate::from_der(der));
    authorities.push_back(std::move(authority));
  }
  const auto invited = std::ranges::find(authorities, token.authority, &Certificate::fingerprint);
  if (invited == authorities.end() || !certificate.signed_by(*invited)) {
    return fail(Errc::kInvalidArgument, "the certificate is not signed by the token's certificate authority");
  }
  KADENZA_TRY(const core::NodeId node, identity::check_certificate(certificate, authorities, now));
  if (node != key.id()) return fail(Errc::kInvalidArgument, "the certificate belongs to another node");
  KADENZA_TRY(ClusterKeys keys, ClusterKeys::parse(reply.keys()));
  KADENZA_TRY(auto seeds, seeds_of(reply));
  return Joined{{*cluster, reply.name(), std::move(certificate), std::move(authorities), std::move(seeds)},
                std::move(keys),
                reply.document()};
}

/// All that makes a node a member, the last step being the one that counts.
Result<void> save(const IdentityFiles& files, const Joined& joined, const SaveDocument& save_document) {
  KADENZA_TRY_VOID(joined.keys.save(files.keys));
  KADENZA_TRY_VOID(save_document(joined.document));
  return joined.identity.save(files.membership);
}

bool worth_another_address(Errc code) {
  return code == Errc::kUnavailable || code == Errc::kDeadlineExceeded;
}

struct IssuerReply {
  std::string address;
  std::string bytes;
};

/// A host with several interfaces lists addresses that lead nowhere from here, or to another machine. So each
/// gets a short attempt first, and those that ran out of time a long one afterwards.
Task<Result<IssuerReply>> call_issuer(const identity::JoinToken& token, const std::string& request,
                                      const JoinCall& call, const core::Clock& clock) {
  std::vector<std::string> attempts = token.addresses;
  std::string silent;
  std::optional<core::Error> refusal;
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    const std::string address = attempts[i];
    const bool reverse = address.starts_with(identity::JoinToken::kReversePrefix);
    if (reverse && clock.wall_now() >= token.expires) {
      silent += fmt::format("{}{} (the token has expired)", silent.empty() ? "" : ", ", address);
      continue;
    }
    const bool brief = !reverse && token.addresses.size() > 1 && i < token.addresses.size();
    const core::Deadline deadline = clock.now() + (brief ? kFirstAttemptTimeout : kJoinPatience);
    auto answer = co_await call(address, token.authority, request, deadline);
    if (answer) co_return IssuerReply{address, std::move(*answer)};
    if (answer.error().code == Errc::kForbidden && !reverse) {
      if (!refusal) refusal = answer.error();
    } else if (!worth_another_address(answer.error().code)) {
      co_return std::unexpected(std::move(answer).error());
    } else if (brief && clock.now() >= deadline) {
      attempts.push_back(address);
    } else {
      silent += fmt::format("{}{} ({})", silent.empty() ? "" : ", ", address, answer.error().detail);
    }
  }
  if (refusal) co_return std::unexpected(std::move(*refusal));
  co_return fail(
      Errc::kUnavailable,
      core::message("join_cluster_unreachable",
                    "No member of the cluster is reachable from here. The node that issued the join token "
                    "was not found: {}. It must be running, and one side must accept TCP connections on its "
                    "RPC port. If your router forwards that port to this machine, ask for the same "
                    "invitation with --address HOST:PORT, your public address. Otherwise start a member with "
                    "--port-mapping, or forward its port and set --advertise; then invite again.",
                    silent));
}

/// The first seed is the issuer, which cannot know which of its addresses works from here.
void use_issuer_address(std::vector<kademlia::Contact>& seeds, std::string_view address) {
  const auto endpoint = kademlia::Endpoint::parse(address);
  if (!endpoint || seeds.empty()) return;
  kademlia::Contact issuer = seeds.front();
  issuer.endpoint = *endpoint;
  std::erase_if(seeds, [&](const kademlia::Contact& seed) { return seed.id == issuer.id; });
  seeds.insert(seeds.begin(), issuer);
}

}  // namespace

Result<NodeIdentity> create_cluster(const IdentityFiles& files, const identity::NodeKey& key,
                                    std::string name, core::WallTime now) {
  KADENZA_TRY(auto authority, Authority::load(files.authority));
  if (!authority) {
    KADENZA_TRY(authority, Authority::create(now));
    KADENZA_TRY(const std::string pem, authority->pem());
    KADENZA_TRY_VOID(core::replace_file(files.authority, pem, 0600));
  }
  KADENZA_TRY(Certificate certificate, own_certificate(*authority, key, now));
  const auto kept = ClusterKeys::load(files.keys);
  if (!kept && kept.error().code != Errc::kNotFound) return std::unexpected(kept.error());
  if (!kept) KADENZA_TRY_VOID(ClusterKeys::generate().save(files.keys));
  NodeIdentity identity{authority->certificate().fingerprint(),
                        std::move(name),
                        std::move(certificate),
                        {authority->certificate()},
                        {}};
  KADENZA_TRY_VOID(identity.save(files.membership));
  return identity;
}

Result<void> renew_issuer(const IdentityFiles& files, const identity::NodeKey& key, NodeIdentity& identity,
                          core::WallTime now) {
  KADENZA_TRY(auto authority, Authority::load(files.authority));
  if (!authority) return {};
  if (!core::is_plausible(authority->certificate().not_before())) {
    KADENZA_TRY(authority, authority->reissued(now));
    KADENZA_TRY(const std::string pem, authority->pem());
    KADENZA_TRY_VOID(core::replace_file(files.authority, pem, 0600));
  }
  std::erase_if(identity.authorities,
                [](const Certificate& one) { return !core::is_plausible(one.not_before()); });
  KADENZA_TRY(identity.certificate, own_certificate(*authority, key, now));
  identity.learn({&authority->certificate(), 1});
  return identity.save(files.membership);
}

Task<Result<NodeIdentity>> enrol(const IdentityFiles& files, const identity::NodeKey& key,
                                 const identity::JoinToken& token, std::string name, const JoinCall& call,
                                 const SaveDocument& save_document, const core::Clock& clock,
                                 std::optional<core::Digest> only_cluster) {
  v1::JoinRequest request;
  if (only_cluster) request.set_only_cluster(only_cluster->bytes.data(), only_cluster->bytes.size());
  request.set_secret(token.secret.data(), token.secret.size());
  KADENZA_CO_TRY(*request.mutable_certificate_request(), identity::certificate_request(key));
  request.set_name(std::move(name));
  const std::string encoded = request.SerializeAsString();

  auto answer = co_await call_issuer(token, encoded, call, clock);
  if (!answer) co_return std::unexpected(std::move(answer).error());
  v1::JoinReply reply;
  if (!reply.ParseFromString(answer->bytes)) {
    co_return fail(Errc::kUnavailable, core::message("join_response_malformed",
                                                     "{} sent a malformed response.", answer->address));
  }
  auto joined = check_reply(reply, key, token, clock.wall_now());
  if (!joined) {
    co_return fail(Errc::kUnavailable,
                   core::message("join_response_invalid", "{} sent an invalid response: {}.", answer->address,
                                 joined.error().detail));
  }
  use_issuer_address(joined->identity.seeds, answer->address);
  KADENZA_CO_TRY_VOID(save(files, *joined, save_document));
  co_return std::move(joined->identity);
}

Result<NodeIdentity> recover_cluster(const IdentityFiles& files, std::string_view exported,
                                     std::string_view passphrase, std::string name,
                                     const SaveDocument& save_document, core::WallTime now) {
  KADENZA_TRY(const std::string plain, identity::open_backup(exported, passphrase));
  v1::ExportedCluster content;
  const auto damaged = [] {
    return fail(Errc::kCorrupted, core::message("export_content_corrupt", "The cluster export is corrupt."));
  };
  if (!content.ParseFromString(plain)) return damaged();
  const auto cluster = core::Digest::from_bytes(as_bytes(content.cluster()));
  if (!cluster) return damaged();
  KADENZA_TRY(const Authority authority, Authority::parse(content.authority()));
  KADENZA_TRY(const auto present, Authority::load(files.authority));
  KADENZA_TRY(const auto member, NodeIdentity::load(files.membership));
  std::error_code unknown;
  if (member && present && member->cluster == *cluster && !content.web_authority().empty() &&
      !exists(files.web_authority, unknown)) {
    KADENZA_TRY_VOID(core::replace_file(files.web_authority, content.web_authority(), 0600));
    return *member;
  }
  if (member && present)
    return fail(Errc::kConflict, core::message("node_already_issuer",
                                               "This node is already an issuer and does not need recovery."));
  if (member && member->cluster != *cluster) {
    return fail(Errc::kConflict,
                core::message("member_of_other_cluster",
                              "This node is a member of another cluster. Use an empty data folder."));
  }

  KADENZA_TRY(const auto key, identity::NodeKey::load_or_create(files.node_key));
  KADENZA_TRY(Certificate certificate, own_certificate(authority, key, now));
  Joined recovered{
      {*cluster, std::move(name), std::move(certificate), {authority.certificate()}, {}}, {}, {}};
  KADENZA_TRY(recovered.identity.seeds, seeds_of(content));
  KADENZA_TRY_VOID(core::replace_file(files.authority, content.authority(), 0600));
  if (!content.web_authority().empty()) {
    KADENZA_TRY_VOID(core::replace_file(files.web_authority, content.web_authority(), 0600));
  }
  if (member) {
    recovered.identity.name = member->name;
    std::ranges::copy(member->authorities, std::back_inserter(recovered.identity.authorities));
    KADENZA_TRY_VOID(recovered.identity.save(files.membership));
    return recovered.identity;
  }
  KADENZA_TRY(recovered.keys, ClusterKeys::parse(content.keys()));
  recovered.document = content.document();
  KADENZA_TRY_VOID(save(files, recovered, save_document));
  return recovered.identity;
}

}  // namespace kadenza::distributed::enrolment
