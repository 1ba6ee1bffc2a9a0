// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "core/error.hpp"
#include "core/task.hpp"
#include "operations/problems/notification.hpp"

namespace kadenza::operations {

/// kUnavailable says how to install it.
core::Result<std::filesystem::path> find_apprise();

/// The longest message, with its title, to send to the service of `url`. Pure.
std::size_t notification_bytes_max(const std::string& url);

/// Runs the program `apprise` for one URL, for at most two minutes. The URL is a secret: it is passed in a
/// file that exists only in memory, which also works when the disk is full, and no error contains it. Call it
/// on a strand.
core::Task<core::Result<void>> send_with_apprise(std::string url, Notification notification);

}  // namespace kadenza::operations
