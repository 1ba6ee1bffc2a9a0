// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "distributed/connectivity/address_book.hpp"
#include "distributed/enrolment/join_dialer.hpp"
#include "distributed/enrolment/membership.hpp"
#include "distributed/identity/invitations.hpp"
#include "distributed/peers/peers.hpp"
#include "services/accounts/account_book.hpp"

namespace kadenza::distributed::enrolment {

/// Decides the terms of an invitation, and records them in the cluster document when a node redeems it.
/// Thread-safe; the parts outlive it.
class Admission {
 public:
  using Terms = identity::InvitationTerms;
  struct Parts {
    cluster::ClusterDocument& document;
    std::shared_ptr<const services::accounts::AccountBook> accounts;
    const JoinDialer& dialer;
    peers::Peers& peers;
    FindContact find_contact;
    std::function<bool()> cut_off;  ///< no joiner from another network can reach this node
    const core::Clock& clock;
    boost::asio::any_io_executor blocking;
  };

  explicit Admission(Parts parts) : parts_(std::move(parts)), book_(parts_.document) {}

  /// A node that is cut off looks for the joiner where a reachable member was.
  Terms plain_terms() const;
  /// The admin with this name, or a new one. kInvalidArgument for the name; kConflict for another kind of
  /// user; kNoSpace.
  core::Result<Terms> friend_terms(const std::string& name) const;
  Terms successor_terms(const core::NodeId& old) const;

  /// kConflict while the node that the invitation replaces answers, or when another node has taken its name.
  core::Task<core::Result<void>> check_replaceable(core::NodeId old, std::string name,
                                                   core::NodeId successor) const;
  /// May be repeated. Errors are those of ClusterDocument::write().
  core::Task<core::Result<void>> admit(core::NodeId node, Terms terms);
  /// Whether this member has joined, but has not been heard from since.
  bool is_awaited(const core::NodeId& node) const;
  /// Keeps the addresses of a reachable member for plain_terms(), before its removal deletes them.
  core::Task<core::Result<void>> remember_addresses(core::NodeId member);

 private:
  std::vector<std::string> addresses_of(const core::NodeId& member) const;
  core::Task<core::Result<void>> write(cluster::ClusterDocument::Write change);

  const Parts parts_;
  connectivity::AddressBook book_;
};

}  // namespace kadenza::distributed::enrolment
