// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/tcp_state.hpp"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace kadenza::distributed::rpc {

TcpState tcp_state(int socket) noexcept {
  tcp_info info{};
  socklen_t size = sizeof info;
  int queued = 0;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  if (::ioctl(socket, SIOCOUTQ, &queued) != 0) return {};
  return {.acknowledged = info.tcpi_bytes_acked,
          .queued = static_cast<std::uint64_t>(queued),
          .round_trip = std::chrono::microseconds(info.tcpi_rtt + 4 * std::int64_t{info.tcpi_rttvar})};
}

}  // namespace kadenza::distributed::rpc
