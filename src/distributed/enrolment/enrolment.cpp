// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/enrolment.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/message_ids.hpp"
#include "core/plausible_time.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "distributed/enrolment/admission.hpp"
#include "distributed/enrolment/first_start.hpp"
#include "distributed/enrolment/methods.hpp"
#include "distributed/identity/sealed_backup.hpp"
#include "distributed/identity/secret_file.hpp"

namespace kadenza::distributed::enrolment {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::fail;
using core::Result;
using core::Task;
using identity::Authority;
using identity::Certificate;
using identity::NodeIdentity;

constexpr std::chrono::seconds kCallPatience{10};
/// A round of the JoinDialer must end while a joiner waits.
constexpr std::size_t kDialledAddressesMax = 6;

void add_terms(identity::JoinToken& token, const identity::InvitationTerms& terms) {
  using identity::JoinToken;
  if (!terms.account.empty())
    token.kind = terms.replaces ? JoinToken::Kind::kSuccessor : JoinToken::Kind::kFriend;
  if (terms.dial.empty()) return;
  if (token.addresses.size() == JoinToken::kAddressesMax) token.addresses.pop_back();
  // The joiner only displays it.
  token.addresses.push_back(
      (std::string(JoinToken::kReversePrefix) + terms.dial.front()).substr(0, JoinToken::kAddressBytesMax));
}

std::string_view as_text(const core::Digest& digest) {
  return {reinterpret_cast<const char*>(digest.bytes.data()), digest.bytes.size()};
}

template <class Message>
void put_seeds(Message& message, const std::vector<kademlia::Contact>& seeds) {
  for (const kademlia::Contact& seed : seeds) message.add_seeds(seed.to_field());
}

template <class Message>
void put_authorities(Message& message, std::span<const Certificate> authorities) {
  for (const Certificate& authority : authorities) message.add_authorities(authority.der());
}

}  // namespace

IdentityFiles::IdentityFiles(const std::filesystem::path& folder)
    : node_key(folder / "node.key"),
      membership(folder / "membership"),
      keys(folder / "cluster.key"),
      authority(folder / "authority.key"),
      invitations(folder / "invitations"),
      web_authority(folder / "web-authority.key"),
      web_key(folder / "https.key"),
      web_certificate(folder / "https.pem"),
      document(folder / "cluster-document"),
      contacts(folder / "contacts") {}

Result<std::unique_ptr<Enrolment>> Enrolment::open(Options options) {
  KADENZA_TRY(auto invitations, identity::Invitations::open(options.files.invitations));
  return std::unique_ptr<Enrolment>(new Enrolment(std::move(options), std::move(invitations)));
}

Enrolment::Enrolment(Options options, identity::Invitations invitations)
    : options_(std::move(options)),
      owner_(asio::make_strand(options_.blocking)),
      standing_{std::make_shared<const NodeIdentity>(std::move(options_.identity)),
                std::move(options_.authority)},
      invitations_(std::move(invitations)) {}

core::Error Enrolment::not_an_issuer() const {
  std::string issuers;
  for (const Member& member : options_.membership->members()) {
    if (member.authority) issuers += (issuers.empty() ? "" : ", ") + member.name;
  }
  return {Errc::kForbidden,
          core::message("node_not_issuer",
                        "This node is not an issuer. Run the command on: {}. Or make this node an issuer by "
                        "running this there: kadenza cluster issuer add {}",
                        issuers.empty() ? "(none known)" : issuers, options_.key->id().text())};
}

Task<Enrolment::Standing> Enrolment::standing() {
  co_return co_await core::run_on(owner_, [this] { return standing_; });
}

Task<Result<Enrolment::Standing>> Enrolment::issuer_standing() {
  if (options_.membership->is_removed(options_.key->id())) {
    co_return fail(Errc::kForbidden,
                   core::message("node_removed", "This node was permanently removed from the cluster."));
  }
  auto promoted = co_await promote();
  if (!promoted) co_return std::unexpected(std::move(promoted).error());
  Standing now = co_await standing();
  if (!now.authority) co_return std::unexpected(not_an_issuer());
  co_return now;
}

Task<Result<bool>> Enrolment::promote() {
  const Standing own = co_await standing();
  if (own.authority || !should_issue(options_.membership->members(), options_.key->id())) co_return false;
  auto authority = co_await become_issuer();
  if (!authority) co_return std::unexpected(std::move(authority).error());
  co_return true;
}

Result<void> Enrolment::certify_for_joiners(const Authority& authority) const {
  if (!options_.show_to_joiners) return {};
  KADENZA_TRY(const std::string request, identity::certificate_request(*options_.key));
  KADENZA_TRY(Certificate own, authority.certify(request, options_.clock->wall_now()));
  options_.show_to_joiners(std::move(own));
  return {};
}

Task<Result<void>> Enrolment::check_issuer() {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  co_return Result<void>();
}

Task<Result<void>> Enrolment::register_self() {
  const core::NodeId self = options_.key->id();
  const Standing own = co_await standing();
  const std::vector<Member> members = options_.membership->members();
  const Member* known = find(members, self);
  if (known == nullptr) {
    KADENZA_CO_TRY(std::string name, free_name(members, self, own.identity->name));
    Member member{self, std::move(name), options_.clock->wall_now(), std::nullopt};
    auto added = co_await options_.membership->add(std::move(member));
    if (!added) co_return added;
  }
  if (own.authority &&
      (known == nullptr || !known->authority || !core::is_plausible(known->authority->not_before())) &&
      core::is_plausible(own.authority->certificate().not_before())) {
    co_return co_await options_.membership->set_authority(self, own.authority->certificate());
  }
  co_return Result<void>();
}

Task<Result<identity::JoinToken>> Enrolment::invite(std::string name, std::chrono::seconds lifetime,
                                                    identity::InvitationTerms terms) {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  terms.dial.resize(std::min(terms.dial.size(), kDialledAddressesMax));
  if (!name.empty() && !terms.replaces) {
    const auto members = options_.membership->members();
    KADENZA_CO_TRY(const std::string free, free_name(members, core::NodeId{}, name));
    if (free != name)
      co_return fail(Errc::kConflict,
                     core::message("node_name_taken", "Another node is already called “{}”.", name));
  }
  const core::WallTime now = options_.clock->wall_now();
  KADENZA_CO_TRY_VOID(identity::check_clock(now, &issuer->authority->certificate()));
  std::vector<Certificate> own{issuer->authority->certificate()};
  auto learnt = co_await learn(std::move(own));
  if (!learnt) co_return std::unexpected(std::move(learnt).error());
  KADENZA_CO_TRY_VOID(certify_for_joiners(*issuer->authority));
  auto secret = co_await core::run_on(
      owner_,
      [this, name = std::move(name), lifetime, now, terms]() mutable -> Result<identity::JoinToken::Secret> {
        KADENZA_TRY(const auto made, invitations_.invite(std::move(name), lifetime, now, terms));
        if (options_.ledger != nullptr) KADENZA_TRY_VOID(options_.ledger->open(core::sha256(made)));
        return made;
      });
  if (!secret) co_return std::unexpected(std::move(secret).error());
  identity::JoinToken token{issuer->authority->certificate().fingerprint(), options_.addresses(), *secret,
                            std::chrono::floor<std::chrono::seconds>(now + lifetime)};
  add_terms(token, terms);
  co_return token;
}

Task<std::vector<std::string>> Enrolment::addresses_to_dial() {
  co_return co_await core::run_on(owner_, [this, now = options_.clock->wall_now()] {
    std::vector<std::string> addresses;
    for (const auto& one : invitations_.all()) {
      if (one.terms.dial.empty()) continue;
      const bool joined = one.taken_by && find(options_.membership->members(), *one.taken_by) != nullptr;
      if (joined ? !options_.admission->is_awaited(*one.taken_by) : now >= one.expires) continue;
      for (const std::string& address : one.terms.dial) std::erase(addresses, address);
      addresses.insert(addresses.begin(), one.terms.dial.begin(), one.terms.dial.end());
    }
    addresses.resize(std::min(addresses.size(), kDialledAddressesMax));
    return addresses;
  });
}

Task<Result<std::string>> Enrolment::redeem(identity::JoinToken::Secret secret, core::NodeId node,
                                            core::WallTime now) {
  const core::Digest hash = core::sha256(secret);
  const auto invitation = co_await core::run_on(owner_, [&] { return invitations_.find(secret); });
  const bool in_ledger = options_.ledger != nullptr && invitation;
  const identity::InvitationTerms terms = invitation ? invitation->terms : identity::InvitationTerms();
  // First, so that a refusal does not use up the token.
  if (terms.replaces && now < invitation->expires && invitation->taken_by.value_or(node) == node) {
    KADENZA_CO_TRY_VOID(
        co_await options_.admission->check_replaceable(*terms.replaces, invitation->name, node));
  }
  if (in_ledger) co_await options_.ledger->refresh(hash);
  auto given = co_await core::run_on(owner_, [&]() -> Result<std::string> {
    auto name = invitations_.redeem(secret, node, now);
    if (!name || !in_ledger) return name;
    if (options_.ledger->is_closed(hash, node.text())) {
      return fail(Errc::kConflict,
                  core::message(
                      "join_token_closed",
                      "The join token has been used or revoked. Create a new one: kadenza cluster invite."));
    }
    KADENZA_TRY_VOID(options_.ledger->close(hash, node.text()));
    return name;
  });
  if (!given || options_.admission == nullptr) co_return given;
  // The successor is listed after this, so a repeated request finishes an interrupted key rotation.
  if (terms.replaces && find(options_.membership->members(), node) == nullptr) {
    KADENZA_CO_TRY_VOID(co_await remove(*terms.replaces));
  }
  KADENZA_CO_TRY_VOID(co_await options_.admission->admit(node, terms));
  co_return given;
}

Task<Result<v1::JoinReply>> Enrolment::join(v1::JoinRequest request) {
  KADENZA_CO_TRY(const core::NodeId node, Authority::requester(request.certificate_request()));
  if (options_.membership->is_removed(node)) {
    co_return fail(
        Errc::kForbidden,
        core::message(
            core::message_ids::kRemovedNodeCannotRejoin,
            "This node was permanently removed from the cluster. Start it with a new data folder."));
  }
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  if (!request.only_cluster().empty() && request.only_cluster() != as_text(issuer->identity->cluster)) {
    co_return fail(Errc::kConflict, core::message(core::message_ids::kJoinOtherCluster,
                                                  "The join token is from another cluster."));
  }

  identity::JoinToken::Secret secret{};
  if (request.secret().size() != secret.size()) {
    co_return fail(Errc::kInvalidArgument, "the join token's secret has an invalid length");
  }
  std::ranges::copy(request.secret(), secret.begin());
  const core::WallTime now = options_.clock->wall_now();
  KADENZA_CO_TRY_VOID(identity::check_clock(now, &issuer->authority->certificate()));
  auto invited = co_await redeem(secret, node, now);
  if (!invited) co_return std::unexpected(std::move(invited).error());

  auto members = options_.membership->members();
  const std::string& wish = invited->empty() ? request.name() : *invited;
  // A member that joins again keeps its name, by which its folders are listed.
  const Member* listed = find(members, node);
  KADENZA_CO_TRY(const std::string name,
                 listed != nullptr ? Result<std::string>(listed->name) : free_name(members, node, wish));
  KADENZA_CO_TRY(const Certificate certificate,
                 issuer->authority->certify(request.certificate_request(), now));
  if (listed == nullptr) {
    Member member{node, name, now, std::nullopt};
    auto added = co_await options_.membership->add(std::move(member));
    if (!added) co_return std::unexpected(std::move(added).error());
  }

  v1::JoinReply reply;
  reply.set_cluster(std::string(as_text(issuer->identity->cluster)));
  reply.set_name(name);
  reply.set_certificate(certificate.der());
  NodeIdentity known = *issuer->identity;
  members = options_.membership->members();
  known.learn(authorities(members));
  put_authorities(reply, known.authorities);
  const auto keys = co_await options_.keys->current();
  reply.set_keys(keys.text());
  const auto seeds = co_await options_.seeds();
  reply.set_document(options_.membership->document());
  put_seeds(reply, seeds);
  co_return reply;
}

Task<Result<v1::RenewReply>> Enrolment::renew(core::NodeId caller, v1::RenewRequest request) {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  KADENZA_CO_TRY(const core::NodeId node, Authority::requester(request.certificate_request()));
  const auto members = options_.membership->members();
  if (node != caller || find(members, node) == nullptr) {
    co_return fail(Errc::kForbidden, "a member can renew only its own certificate");
  }
  const core::WallTime now = options_.clock->wall_now();
  KADENZA_CO_TRY(const Certificate certificate,
                 issuer->authority->certify(request.certificate_request(), now));
  v1::RenewReply reply;
  reply.set_certificate(certificate.der());
  put_authorities(reply, authorities(members));
  co_return reply;
}

Result<void> Enrolment::become(NodeIdentity next) {
  KADENZA_TRY_VOID(next.save(options_.files.membership));
  standing_.identity = std::make_shared<const NodeIdentity>(std::move(next));
  if (options_.changed) options_.changed(*standing_.identity);
  return {};
}

Task<Result<void>> Enrolment::learn(std::vector<Certificate> known) {
  co_return co_await core::run_on(owner_, [this, known = std::move(known)]() -> Result<void> {
    NodeIdentity next = *standing_.identity;
    if (!next.learn(known)) return {};
    return become(std::move(next));
  });
}

Task<Result<void>> Enrolment::take_certificate(Certificate certificate, std::vector<Certificate> known) {
  KADENZA_CO_TRY(const core::NodeId node,
                 identity::check_certificate(certificate, known, options_.clock->wall_now()));
  if (node != options_.key->id()) co_return fail(Errc::kForbidden, "the certificate belongs to another node");
  co_return co_await core::run_on(
      owner_, [this, certificate = std::move(certificate), known = std::move(known)]() -> Result<void> {
        NodeIdentity next = *standing_.identity;
        next.certificate = certificate;
        next.learn(known);
        return become(std::move(next));
      });
}

Task<Result<void>> Enrolment::renew_at(core::NodeId issuer) {
  const core::Deadline deadline = options_.clock->now() + kCallPatience;
  auto contact = co_await options_.find_contact(issuer, deadline);
  if (!contact) co_return std::unexpected(std::move(contact).error());
  v1::RenewRequest request;
  KADENZA_CO_TRY(*request.mutable_certificate_request(), identity::certificate_request(*options_.key));
  auto reply = co_await peers::call(*options_.peers, *contact, std::move(request), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  KADENZA_CO_TRY(Certificate certificate, Certificate::from_der(reply->certificate()));
  std::vector<Certificate> known;
  for (const std::string& der : reply->authorities()) {
    KADENZA_CO_TRY(Certificate authority, Certificate::from_der(der));
    known.push_back(std::move(authority));
  }
  co_return co_await take_certificate(std::move(certificate), std::move(known));
}

Task<Result<void>> Enrolment::refresh() {
  const Standing own = co_await standing();
  const Certificate& certificate = own.identity->certificate;
  const std::vector<Member> members = options_.membership->members();
  const std::vector<Certificate> known = authorities(members);
  auto learnt = co_await learn(known);
  if (!learnt) co_return learnt;
  const core::WallTime now = options_.clock->wall_now();
  KADENZA_CO_TRY_VOID(identity::check_clock(now));
  // An authority that was created while the clock was not set can certify only after its renewal below.
  if (own.authority && core::is_plausible(own.authority->certificate().not_before()))
    KADENZA_CO_TRY_VOID(certify_for_joiners(*own.authority));
  const bool issuer_is_there =
      std::ranges::any_of(known, [&](const Certificate& one) { return certificate.signed_by(one); });
  if (issuer_is_there && !identity::due_for_renewal(certificate, now)) co_return Result<void>();

  if (own.authority) {
    auto renewed = co_await core::run_on(owner_, [this, now]() -> Result<void> {
      NodeIdentity next = *standing_.identity;
      KADENZA_TRY_VOID(renew_issuer(options_.files, *options_.key, next, now));
      KADENZA_TRY(standing_.authority, Authority::load(options_.files.authority));
      return become(std::move(next));
    });
    if (!renewed) co_return renewed;
    const Standing current = co_await standing();
    if (current.authority) KADENZA_CO_TRY_VOID(certify_for_joiners(*current.authority));
    co_return co_await register_self();
  }
  core::Error failure{Errc::kUnavailable, "no known issuer can renew this node's certificate"};
  for (const Member& member : members) {
    if (!member.authority) continue;
    auto renewed = co_await renew_at(member.id);
    if (renewed) co_return renewed;
    failure = std::move(renewed).error();
  }
  co_return std::unexpected(std::move(failure));
}

Task<Result<Authority>> Enrolment::become_issuer() {
  const core::WallTime now = options_.clock->wall_now();
  auto created = co_await core::run_on(owner_, [this, now]() -> Result<std::optional<Authority>> {
    if (standing_.authority) return standing_.authority;
    KADENZA_TRY(const Authority made, Authority::create(now));
    KADENZA_TRY(const std::string pem, made.pem());
    KADENZA_TRY_VOID(core::replace_file(options_.files.authority, pem, 0600));
    standing_.authority = made;
    return standing_.authority;
  });
  if (!created) co_return std::unexpected(std::move(created).error());
  const Authority authority = std::move(**created);
  auto listed = co_await options_.membership->set_authority(options_.key->id(), authority.certificate());
  if (!listed) co_return std::unexpected(std::move(listed).error());
  // It keeps its certificate until that is due: members that are offline now know only the one who signed it.
  co_return authority;
}

Task<Result<void>> Enrolment::make_issuer(core::NodeId member) {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  const core::Deadline deadline = options_.clock->now() + kCallPatience;
  auto contact = co_await options_.find_contact(member, deadline);
  if (!contact) co_return std::unexpected(std::move(contact).error());
  auto reply = co_await peers::call(*options_.peers, *contact, v1::BecomeIssuerRequest(), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  KADENZA_CO_TRY(Certificate theirs, Certificate::from_der(reply->authority()));
  if (!theirs.is_authority()) co_return fail(Errc::kUnavailable, "the node did not return a CA certificate");
  co_return co_await options_.membership->set_authority(member, std::move(theirs));
}

Task<Result<std::vector<core::NodeId>>> Enrolment::remove(core::NodeId member) {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  if (member == options_.key->id()) {
    co_return fail(
        Errc::kInvalidArgument,
        core::message("cannot_remove_self",
                      "A node cannot remove itself. Run the command on another issuer, or stop this node."));
  }
  if (options_.admission != nullptr) {
    KADENZA_CO_TRY_VOID(co_await options_.admission->remember_addresses(member));
  }
  auto removed = co_await options_.membership->remove(member);
  if (!removed) co_return std::unexpected(std::move(removed).error());
  co_return co_await options_.keys->rotate();
}

Task<Result<std::string>> Enrolment::export_cluster(std::string passphrase) {
  auto issuer = co_await issuer_standing();
  if (!issuer) co_return std::unexpected(std::move(issuer).error());
  v1::ExportedCluster exported;
  exported.set_cluster(std::string(as_text(issuer->identity->cluster)));
  KADENZA_CO_TRY(*exported.mutable_authority(), issuer->authority->pem());
  const auto keys = co_await options_.keys->current();
  exported.set_keys(keys.text());
  exported.set_document(options_.membership->document());
  const auto seeds = co_await options_.seeds();
  put_seeds(exported, seeds);
  auto web_authority = co_await core::run_on(
      owner_, [file = options_.files.web_authority] { return identity::read_secret_file(file); });
  if (!web_authority) co_return std::unexpected(std::move(web_authority).error());
  exported.set_web_authority(web_authority->value_or(std::string()));
  co_return co_await core::run_on(options_.blocking,
                                  [plain = exported.SerializeAsString(), passphrase = std::move(passphrase)] {
                                    return identity::seal_backup(plain, passphrase);
                                  });
}

void Enrolment::serve(peers::Handlers& handlers) {
  handlers.add<v1::RenewRequest>([this](peers::Caller caller, v1::RenewRequest request) {
    return renew(caller.id, std::move(request));
  });
  handlers.add<v1::BecomeIssuerRequest>(
      [this](peers::Caller caller, v1::BecomeIssuerRequest) -> Task<Result<v1::BecomeIssuerReply>> {
        const auto members = options_.membership->members();
        const Member* asking = find(members, caller.id);
        if (asking == nullptr || !asking->authority) {
          co_return fail(Errc::kForbidden, "only an issuer can make another node an issuer");
        }
        auto authority = co_await become_issuer();
        if (!authority) co_return std::unexpected(std::move(authority).error());
        v1::BecomeIssuerReply reply;
        reply.set_authority(authority->certificate().der());
        co_return reply;
      });
}

void Enrolment::serve_joining(peers::Handlers& handlers) {
  handlers.add<v1::JoinRequest>(
      [this](peers::Caller, v1::JoinRequest request) { return join(std::move(request)); });
}

}  // namespace kadenza::distributed::enrolment
