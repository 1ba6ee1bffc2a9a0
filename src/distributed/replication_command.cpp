// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication_command.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/json_getters.hpp"
#include "distributed/cluster/quorum_change.hpp"

namespace kadenza::distributed {
namespace {

core::Result<std::optional<std::uint32_t>> count_param(const boost::json::object& params,
                                                       std::string_view name) {
  const auto* value = params.if_contains(name);
  if (value == nullptr) return std::nullopt;
  boost::system::error_code error;
  const auto count = value->to_number<std::uint32_t>(error);
  if (error)
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("positive_integer_required", "{} must be a positive integer.", name));
  return count;
}

boost::json::array member_names(const std::vector<const cluster::Member*>& members) {
  boost::json::array names;
  for (const auto* member : members) names.emplace_back(member->record.name);
  return names;
}

boost::json::value replication_status(const cluster::View& view, const core::NodeId& self) {
  return {{"replicas", view.settings.replicas},
          {"write_quorum", view.settings.write_quorum},
          {"storing_nodes", view.active_members(self)},
          {"changing", view.settings.changing()},
          {"not_applied", member_names(cluster::not_applied(view))},
          {"not_repaired", member_names(cluster::not_repaired(view))}};
}

core::Task<core::Result<boost::json::value>> run_replication(ReplicationCommandParts parts,
                                                             boost::json::object params) {
  cluster::QuorumRequest request;
  KADENZA_CO_TRY(request.replicas, count_param(params, "replicas"));
  KADENZA_CO_TRY(request.write_quorum, count_param(params, "write_quorum"));
  request.confirmed = core::json_flag(params, "confirmed");
  if (request.replicas || request.write_quorum) {
    auto write = [document = &parts.document, request] {
      return document->write(cluster::change_quorums(request));
    };
    KADENZA_CO_TRY_VOID(co_await core::run_on(parts.blocking, std::move(write)));
    parts.member.apply(parts.document.view()->settings);
    co_await parts.exchange.spread();
  }
  co_return replication_status(*parts.document.view(), parts.document.self());
}

}  // namespace

void add_replication_command(control::ControlServer& control, ReplicationCommandParts parts) {
  control.add("replication", [parts = std::move(parts)](boost::json::object params) {
    return run_replication(parts, std::move(params));
  });
}

}  // namespace kadenza::distributed
