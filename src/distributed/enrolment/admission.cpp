// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/admission.hpp"

#include <chrono>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/blocking.hpp"
#include "core/message_ids.hpp"
#include "distributed/cluster/operators.hpp"
#include "distributed/connectivity/successor_search.hpp"
#include "distributed/peers/node_methods.hpp"
#include "distributed/peers/reach.hpp"
#include "services/accounts/names.hpp"

namespace kadenza::distributed::enrolment {
namespace {

constexpr std::string_view kVacatedAddresses = "vacated-addresses";
constexpr std::chrono::seconds kOldNodeTimeout{4};

}  // namespace

std::vector<std::string> Admission::addresses_of(const core::NodeId& member) const {
  return connectivity::successor_addresses(book_.find(member).value_or(connectivity::AddressRecord{}));
}

Admission::Terms Admission::plain_terms() const {
  Terms terms;
  if (!parts_.cut_off()) return terms;
  const auto view = parts_.document.view();
  if (const std::string* vacated = view->state.settings.find(kVacatedAddresses)) {
    std::istringstream words(*vacated);
    for (std::string address; words >> address;) terms.dial.push_back(address);
  }
  if (const auto relays = book_.relay_candidates(); !relays.empty()) {
    const auto addresses = addresses_of(relays.front());
    terms.dial.insert(terms.dial.begin(), addresses.begin(), addresses.end());
  }
  return terms;
}

core::Result<Admission::Terms> Admission::friend_terms(const std::string& name) const {
  KADENZA_TRY_VOID(services::accounts::check_name(name));
  if (const auto user = parts_.accounts->user(name)) {
    if (user->role == core::Role::kAdmin && !user->disabled) return Terms{.account = user->key()};
    return core::fail(
        core::Errc::kConflict,
        core::message("friend_not_admin",
                      "The user {} exists, but whoever runs a node must be an enabled admin. Choose another "
                      "name, or first use “kadenza account role” or “kadenza account enable”.",
                      name));
  }
  const auto users = parts_.accounts->users();
  KADENZA_TRY_VOID(services::accounts::check_name_free(name, users));
  if (users.size() >= cluster::kUsersMax) {
    return core::fail(core::Errc::kNoSpace,
                      core::message("user_limit_reached", "A cluster has at most {} users. Remove one first.",
                                    cluster::kUsersMax));
  }
  return Terms{.account = name, .creates_account = true};
}

Admission::Terms Admission::successor_terms(const core::NodeId& old) const {
  const auto view = parts_.document.view();
  const std::string* account = cluster::operator_of(view->state, old);
  return {.account = account != nullptr ? *account : std::string(services::accounts::kFirstUser),
          .replaces = old,
          .dial = addresses_of(old)};
}

core::Task<core::Result<void>> Admission::check_replaceable(core::NodeId old, std::string name,
                                                            core::NodeId successor) const {
  const auto view = parts_.document.view();
  const auto in_use = core::fail(core::Errc::kConflict,
                                 core::message("replaced_node_online",
                                               "The join token replaces {}, which is still running. Stop "
                                               "that node for good, then join again with the same token.",
                                               name));
  if (old == successor) co_return in_use;
  if (view->find(old) == nullptr) {
    for (const cluster::Member& member : view->members) {
      if (member.record.name != name || member.id == successor) continue;
      co_return core::fail(
          core::Errc::kConflict,
          core::message("node_already_replaced",
                        "Another node has already replaced {}. Ask for a new join token.", name));
    }
    co_return core::Result<void>();
  }
  const core::Deadline deadline = parts_.clock.now() + kOldNodeTimeout;
  const auto online = co_await peers::reach(parts_.peers, parts_.find_contact, old, deadline);
  if (online || online.error().detail.is(core::message_ids::kPeerOutdated)) co_return in_use;
  co_return core::Result<void>();
}

core::Task<core::Result<void>> Admission::admit(core::NodeId node, Terms terms) {
  const auto reached = parts_.dialer.reached(terms.dial);
  if (!reached && terms.account.empty()) co_return core::Result<void>();
  cluster::ClusterDocument::Write record = [&](const cluster::ClusterState& now, crdt::Stamp stamp,
                                               cluster::ClusterState& delta) {
    if (reached) delta.settings.put(connectivity::join_address_key(node), reached->text(), stamp);
    if (!terms.account.empty() && cluster::operator_of(now, node) == nullptr) {
      // The id dates from the join, so a user who has taken the name since the invitation keeps it.
      delta.settings.put(cluster::operator_key(node),
                         terms.creates_account
                             ? core::account_key(terms.account, cluster::new_account_id(stamp))
                             : terms.account,
                         stamp);
    }
    return core::Result<void>();
  };
  co_return co_await write(std::move(record));
}

bool Admission::is_awaited(const core::NodeId& node) const {
  const auto view = parts_.document.view();
  const cluster::Member* member = view->find(node);
  return member != nullptr && member->address_record.empty();
}

core::Task<core::Result<void>> Admission::remember_addresses(core::NodeId member) {
  const auto record = book_.find(member);
  const std::string addresses = fmt::format("{}", fmt::join(addresses_of(member), " "));
  if (!record || record->unreachable() || addresses.empty()) co_return core::Result<void>();
  cluster::ClusterDocument::Write keep = [&](const cluster::ClusterState&, crdt::Stamp stamp,
                                             cluster::ClusterState& delta) {
    delta.settings.put(kVacatedAddresses, addresses, stamp);
    return core::Result<void>();
  };
  co_return co_await write(std::move(keep));
}

core::Task<core::Result<void>> Admission::write(cluster::ClusterDocument::Write change) {
  co_return co_await core::run_on(parts_.blocking, [&] { return parts_.document.write(change); });
}

}  // namespace kadenza::distributed::enrolment
