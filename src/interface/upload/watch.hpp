// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "interface/console.hpp"
#include "middleware/token_store.hpp"

/// Implements `upload --watch`: rescans the paths in a loop and uploads each file once it has stopped
/// changing. While the node is unavailable, uploads are retried with backoff.
namespace kadenza::interface {

class CommandLine;

/// Runs on this thread until SIGINT or SIGTERM. It polls, because inotify does not report what other machines
/// write to a network mount.
ExitCode run_upload_watch(const CommandLine& line, Console& console, const middleware::TokenStore& tokens);

}  // namespace kadenza::interface
