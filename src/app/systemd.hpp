// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

/// Integration with systemd. Both functions are safe to call when the node runs without it.
namespace kadenza::app {

/// Sends a state such as "READY=1" to the service manager, as sd_notify(3) does. Does nothing without one.
void notify_systemd(std::string_view state);

/// Whether standard error leads to journald.
bool logs_to_journal();

}  // namespace kadenza::app
