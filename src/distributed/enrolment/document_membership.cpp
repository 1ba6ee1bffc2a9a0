// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/document_membership.hpp"

#include <utility>

#include "core/blocking.hpp"
#include "distributed/cluster/account_entries.hpp"

namespace kadenza::distributed::enrolment {

using core::Result;
using core::Task;

namespace {

/// Whoever lists as his authority what is none is no issuer.
std::optional<identity::Certificate> authority_from(const std::string& der) {
  auto authority = identity::Certificate::from_der(der);
  if (!authority || !authority->is_authority()) return std::nullopt;
  return std::move(*authority);
}

}  // namespace

std::vector<Member> DocumentMembership::members() const {
  const auto view = document_.view();
  const std::lock_guard lock(mutex_);
  auto earlier = std::exchange(parsed_, {});
  std::vector<Member> members;
  members.reserve(view->members.size());
  for (const cluster::Member& listed : view->members) {
    Member member{listed.id, listed.record.name, listed.record.since, std::nullopt, listed.web_authority};
    member.stores = listed.stores();
    parsed_.insert(earlier.extract(listed.authority));
    const auto [known, is_new] = parsed_.try_emplace(listed.authority);
    if (is_new) known->second = authority_from(listed.authority);
    member.authority = known->second;
    members.push_back(std::move(member));
  }
  return members;
}

Task<Result<void>> DocumentMembership::write(cluster::ClusterDocument::Write write) {
  auto written =
      co_await core::run_on(blocking_, [this, write = std::move(write)] { return document_.write(write); });
  if (written) co_await spread_();
  co_return written;
}

Task<Result<void>> DocumentMembership::add(Member member) {
  cluster::MemberRecord record;
  record.name = std::move(member.name);
  record.since = member.since;
  co_return co_await write(cluster::put_member(member.id, std::move(record)));
}

Task<Result<void>> DocumentMembership::set_authority(core::NodeId id, identity::Certificate authority) {
  co_return co_await write(cluster::put_authority(id, authority.der()));
}

Task<Result<void>> DocumentMembership::remove(core::NodeId id) {
  co_return co_await write(cluster::remove_member(id));
}

Task<Result<void>> DocumentMembership::sign_out_all() {
  return write(cluster::end_all_credentials);
}

}  // namespace kadenza::distributed::enrolment
