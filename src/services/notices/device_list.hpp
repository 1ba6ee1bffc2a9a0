// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/listening_sessions.hpp"
#include "services/notices/topics.hpp"

namespace kadenza::services::notices {

struct ListedDevice {
  using Key = std::pair<std::string, std::string>;

  std::string account;  ///< account_key()
  core::Device device;
  bool in_open_session = false;  ///< it follows one as a participant
  bool closed = false;           ///< only in a notice: it is no longer listed

  Key key() const { return {account, device.id}; }
  friend bool operator==(const ListedDevice&, const ListedDevice&) = default;
};

inline constexpr auto kOpenSessionsTopic = "open-sessions";
/// Woken when one of the account's devices changes.
inline std::string devices_topic(const std::string& account) {
  return "devices/" + account;
}
/// Woken when a later poll of the same device begins.
inline std::string poll_topic(std::uint64_t poll) {
  return "poll/" + std::to_string(poll);
}

/// The open players of all users, in memory and each with a lease. A local device polls this node. The others
/// come from notices, where the higher sequence wins. On the strand of `topics`, which must outlive it.
class DeviceList {
 public:
  /// For each open session's host, the accounts that follow it and with how many devices.
  using Followers = std::map<std::string, std::map<std::string, std::size_t>>;

  /// `announce` gets each change that other nodes should hear of.
  DeviceList(Topics& topics, std::function<void(const ListedDevice&)> announce)
      : topics_(topics), announce_(std::move(announce)) {}

  /// Lists a local device, and returns a number for its poll. kTooManyRequests beyond the limits.
  core::Result<std::uint64_t> begin_poll(ListedDevice listed, core::Instant expires);
  /// False once the device has polled again, here or elsewhere, or was closed.
  bool is_latest(const ListedDevice::Key& key, std::uint64_t poll) const;
  /// These three require is_latest().
  void set_in_open_session(const ListedDevice::Key& key, bool value);
  /// `clock_offset` is that of the reply's session time from monotonic time.
  void end_poll(const ListedDevice::Key& key, core::Instant expires, std::chrono::milliseconds clock_offset);
  /// As in this node's last reply to the device.
  std::optional<std::chrono::milliseconds> clock_offset(const ListedDevice::Key& key) const {
    return leases_.at(key).clock_offset;
  }

  void close(const ListedDevice::Key& key);
  void receive(ListedDevice notice, core::Instant expires);
  void expire(core::Instant now);

  /// Null if it is not listed. Valid until the next change.
  const core::Device* find(const ListedDevice::Key& key) const;
  /// In the order of their ids.
  std::vector<core::Device> of(const std::string& account) const;
  std::vector<ListedDevice> local() const;
  bool empty() const noexcept { return leases_.empty(); }
  const Followers& followers() const noexcept { return followers_; }

 private:
  struct Lease {
    ListedDevice listed;
    core::Instant expires;
    std::uint64_t poll = 0;  ///< 0: it is not local
    std::optional<std::chrono::milliseconds> clock_offset = {};
  };

  /// Makes every change to `leases_`, and keeps the counts.
  void store(const Lease& lease);

  Topics& topics_;
  const std::function<void(const ListedDevice&)> announce_;
  std::map<ListedDevice::Key, Lease> leases_;
  Followers followers_;
  std::size_t local_count_ = 0;
  std::uint64_t polls_ = 0;
};

}  // namespace kadenza::services::notices
