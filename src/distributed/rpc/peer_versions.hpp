// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "core/ids.hpp"

namespace kadenza::distributed::rpc {

/// The previous release. A node shares a cluster with no older one.
inline constexpr std::string_view kOldestPeerVersion = "0.9.0";
/// The one method that nodes of any release may call on each other. Its reply has the version.
inline constexpr std::string_view kDescribePath = "/kadenza.v1.Node/Describe";

/// Whether MAJOR.MINOR is at least that of kOldestPeerVersion. False for text that is no version.
bool is_supported_version(std::string_view version);

enum class Admission : std::uint8_t {
  kUnknown,  ///< its version has to be asked for
  kAccepted,
  kRefused,
};

/// The version that each peer has last shown, in a handshake or in a reply to Describe. Thread-safe.
class PeerVersions {
 public:
  void note(const core::NodeId& id, std::string_view version);
  Admission admission(const core::NodeId& id) const;
  /// The peers that are too old, with their versions.
  std::map<core::NodeId, std::string> refused() const;

 private:
  mutable std::mutex mutex_;  ///< guards versions_
  std::map<core::NodeId, std::string> versions_;
};

}  // namespace kadenza::distributed::rpc
