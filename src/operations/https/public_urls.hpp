// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "core/error.hpp"

namespace kadenza::interface {
struct ServeOptions;
}
namespace kadenza::views {
struct BoundAddress;
}

namespace kadenza::operations {

/// Where listeners and other nodes are told to reach a node that listens at `bound`: where its owner says
/// (--public-url), else at those addresses. "All addresses" is nowhere to go to: for it stands the first name
/// that the owner gave the certificate, else the host that other nodes are told, else the machine's first
/// address, or loopback in place of a container's.
std::vector<std::string> public_urls(const interface::ServeOptions& options,
                                     const std::vector<views::BoundAddress>& bound);

/// kConflict, naming the setting, if the node knows only its container's address, so that a link to it would
/// not open.
core::Result<void> check_public_address(const interface::ServeOptions& options);

}  // namespace kadenza::operations
