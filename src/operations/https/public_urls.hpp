// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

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
/// address.
std::vector<std::string> public_urls(const interface::ServeOptions& options,
                                     const std::vector<views::BoundAddress>& bound);

}  // namespace kadenza::operations
