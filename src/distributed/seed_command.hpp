// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "distributed/control/control_server.hpp"
#include "distributed/member.hpp"

namespace kadenza::distributed {

/// The references outlive the server.
struct SeedParts {
  Member& member;
  services::library::SongStore& songs;
  services::library::RowStore& rows;
  const core::Clock& clock;
  boost::asio::any_io_executor blocking;
};

/// The control socket's requests `seed.wanted` and `seed.file` (docs/reference/control-socket.md), by which a
/// node takes its replicas from files on its host. The catalogue has all that a record needs, so the source
/// may be paused or offline.
void add_seed_commands(control::ControlServer& control, SeedParts parts);

}  // namespace kadenza::distributed
