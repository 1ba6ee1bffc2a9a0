// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "core/message.hpp"

/// Explains why a node is not running. There is no control socket to ask, so these functions inspect the data
/// folder, where a failed start leaves its error. Blocking.
namespace kadenza::interface {

inline constexpr const char* kServiceHome = "/var/lib/kadenza";

/// Whether this is the data folder of the Debian package's service, on a machine with systemd.
bool is_service_folder(const std::filesystem::path& data);

/// What to do when no node answers in `data` and the packaged service is probably meant; otherwise empty.
std::string service_advice(const std::filesystem::path& data);

/// Keeps the error of a failed start in the data folder, or forgets it after a successful one. Best effort.
void record_start(const std::filesystem::path& data, const core::Result<void>& started);

/// What keeps the stopped node of this data folder from starting, each with its remedy. Empty if nothing is
/// known, or if no node has run there. Changes nothing; waits at most 5 s for the audio disk.
std::vector<core::Message> start_problems(const std::filesystem::path& data);

}  // namespace kadenza::interface
