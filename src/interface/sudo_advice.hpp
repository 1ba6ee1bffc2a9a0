// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

/// Under the package, a command reaches the node only with sudo. Messages name commands without it, and it is
/// added where they are displayed. Thread-safe.
namespace kadenza::interface {

/// Whether this process is the packaged service or works on it. False at first.
void set_needs_sudo(bool needed);
bool needs_sudo();

/// Puts sudo before each kadenza command in `text` that talks to the node and lacks it. Pure.
std::string with_sudo(std::string_view text);

}  // namespace kadenza::interface
