// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

namespace kadenza::net {

/// How many bytes of a TCP connection the other machine has taken so far (RFC 4898); 0 when that is not
/// known.
std::uint64_t acknowledged_bytes(int socket) noexcept;

}  // namespace kadenza::net
