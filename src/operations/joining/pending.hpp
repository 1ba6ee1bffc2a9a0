// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "distributed/enrolment/first_start.hpp"
#include "operations/joining/saved_cluster.hpp"

/// The marker files that make joining a cluster crash-safe.
///
/// The folder's data must fit the new cluster document before the node replicates anything. So a join first
/// writes a marker file, and every start finishes the work that the marker names (finish.hpp). A crash or a
/// full disk in between only delays it. Blocking; for the main thread.
namespace kadenza::operations {

/// An empty file, which means that the cluster document was replaced by another one of the same cluster.
inline constexpr std::string_view kRejoinMarker = "rejoin-pending";
/// An empty file, which means that the node had also removed the others, so each side has changed the library
/// as if it were its own.
inline constexpr std::string_view kReunionMarker = "reunion-pending";

/// The saved plan for moving a library into another cluster. It includes the accounts, whose own files the
/// join moves away.
struct PendingJoin {
  static constexpr std::string_view kFile = "join-pending";

  distributed::cluster::ClusterState accounts;  ///< from portable_accounts(); `cluster` is the new one
  services::crdt::Stamp stamp;                  ///< from which the accounts' new keys derive
  std::string admin;                            ///< the key of the account as which the host's commands act
  bool was_standalone = false;
  bool needs_member = true;  ///< false after `cluster recover`, when all others may be dead

  /// Plans the join from the folder's own accounts: those of `before`, or else of its time as a standalone
  /// node.
  static core::Result<PendingJoin> plan(const std::filesystem::path& data, const SavedDocument& before,
                                        const distributed::cluster::ClusterState& cluster,
                                        core::WallTime now);
  /// Returns none if the file is missing. For the empty file that earlier releases wrote, it plans a join of
  /// `cluster`.
  static core::Result<std::optional<PendingJoin>> load(const std::filesystem::path& data,
                                                       const distributed::cluster::ClusterState& cluster,
                                                       core::WallTime now);
  core::Result<void> save(const std::filesystem::path& data) const;
};

/// Whether the folder has accounts of its own that do not belong to `cluster`.
bool began_apart(const std::filesystem::path& data, const SavedDocument& before, const core::Digest& cluster);

/// When `cluster` has accepted a node with a library: saves its PendingJoin if began_apart() holds. kConflict
/// if the cluster cannot take the library, and then nothing has changed.
core::Result<void> begin_join(const std::filesystem::path& data, const SavedDocument& before,
                              const distributed::cluster::ClusterState& cluster, core::WallTime now);

/// kConflict if an interrupted join has left the folder without a cluster. A new one would lack its users.
core::Result<void> check_not_joining(const std::filesystem::path& data);

/// Saves the cluster document that an issuer has sent, merged with `before` if that is of the same cluster.
/// What a removed node wrote is dropped.
distributed::enrolment::SaveDocument save_document_in(std::filesystem::path data, SavedDocument before);

}  // namespace kadenza::operations
