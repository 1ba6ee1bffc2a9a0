// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>

#include <boost/asio/any_io_executor.hpp>

#include "distributed/control/control_server.hpp"
#include "distributed/transfer/uplink.hpp"

namespace kadenza::distributed {

/// The references outlive the server.
struct UplinkParts {
  transfer::Uplink& uplink;
  std::filesystem::path data;
  const core::Clock& clock;
  boost::asio::any_io_executor blocking;
  std::function<void()> on_changed;  ///< called on `blocking`
};

/// Applies the policy that is saved in the data folder, and adds the control socket's request `uplink`
/// (docs/reference/control-socket.md), which shows and changes it. An unreadable file is logged and ignored,
/// so that it stops no backup. Blocking.
void add_uplink_command(control::ControlServer& control, UplinkParts parts);

}  // namespace kadenza::distributed
