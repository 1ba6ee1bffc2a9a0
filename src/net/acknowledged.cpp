// SPDX-License-Identifier: AGPL-3.0-or-later
#include "net/acknowledged.hpp"

// The C library's tcp_info ends before the field, and cannot be included beside this one.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace kadenza::net {

std::uint64_t acknowledged_bytes(int socket) noexcept {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return 0;
  return info.tcpi_bytes_acked;
}

}  // namespace kadenza::net
