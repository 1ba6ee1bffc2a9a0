// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

/// What a node knows about the container that it runs in. Any thread; nothing here fails.
namespace kadenza::operations {

/// Whether this is Kadenza's image, which sets KADENZA_CONTAINER. A system container such as LXC is not: its
/// addresses are usually those of a real network.
bool is_in_container();

/// Whether it is in a container whose addresses are all on the engine's private network, which other machines
/// cannot reach. False with the host's network or macvlan.
bool has_only_container_addresses();

}  // namespace kadenza::operations
