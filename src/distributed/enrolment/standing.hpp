// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "distributed/enrolment/first_start.hpp"
#include "distributed/identity/authority.hpp"
#include "distributed/identity/cluster_keys.hpp"
#include "distributed/identity/node_identity.hpp"
#include "distributed/identity/node_key.hpp"

namespace kadenza::distributed::enrolment {

/// What a node is when it starts: all of its files of identity, read.
struct Standing {
  enum class How : std::uint8_t { kMember, kBegan, kJoined };

  std::shared_ptr<const identity::NodeKey> key;
  identity::NodeIdentity identity;
  identity::ClusterKeys keys;
  std::optional<identity::Authority> authority;
  How how = How::kMember;  ///< whether it was a member before this start
};

struct StartOptions {
  std::filesystem::path folder;
  std::optional<std::string> join;            ///< a token
  std::string name;                           ///< for a new member; empty: the machine's
  bool may_begin = true;                      ///< a cluster of its own; false when others to ask were named
  std::optional<core::Digest> saved_cluster;  ///< named by the folder's cluster document
  /// Whether the folder's cluster document says that the node with this id was removed.
  std::function<bool(const core::NodeId&)> is_removed = [](const core::NodeId&) { return false; };
  /// Whether the node with this id may leave its cluster for the token's; the error explains why not.
  std::function<core::Result<void>(const core::NodeId&)> may_leave = [](const core::NodeId&) {
    return core::Result<void>();
  };
  /// Whether the folder's cluster document no longer lists the issuer with this authority.
  std::function<bool(const core::Digest&)> is_removed_issuer = [](const core::Digest&) { return false; };
  /// Called before a node that is free to change its cluster uses the token. An error ends the start.
  std::function<core::Result<void>()> before_join = [] { return core::Result<void>(); };
};

/// Reads the node's identity. A node that has none joins with the token, or begins a cluster of its own. A
/// member uses a token only if it does not know the token's issuer or its certificate has expired. A removed
/// node, or one that has removed the issuer, uses it to join under a new id. Errors say what to do; nothing
/// is half done, or the next start goes on.
core::Task<core::Result<Standing>> take_standing(StartOptions options, JoinCall call,
                                                 SaveDocument save_document, const core::Clock& clock);

/// The machine's name, up to its first dot.
std::string machine_name();

}  // namespace kadenza::distributed::enrolment
