// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>

#include "core/error.hpp"

namespace kadenza::interface {

/// A running node evicts from its attic when the disk fills, also the files that a command is about to copy
/// from there. Fails with kNoSpace if writing `bytes` to the existing directory `target` could cause that in
/// the audio folder `audio`. Blocking.
core::Result<void> check_attic_is_spared(const std::filesystem::path& audio,
                                         const std::filesystem::path& target, std::uint64_t bytes);

}  // namespace kadenza::interface
