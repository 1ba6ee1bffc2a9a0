// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "core/task.hpp"
#include "net/leash.hpp"

namespace kadenza::net {

/// Connects `socket` to the first target that accepts (RFC 8305). Attempts alternate between the address
/// families, and begin 250 ms apart or when one fails. Returns the last error, or Beast's timeout.
/// Cancellation through `leash`, which may be null, is noticed within 250 ms. On the socket's strand or
/// thread.
core::Task<boost::system::error_code> connect_to_first(boost::asio::ip::tcp::socket& socket,
                                                       std::vector<boost::asio::ip::tcp::endpoint> targets,
                                                       std::chrono::milliseconds limit, const Leash* leash);

}  // namespace kadenza::net
