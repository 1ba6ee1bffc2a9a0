// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/enrolment/enrolment.hpp"
#include "distributed/enrolment/membership.hpp"

namespace kadenza::distributed::enrolment {

/// What the commands report beside their own result.
struct ClusterReports {
  std::function<boost::json::object()> status;                ///< further fields of `members`
  std::function<core::Task<boost::json::array>()> unreached;  ///< members that lack a change
  /// kConflict with what removing this member would lose or endanger.
  std::function<core::Task<core::Result<void>>(Member)> check_removal;
  std::function<boost::json::array()> admins;  ///< login names
  /// Ends every credential but the passwords.
  std::function<core::Task<core::Result<void>>()> sign_out_all;
  /// Replaces the general advice for a token that works only in the local network.
  std::optional<core::Message> lan_only_advice = std::nullopt;
};

/// Adds what `kadenza cluster` asks for: invite, members, issuer.add, remove, export.
/// docs/reference/control-socket.md. `enrolment`, `admission` and `membership` outlive the server.
void add_cluster_commands(control::ControlServer& control, Enrolment& enrolment, const Admission& admission,
                          const Membership& membership, core::NodeId self, const ClusterReports& reports);

/// Calls "Service.Method" of a node with a message in protobuf's JSON form, as rpc::call_json() does.
using CallJson = std::function<core::Task<core::Result<std::string>>(kademlia::Contact to, std::string method,
                                                                     std::string request, core::Deadline)>;

/// Adds what `kadenza rpc` asks for. `membership` and `clock` outlive the server.
void add_rpc_command(control::ControlServer& control, const Membership& membership, FindContact find_contact,
                     CallJson call, const core::Clock& clock);

}  // namespace kadenza::distributed::enrolment
