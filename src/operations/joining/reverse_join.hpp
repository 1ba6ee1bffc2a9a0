// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>

#include "core/ids.hpp"
#include "distributed/rpc/route.hpp"
#include "interface/serve_options.hpp"

/// The joiner's side of a reverse join. It uses the RPC port, so it runs before the node serves, on a strand.
/// It blocks its thread while it asks the router for a port mapping.
namespace kadenza::operations {

class ClusterAccess;

/// Waits up to 45 s for the issuer with this authority, which dials `address`. kUnavailable; kConflict if the
/// port is in use.
core::Task<core::Result<distributed::rpc::Socket>> wait_for_issuer(interface::NetworkOptions options,
                                                                   core::Digest authority,
                                                                   std::string address);

/// If finish_join() has to call an issuer that dialled this node, waits for another connection from it.
core::Task<void> reconnect_issuer(interface::NetworkOptions options, std::filesystem::path data,
                                  ClusterAccess& cluster);

}  // namespace kadenza::operations
