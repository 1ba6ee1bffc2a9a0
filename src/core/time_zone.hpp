// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/message.hpp"

namespace kadenza::core {

/// A warning if TZ names neither a zone file nor a POSIX rule, since the C library then uses UTC silently.
/// Blocking.
std::optional<Message> time_zone_warning();

}  // namespace kadenza::core
