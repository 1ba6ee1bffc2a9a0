// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>

#include "core/clock.hpp"
#include "core/health.hpp"
#include "core/timers.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/member.hpp"

namespace kadenza::distributed {

/// What the commands below stand on; the references outlive the server.
struct DrainParts {
  Member& member;
  const core::Clock& clock;
  core::Timers& timers;
  std::function<bool()> others_can_invite;  ///< another member is an issuer
  std::function<bool()> can_read_audio;
  std::function<core::Task<core::Result<std::uint64_t>>()> superseded;  ///< as in SongStore
  std::function<core::Task<core::Result<core::LibraryHealth>>()> check_health;
  std::function<std::uint64_t()> attic_bytes;
};

/// The control socket's requests `drain`, `drain.progress` and `drain.cancel`
/// (docs/reference/control-socket.md): the node begins to empty itself, says how far it is, or stays after
/// all. Asking how far it is never begins it: whoever follows a drain that another takes back must not start
/// it anew.
void add_drain_commands(control::ControlServer& control, DrainParts parts);

}  // namespace kadenza::distributed
