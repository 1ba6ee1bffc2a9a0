// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>

#include "core/song.hpp"
#include "interface/console.hpp"

namespace kadenza::interface {

class CommandLine;

/// Visits the records in an audio folder's sidecars, whose format the command line does not know.
using StoredSongs = std::function<core::Result<void>(const std::filesystem::path&,
                                                     const std::function<void(const core::Song&)>&)>;

void add_rescue_command(CommandLine& line);
/// `kadenza rescue`: writes the music on nodes' disks, without a node. Blocking; it never writes to those
/// disks.
ExitCode run_rescue(const CommandLine& line, Console& console, const StoredSongs& stored_songs);

}  // namespace kadenza::interface
