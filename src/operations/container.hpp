// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/message.hpp"

/// What a node knows about the container that it runs in. Any thread; nothing here fails.
namespace kadenza::operations {

/// Whether it is in a container whose addresses are all on the engine's private network, which other machines
/// cannot reach. False with the host's network or macvlan.
bool has_only_container_addresses();

/// What to do there about a join token that works only at home; none elsewhere.
std::optional<core::Message> bridge_token_advice();

}  // namespace kadenza::operations
