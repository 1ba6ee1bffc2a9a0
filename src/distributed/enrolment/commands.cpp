// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/commands.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "distributed/enrolment/admission.hpp"
#include "distributed/enrolment/invitation_text.hpp"

namespace kadenza::distributed::enrolment {
namespace {

namespace json = boost::json;
using control::text_param;
using core::Errc;
using core::fail;
using core::Result;
using core::Task;

constexpr std::chrono::seconds kCommandPatience{30};

std::string written(core::WallTime time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", std::chrono::floor<std::chrono::seconds>(time));
}

Result<Member> member_param(const json::object& params, const Membership& membership) {
  KADENZA_TRY(const std::string text, text_param(params, "node"));
  const std::vector<Member> members = membership.members();
  return named_member(members, text);
}

json::object in_json(const Member& member) {
  return {{"id", member.id.text()}, {"name", member.name}};
}

struct Inviter {
  Enrolment& enrolment;
  const Admission& admission;
  const Membership& membership;
  core::NodeId self;
  ClusterReports reports;
};

Task<Result<Member>> member_to_replace(const Inviter& inviter, const json::object& params) {
  KADENZA_CO_TRY(const std::string text, text_param(params, "replace"));
  auto named = named_member(inviter.membership.members(), text);
  if (!named && named.error().code == Errc::kNotFound) {
    named.error().detail = core::message("replaced_node_unknown",
                                         "{} If it has been removed, invite the new machine with --friend "
                                         "ACCOUNT --name NODE, and run “kadenza folder restore PATH” there.",
                                         named.error().detail);
  }
  KADENZA_CO_TRY(Member old, std::move(named));
  if (old.id == inviter.self) {
    co_return fail(
        Errc::kInvalidArgument,
        core::message("cannot_replace_self",
                      "A node cannot invite its own successor. Run the command on another issuer."));
  }
  if (core::json_flag(params, "confirmed")) co_return old;
  const auto safe = co_await inviter.reports.check_removal(old);
  if (safe) co_return old;
  co_return fail(safe.error().code,
                 core::message("replacement_unconfirmed",
                               "No invitation was made, because using it removes the old node. {}",
                               safe.error().detail));
}

Result<std::string> address_param(const json::object& params) {
  constexpr auto kBytesMax = identity::JoinToken::kAddressBytesMax;
  KADENZA_TRY(std::string address, text_param(params, "address"));
  if (address.size() <= kBytesMax && address.contains(':') &&
      !connectivity::AddressRecord::publishable({address}).empty())
    return address;
  return fail(Errc::kInvalidArgument,
              core::message("join_address_invalid",
                            "The address must be HOST:PORT, in at most {} ASCII characters.", kBytesMax));
}

Task<Result<json::value>> invite(Inviter inviter, json::object params) {
  KADENZA_CO_TRY(std::string name, text_param(params, "name"));
  const auto* seconds = params.if_contains("expires_seconds");
  if (seconds == nullptr || !seconds->is_int64()) {
    co_return fail(Errc::kInvalidArgument, "the number “expires_seconds” is missing");
  }
  KADENZA_CO_TRY_VOID(co_await inviter.enrolment.check_issuer());
  identity::InvitationTerms terms;
  if (params.contains("replace")) {
    KADENZA_CO_TRY(const Member old, co_await member_to_replace(inviter, params));
    name = old.name;
    terms = inviter.admission.successor_terms(old.id);
  } else if (params.contains("friend")) {
    KADENZA_CO_TRY(const std::string user, text_param(params, "friend"));
    KADENZA_CO_TRY(terms, inviter.admission.friend_terms(user));
  } else {
    terms = inviter.admission.plain_terms();
  }
  if (params.contains("address")) {
    KADENZA_CO_TRY(const std::string given, address_param(params));
    terms.dial.assign(1, given);
  }
  auto token = co_await inviter.enrolment.invite(name, std::chrono::seconds(seconds->get_int64()), terms);
  if (!token) co_return std::unexpected(std::move(token).error());
  json::array addresses;
  for (const std::string& address : token->addresses) addresses.emplace_back(address);
  json::array warnings;
  if (const auto warning = reach_warning(*token))
    warnings.push_back(
        core::with_message({{"code", "lan_only"}}, inviter.reports.lan_only_advice.value_or(*warning)));
  json::object answer{{"token", token->text()},
                      {"command", join_command(*token)},
                      {"expires", written(token->expires)},
                      {"expires_ms", token->expires.time_since_epoch().count()},
                      {"addresses", std::move(addresses)},
                      {"warnings", std::move(warnings)}};
  if (!terms.dial.empty()) answer["dials"] = json::array(terms.dial.begin(), terms.dial.end());
  if (terms.replaces) {
    answer["replaces"] = name;
  } else if (!terms.account.empty()) {
    answer["friend"] = params.at("friend");
    answer["new_account"] = terms.creates_account;
  }
  co_return answer;
}

json::value list(const Membership& membership, const core::NodeId& self, json::object status) {
  json::array members;
  for (const Member& member : membership.members()) {
    json::object entry = in_json(member);
    entry["since"] = written(member.since);
    entry["issuer"] = member.authority.has_value();
    entry["self"] = member.id == self;
    members.push_back(std::move(entry));
  }
  status["members"] = std::move(members);
  return status;
}

Task<Result<json::object>> remove_member(Enrolment& enrolment, const Membership& membership,
                                         core::NodeId self, ClusterReports reports, json::object params) {
  KADENZA_CO_TRY(const Member member, member_param(params, membership));
  auto may = co_await enrolment.check_issuer();
  if (may && member.id != self && !core::json_flag(params, "confirmed"))
    may = co_await reports.check_removal(member);
  if (!may) co_return std::unexpected(std::move(may).error());
  auto unreached = co_await enrolment.remove(member.id);
  if (!unreached) co_return std::unexpected(std::move(unreached).error());
  json::array away;
  const std::vector<Member> members = membership.members();
  for (const core::NodeId& id : *unreached) {
    if (const Member* one = find(members, id)) away.push_back(in_json(*one));
  }
  json::object answer = in_json(member);
  answer["unreached"] = std::move(away);
  if (const Member* owner = web_authority_owner(members);
      owner != nullptr && owner->web_authority == member.web_authority) {
    const auto warning = core::message(
        "removed_node_has_web_authority",
        "{} still has a copy of the web authority. If you do not trust whoever has its disk, run “kadenza "
        "cluster ca --rotate” on {} and install the new certificate on each device.",
        member.name, owner->name);
    answer["warnings"].emplace_array().push_back(
        core::with_message({{"code", "web_authority_copy"}}, warning));
  }
  co_return answer;
}

/// With `untrusted`, also takes the id of a node that was removed before.
Task<Result<json::value>> remove(Enrolment& enrolment, const Membership& membership, core::NodeId self,
                                 ClusterReports reports, json::object params) {
  const bool untrusted = params["untrusted"] == true;
  KADENZA_CO_TRY(const std::string node, text_param(params, "node"));
  const auto id = core::NodeId::parse(node);
  json::object answer{{"id", node}, {"name", node}};
  if (untrusted && id && membership.is_removed(*id)) {
    KADENZA_CO_TRY_VOID(co_await enrolment.check_issuer());
    auto behind = co_await reports.unreached();  // which also brings the credentials that they have issued
    answer["unreached"] = std::move(behind);
  } else {
    KADENZA_CO_TRY(answer, co_await remove_member(enrolment, membership, self, reports, std::move(params)));
  }
  if (untrusted) KADENZA_CO_TRY_VOID(co_await reports.sign_out_all());
  answer["signed_out"] = untrusted;
  answer["admins"] = reports.admins();
  co_return answer;
}

Task<Result<json::value>> export_cluster(Enrolment& enrolment, json::object params) {
  KADENZA_CO_TRY(std::string passphrase, text_param(params, "passphrase"));
  auto sealed = co_await enrolment.export_cluster(std::move(passphrase));
  if (!sealed) co_return std::unexpected(std::move(sealed).error());
  const std::span bytes(reinterpret_cast<const std::uint8_t*>(sealed->data()), sealed->size());
  co_return json::value{{"sealed", core::base32_encode(bytes)}};
}

}  // namespace

void add_cluster_commands(control::ControlServer& control, Enrolment& enrolment, const Admission& admission,
                          const Membership& membership, core::NodeId self, const ClusterReports& reports) {
  const Inviter inviter{enrolment, admission, membership, self, reports};
  control.add("invite", [inviter](json::object params) { return invite(inviter, std::move(params)); });
  control.add("members", [&membership, self, reports](json::object) -> Task<Result<json::value>> {
    co_return list(membership, self, reports.status());
  });
  control.add("issuer.add", [&, reports](json::object params) -> Task<Result<json::value>> {
    KADENZA_CO_TRY(const Member member, member_param(params, membership));
    auto made = co_await enrolment.make_issuer(member.id);
    if (!made) co_return std::unexpected(std::move(made).error());
    json::array behind = co_await reports.unreached();
    json::object answer = in_json(member);
    if (!behind.empty()) answer["unreached"] = std::move(behind);
    co_return answer;
  });
  control.add("remove", [&, self, reports](json::object params) {
    return remove(enrolment, membership, self, reports, std::move(params));
  });
  control.add("export", [&](json::object params) { return export_cluster(enrolment, std::move(params)); });
}

void add_rpc_command(control::ControlServer& control, const Membership& membership, FindContact find_contact,
                     CallJson call, const core::Clock& clock) {
  control.add("rpc",
              [&membership, &clock, find_contact = std::move(find_contact),
               call = std::move(call)](json::object params) -> Task<Result<json::value>> {
                KADENZA_CO_TRY(const Member member, member_param(params, membership));
                KADENZA_CO_TRY(std::string method, text_param(params, "method"));
                const auto* given = params.if_contains("request");
                std::string request = given != nullptr ? json::serialize(*given) : "{}";
                const core::Deadline deadline = clock.now() + kCommandPatience;
                auto contact = co_await find_contact(member.id, deadline);
                if (!contact) co_return std::unexpected(std::move(contact).error());
                auto reply = co_await call(*contact, std::move(method), std::move(request), deadline);
                if (!reply) co_return std::unexpected(std::move(reply).error());
                co_return json::parse(*reply);
              });
}

}  // namespace kadenza::distributed::enrolment
