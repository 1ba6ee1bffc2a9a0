// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/code_relay.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include "distributed/domain/methods.hpp"
#include "distributed/domain/records.hpp"

namespace kadenza::operations {
namespace {

using RedeemRequest = v1::DomainRedeemRequest;

constexpr std::chrono::seconds kRedeemTimeout{20};
/// Anonymous visitors must not fill the connections between members.
constexpr int kForwardedCodesMax = 16;

core::Role role_in(const v1::DomainRedeemReply& reply) {
  return core::parse_role(reply.role()).value_or(core::Role::kListener);
}

core::Session session_in(const v1::DomainRedeemReply& reply) {
  return {reply.token(),
          {reply.user(), role_in(reply), reply.account_id(), reply.renamed_to()},
          distributed::domain::from_ms(reply.expires_ms())};
}

v1::DomainRedeemReply reply_with(const core::Session& session) {
  v1::DomainRedeemReply reply;
  reply.set_token(session.token);
  reply.set_user(session.principal.user);
  reply.set_role(std::string(core::to_string(session.principal.role)));
  reply.set_account_id(session.principal.account_id);
  reply.set_renamed_to(session.principal.renamed_to);
  reply.set_expires_ms(distributed::domain::to_ms(session.expires));
  return reply;
}

RedeemRequest request_for(RedeemRequest::Kind kind, std::string code, std::string client) {
  RedeemRequest request;
  request.set_kind(kind);
  request.set_code(std::move(code));
  request.set_client(std::move(client));
  return request;
}

}  // namespace

MemberCodeRelay::MemberCodeRelay(ClusterAccess& cluster, const core::Clock& clock)
    : cluster_(cluster), clock_(clock) {
  cluster_.handlers().add<RedeemRequest>([this](distributed::peers::Caller caller, RedeemRequest request) {
    return answer(std::move(request), caller.deadline);
  });
}

std::string MemberCodeRelay::prefix_of(const core::NodeId& issuer) {
  return issuer.text().substr(0, 8);
}

void MemberCodeRelay::serve(core::Accounts& accounts, core::Users& users) {
  accounts_ = &accounts;
  users_ = &users;
}

std::optional<core::NodeId> MemberCodeRelay::issuer_of(std::string_view code) const {
  const auto view = cluster_.document().view();
  for (const auto& member : view->members) {
    if (member.id != cluster_.document().self() && code.starts_with(prefix_of(member.id))) return member.id;
  }
  return std::nullopt;
}

core::Task<core::Result<v1::DomainRedeemReply>> MemberCodeRelay::forward(v1::DomainRedeemRequest request) {
  const auto release = [](std::atomic<int>* count) { --*count; };
  const std::unique_ptr<std::atomic<int>, decltype(release)> slot(&forwarding_, release);
  const bool admitted = ++forwarding_ <= kForwardedCodesMax;
  if (const auto issuer = issuer_of(request.code()); issuer && admitted) {
    const distributed::kademlia::Contact contact{.id = *issuer, .endpoint = {}};
    auto reply = co_await distributed::peers::call(cluster_.peers(), contact, std::move(request),
                                                   clock_.now() + kRedeemTimeout);
    if (reply || (reply.error().code != core::Errc::kUnavailable &&
                  reply.error().code != core::Errc::kDeadlineExceeded))
      co_return reply;
  }
  co_return core::fail(
      core::Errc::kUnavailable,
      core::message("code_issuer_offline",
                    "The node that created this link is offline or busy. Try again later, or ask "
                    "for a new link."));
}

core::Task<core::Result<v1::DomainRedeemReply>> MemberCodeRelay::answer(v1::DomainRedeemRequest request,
                                                                        core::Deadline deadline) {
  core::Users* const users = users_;
  if (users == nullptr) co_return core::fail(core::Errc::kUnavailable, "the node is starting");
  if (request.kind() == RedeemRequest::SIGN_IN) {
    auto redeeming = accounts_.load()->redeem(request.code(), deadline, request.client());
    KADENZA_CO_TRY(const core::Session session, co_await std::move(redeeming));
    co_return reply_with(session);
  }
  if (request.kind() == RedeemRequest::SIGN_UP) {
    const core::Receipt receipt(true);
    auto accepting = users->accept_invitation(request.code(), request.user(), request.password(),
                                              request.client(), receipt);
    KADENZA_CO_TRY(const core::Session session, co_await std::move(accepting));
    auto reply = reply_with(session);
    reply.set_unreplicated(receipt.unreplicated());
    co_return reply;
  }
  KADENZA_CO_TRY(const core::Invitation invitation, users->find_invitation(request.code()));
  v1::DomainRedeemReply reply;
  reply.set_role(std::string(core::to_string(invitation.role)));
  reply.set_user(invitation.created_by);
  reply.set_expires_ms(distributed::domain::to_ms(invitation.expires));
  co_return reply;
}

core::Task<core::Result<core::Session>> MemberCodeRelay::redeem(std::string code, std::string client) {
  auto request = request_for(RedeemRequest::SIGN_IN, std::move(code), std::move(client));
  KADENZA_CO_TRY(const auto reply, co_await forward(std::move(request)));
  co_return session_in(reply);
}

core::Task<core::Result<core::Invitation>> MemberCodeRelay::find_invitation(std::string code) {
  auto request = request_for(RedeemRequest::CHECK_INVITATION, std::move(code), "");
  KADENZA_CO_TRY(const auto reply, co_await forward(std::move(request)));
  const core::Invitation invitation{.role = role_in(reply),
                                    .created_by = reply.user(),
                                    .expires = distributed::domain::from_ms(reply.expires_ms())};
  co_return invitation;
}

core::Task<core::Result<core::Session>> MemberCodeRelay::accept_invitation(std::string code, std::string name,
                                                                           std::string password,
                                                                           std::string client,
                                                                           core::Receipt receipt) {
  auto request = request_for(RedeemRequest::SIGN_UP, std::move(code), std::move(client));
  request.set_user(std::move(name));
  request.set_password(std::move(password));
  KADENZA_CO_TRY(const auto reply, co_await forward(std::move(request)));
  if (reply.unreplicated()) receipt.note_unreplicated();
  co_return session_in(reply);
}

}  // namespace kadenza::operations
