// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/notices/device_list.hpp"

#include <ranges>

#include "core/message.hpp"

namespace kadenza::services::notices {
namespace {

constexpr std::size_t kClusterDevicesMax = 10 * core::kDevicesMax;

template <class Map>
auto with_account(const Map& leases, const std::string& account) {
  return std::ranges::subrange(leases.lower_bound({account, {}}), leases.lower_bound({account + '\0', {}}));
}

/// Empty if the device is in no open session.
std::string open_session_of(const ListedDevice& listed) {
  return listed.in_open_session && !listed.closed ? listed.device.following : std::string();
}

}  // namespace

core::Result<std::uint64_t> DeviceList::begin_poll(ListedDevice listed, core::Instant expires) {
  const auto known = leases_.find(listed.key());
  bool changed = known == leases_.end() || known->second.poll == 0;
  if (changed) {
    std::size_t own = 0;
    for (const auto& [key, lease] : with_account(leases_, listed.account)) own += lease.poll != 0 ? 1 : 0;
    if (own >= core::kDevicesPerUserMax || local_count_ >= core::kDevicesMax) {
      return core::fail(
          core::Errc::kTooManyRequests,
          core::message(
              "too_many_devices",
              "A node serves at most {} open players, and {} of one user. Close one, or use another node.",
              core::kDevicesMax, core::kDevicesPerUserMax));
    }
  }
  if (known != leases_.end()) {
    auto before = known->second.listed;
    listed.in_open_session = before.in_open_session && before.device.following == listed.device.following;
    before.device.sequence = listed.device.sequence;
    changed = changed || before != listed;
  }
  store({listed, expires, ++polls_, known == leases_.end() ? std::nullopt : known->second.clock_offset});
  if (changed) announce_(listed);
  return polls_;
}

bool DeviceList::is_latest(const ListedDevice::Key& key, std::uint64_t poll) const {
  const auto found = leases_.find(key);
  return found != leases_.end() && found->second.poll == poll;
}

void DeviceList::set_in_open_session(const ListedDevice::Key& key, bool value) {
  if (leases_.at(key).listed.in_open_session == value) return;
  Lease lease = leases_.at(key);
  lease.listed.in_open_session = value;
  store(lease);
  announce_(lease.listed);
}

void DeviceList::end_poll(const ListedDevice::Key& key, core::Instant expires,
                          std::chrono::milliseconds clock_offset) {
  auto& lease = leases_.at(key);
  lease.expires = expires;
  lease.clock_offset = clock_offset;
}

void DeviceList::close(const ListedDevice::Key& key) {
  if (!leases_.contains(key)) return;
  Lease lease = leases_.at(key);
  lease.listed.closed = true;
  // Only the node that it polls knows its latest sequence.
  if (lease.poll == 0) lease.listed.device.sequence = UINT64_MAX;
  store(lease);
  announce_(lease.listed);
}

void DeviceList::receive(ListedDevice notice, core::Instant expires) {
  if (const auto known = leases_.find(notice.key()); known != leases_.end()) {
    const auto sequence = known->second.listed.device.sequence;
    if (notice.device.sequence < sequence || (notice.device.sequence == sequence && known->second.poll != 0))
      return;
  } else if (leases_.size() >= kClusterDevicesMax) {
    return;
  }
  store({std::move(notice), expires});
}

void DeviceList::expire(core::Instant now) {
  std::vector<Lease> expired;
  for (const auto& [key, lease] : leases_) {
    if (lease.expires <= now) expired.push_back(lease);
  }
  for (auto& lease : expired) {
    lease.listed.closed = true;
    store(lease);
    if (lease.poll != 0) announce_(lease.listed);
  }
}

const core::Device* DeviceList::find(const ListedDevice::Key& key) const {
  const auto found = leases_.find(key);
  return found == leases_.end() ? nullptr : &found->second.listed.device;
}

std::vector<core::Device> DeviceList::of(const std::string& account) const {
  std::vector<core::Device> devices;
  for (const auto& [key, lease] : with_account(leases_, account)) devices.push_back(lease.listed.device);
  return devices;
}

std::vector<ListedDevice> DeviceList::local() const {
  std::vector<ListedDevice> devices;
  for (const auto& [key, lease] : leases_) {
    if (lease.poll != 0) devices.push_back(lease.listed);
  }
  return devices;
}

void DeviceList::store(const Lease& lease) {
  const auto& account = lease.listed.account;
  ListedDevice before;
  if (auto old = leases_.extract(lease.listed.key())) {
    before = std::move(old.mapped().listed);
    if (old.mapped().poll != 0) {
      --local_count_;
      if (old.mapped().poll != lease.poll) topics_.wake(poll_topic(old.mapped().poll));
    }
  }
  if (!lease.listed.closed) {
    leases_.emplace(lease.listed.key(), lease);
    if (lease.poll != 0) ++local_count_;
  }
  before.device.sequence = lease.listed.device.sequence;
  if (before != lease.listed) topics_.wake(devices_topic(account));

  const auto left = open_session_of(before), joined = open_session_of(lease.listed);
  if (left == joined) return;
  if (!joined.empty()) ++followers_[joined][account];
  if (!left.empty()) {
    auto& accounts = followers_.at(left);
    if (--accounts.at(account) == 0) accounts.erase(account);
    if (accounts.empty()) followers_.erase(left);
  }
  topics_.wake(kOpenSessionsTopic);
}

}  // namespace kadenza::services::notices
