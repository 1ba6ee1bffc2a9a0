// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "core/clock.hpp"
#include "core/error.hpp"

/// Makes a removed node the only member of its copy of the cluster, with its songs and users.
///
/// The node forgets its own removal and removes everybody else. It keeps its id and the cluster's, so the
/// others go on refusing it, and a later token reunites them like two nodes that removed each other. A
/// running node cannot take a removal back, so the request is a marker file for the next start. Blocking;
/// errors are those of the files.
namespace kadenza::operations {

core::Result<void> request_detach(const std::filesystem::path& data);

/// Detaches the node if the marker exists. Call it before the identity and the cluster document are read. Can
/// be repeated after an error.
core::Result<void> detach_if_requested(const std::filesystem::path& data, core::WallTime now);

}  // namespace kadenza::operations
