// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/web_sources.hpp"

#include <algorithm>
#include <utility>

#include "distributed/enrolment/methods.hpp"

namespace kadenza::distributed::enrolment {

using core::Result;
using core::Task;
using identity::Certificate;

namespace {

constexpr std::chrono::seconds kSourcePatience{10};
constexpr std::chrono::seconds kCopyTimeout{4};

Task<Result<WebCertificate>> certify_at(peers::Peers& peers, FindContact find_contact,
                                        const core::Clock& clock, core::NodeId issuer, std::string request,
                                        std::vector<std::string> names) {
  const core::Deadline deadline = clock.now() + kSourcePatience;
  auto contact = co_await find_contact(issuer, deadline);
  if (!contact) co_return std::unexpected(std::move(contact).error());
  v1::CertifyWebRequest message;
  message.set_certificate_request(std::move(request));
  for (std::string& name : names) message.add_names(std::move(name));
  auto reply = co_await peers::call(peers, *contact, std::move(message), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  KADENZA_CO_TRY(Certificate certificate, Certificate::from_der(reply->certificate()));
  KADENZA_CO_TRY(Certificate authority, Certificate::from_der(reply->authority()));
  KADENZA_CO_TRY(Certificate root,
                 Certificate::from_der(reply->root().empty() ? reply->authority() : reply->root()));
  co_return WebCertificate{std::move(certificate), std::move(authority), std::move(root)};
}

Task<Result<identity::WebAuthority>> copy_from(const WebIssuers& issuers, const Member& member) {
  const core::Deadline deadline = issuers.clock.now() + kCopyTimeout;
  auto contact = co_await issuers.find_contact(member.id, deadline);
  if (!contact) co_return std::unexpected(std::move(contact).error());
  v1::CopyWebAuthorityRequest request;
  auto reply = co_await peers::call(issuers.peers, *contact, std::move(request), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  auto copy = identity::WebAuthority::parse(reply->authority());
  if (copy && copy->root().fingerprint() != member.web_authority)
    co_return core::fail(core::Errc::kUnavailable, "it is not the one that the node has published");
  co_return copy;
}

WebSource source_at(const WebIssuers& issuers, const Member& member) {
  const core::NodeId issuer = member.id;
  return {issuer,
          [&peers = issuers.peers, find = issuers.find_contact, &clock = issuers.clock, issuer](
              std::string request, std::vector<std::string> names) {
            return certify_at(peers, find, clock, issuer, std::move(request), std::move(names));
          },
          member.web_authority};
}

}  // namespace

WebSource own_source(const core::NodeId& self, WebIssuer& own) {
  return {self,
          [&own](std::string request, std::vector<std::string> names) {
            return own.certify(std::move(request), std::move(names));
          },
          own.fingerprint()};
}

std::vector<WebSource> web_sources(const WebIssuers& issuers) {
  std::vector<Member> members = issuers.membership.members();
  std::erase_if(members, [](const Member& member) { return !member.authority; });
  sort_by_seniority(members);
  std::vector<WebSource> sources;
  for (const Member& member : members) {
    sources.push_back(member.id == issuers.self ? own_source(issuers.self, issuers.own)
                                                : source_at(issuers, member));
  }
  if (sources.empty()) sources.push_back(own_source(issuers.self, issuers.own));
  return sources;
}

Task<Result<std::optional<identity::WebAuthority>>> fetch_web_authority(WebIssuers issuers,
                                                                        std::optional<core::Digest> own) {
  using Fetched = Result<std::optional<identity::WebAuthority>>;
  std::vector<Member> members = issuers.membership.members();
  sort_by_seniority(members);
  const Member* self = find(members, issuers.self);
  const Member* owner = web_authority_owner(members);
  Fetched fetched = std::nullopt;
  if (self == nullptr || !self->authority || owner == nullptr) co_return fetched;
  if (own && (owner == self || own == owner->web_authority)) co_return fetched;
  for (const Member& member : members) {
    if (&member == self || !member.web_authority || (own && member.web_authority != owner->web_authority))
      continue;
    auto copy = co_await copy_from(issuers, member);
    if (copy) co_return Fetched(std::move(*copy));
    fetched = std::unexpected(std::move(copy).error());
  }
  co_return fetched;
}

}  // namespace kadenza::distributed::enrolment
