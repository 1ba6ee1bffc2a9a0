// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/peer_versions.hpp"

#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

namespace kadenza::distributed::rpc {
namespace {

constexpr std::size_t kVersionBytesMax = 32;

std::optional<std::pair<unsigned, unsigned>> major_and_minor(std::string_view version) {
  std::pair<unsigned, unsigned> numbers;
  const char* end = std::to_address(version.end());
  const auto [dot, error] = std::from_chars(std::to_address(version.begin()), end, numbers.first);
  if (error != std::errc() || dot == end || *dot != '.') return std::nullopt;
  if (std::from_chars(dot + 1, end, numbers.second).ec != std::errc()) return std::nullopt;
  return numbers;
}

}  // namespace

bool is_supported_version(std::string_view version) {
  return major_and_minor(version) >= major_and_minor(kOldestPeerVersion);
}

void PeerVersions::note(const core::NodeId& id, std::string_view version) {
  // It is shown in logs and terminals.
  version = version.substr(0, kVersionBytesMax);
  version = version.substr(0, version.find_first_not_of("0123456789."));
  const std::lock_guard lock(mutex_);
  versions_[id] = version;
}

Admission PeerVersions::admission(const core::NodeId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = versions_.find(id);
  if (found == versions_.end()) return Admission::kUnknown;
  return is_supported_version(found->second) ? Admission::kAccepted : Admission::kRefused;
}

std::map<core::NodeId, std::string> PeerVersions::refused() const {
  const std::lock_guard lock(mutex_);
  auto old = versions_;
  std::erase_if(old, [](const auto& entry) { return is_supported_version(entry.second); });
  return old;
}

}  // namespace kadenza::distributed::rpc
