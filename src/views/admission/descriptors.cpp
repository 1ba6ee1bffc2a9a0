// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/admission/descriptors.hpp"

#include <algorithm>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "core/log.hpp"

namespace kadenza::views {
namespace {

/// For databases, cached audio files, uploads, media jobs and other nodes.
constexpr rlim_t kReservedDescriptors = 1024;
constexpr unsigned kRejectionsPerTurn = 1024;

int open_spare() {
  return ::open("/dev/null", O_RDONLY | O_CLOEXEC);
}

}  // namespace

HttpLimits within_descriptor_limit(HttpLimits limits) {
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return limits;
  const rlim_t total = descriptors.rlim_cur;
  const rlim_t fitting = (total - std::min(total / 2, kReservedDescriptors)) / 2;
  if (fitting >= limits.connections) return limits;
  core::log::info(
      "the limit of {} open files allows {} HTTP connections; for more, raise it (ulimit -Hn, LimitNOFILE)",
      total, fitting);
  limits.connections = fitting;
  limits.connections_per_address =
      std::min<std::size_t>(limits.connections_per_address, fitting - fitting / 8);
  return limits;
}

SpareDescriptor::SpareDescriptor() : spare_(open_spare()) {}

unsigned SpareDescriptor::reject_pending(int listener, std::string_view response) {
  const std::scoped_lock lock(mutex_);
  spare_.reset();
  unsigned rejected = 0;
  for (; rejected < kRejectionsPerTurn; ++rejected) {
    const core::UniqueFd client(::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!client) break;
    static_cast<void>(::send(client.get(), response.data(), response.size(), MSG_NOSIGNAL));
  }
  spare_.reset(open_spare());
  return rejected;
}

}  // namespace kadenza::views
