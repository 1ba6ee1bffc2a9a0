// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <vector>

#include "core/error.hpp"
#include "core/message.hpp"

namespace kadenza::interface {

/// Keeps the error of a failed start in the data folder, or forgets it after a successful one. Best effort.
void record_start(const std::filesystem::path& data, const core::Result<void>& started);

/// What keeps the stopped node of this data folder from starting, each with its remedy. Empty if nothing is
/// known, or if no node has run there. Changes nothing; waits at most 5 s for the audio disk.
std::vector<core::Message> start_problems(const std::filesystem::path& data);

}  // namespace kadenza::interface
