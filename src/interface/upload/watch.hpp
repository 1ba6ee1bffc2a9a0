// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "interface/console.hpp"
#include "middleware/token_store.hpp"

namespace kadenza::interface {

class CommandLine;

/// `upload --watch`. Runs on this thread until SIGINT or SIGTERM. It polls, because inotify does not report
/// what other machines write to a network mount.
ExitCode run_upload_watch(const CommandLine& line, Console& console, const middleware::TokenStore& tokens);

}  // namespace kadenza::interface
