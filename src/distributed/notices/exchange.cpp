// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/notices/exchange.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/await_on.hpp"
#include "core/backoff.hpp"
#include "notices.pb.h"
#include "services/listeners/fields.hpp"

KADENZA_METHOD(kadenza::v1::NotifyRequest, kadenza::v1::NotifyReply, "/kadenza.v1.Notices/Notify");

namespace kadenza::distributed::notices {
namespace {

using core::Result;
using core::Task;
using services::notices::ListedDevice;
using std::chrono::milliseconds;
using std::chrono::seconds;
namespace fields = services::listeners;

constexpr seconds kHeartbeatInterval{20};
constexpr seconds kLease = SessionClock::kLifetime;
/// Outlasts a poll, and the documents that stay cached after it.
constexpr seconds kActiveAfterUse{70};
constexpr seconds kCallTimeout{5};
constexpr seconds kFirstRepliesTimeout{2};
constexpr core::Backoff kRetry{milliseconds(250), seconds(2)};
/// Of each kind, for one member. Further notices are dropped.
constexpr std::size_t kPendingMax = core::kDevicesMax;

void encode(const ListedDevice& listed, v1::DeviceNotice& notice) {
  const auto& device = listed.device;
  notice.set_account(listed.account);
  notice.set_id(device.id);
  notice.set_name(device.name);
  notice.set_sequence(device.sequence);
  notice.set_following(device.following);
  if (device.song) notice.set_song(fields::raw(*device.song));
  notice.set_playing(device.playing);
  notice.set_blocked(device.blocked);
  notice.set_volume(device.volume);
  notice.set_in_open_session(listed.in_open_session);
  notice.set_closed(listed.closed);
}

void receive_devices(const google::protobuf::RepeatedPtrField<v1::DeviceNotice>& notices,
                     services::notices::DeviceList& list, core::Instant now) {
  constexpr std::size_t kNoticeBytesMax = 1024;
  for (const auto& notice : notices) {
    if (notice.ByteSizeLong() > kNoticeBytesMax) continue;
    core::Device device{notice.id(),
                        notice.name(),
                        notice.sequence(),
                        notice.following(),
                        fields::id_from<core::SongId>(notice.song()),
                        notice.playing(),
                        notice.blocked(),
                        notice.volume()};
    list.receive({notice.account(), std::move(device), notice.in_open_session(), notice.closed()},
                 now + kLease);
  }
}

SessionClock::Reading reading_of(const v1::NotifyReply& reply) {
  constexpr std::int64_t kLimit = std::int64_t{1} << 52U;  // keeps sums from overflowing
  const auto bounded = [](std::int64_t value) { return milliseconds(std::clamp(value, -kLimit, +kLimit)); };
  SessionClock::Reading reading{bounded(reply.monotonic_clock()),
                                core::WallTime(bounded(reply.wall_clock())),
                                core::WallTime(bounded(reply.session_clock())),
                                {},
                                reply.active()};
  if (reply.session_clock_age() >= 0) reading.age = bounded(reply.session_clock_age());
  return reading;
}

}  // namespace

Exchange::Exchange(Parts parts, peers::Handlers& handlers)
    : parts_(std::move(parts)),
      session_clock_(parts_.self, parts_.clock),
      answered_(parts_.hub.strand(), parts_.timers),
      background_(parts_.hub.strand(), core::Background::OnException::kLog) {
  parts_.hub.connect(*this);
  handlers.add<v1::NotifyRequest>(
      [this](peers::Caller caller, v1::NotifyRequest request) -> Task<Result<v1::NotifyReply>> {
        co_return co_await core::await_on(
            parts_.hub.strand(), [&]() -> Task<v1::NotifyReply> { co_return answer(caller.id, request); });
      });
}

Task<void> Exchange::activate() {
  check_clock();
  const bool was_active = is_active();
  active_until_ = parts_.clock.now() + kActiveAfterUse;
  if (!was_active) send_heartbeats(true);
  if (heartbeats_.expired()) heartbeats_ = background_.spawn([this] { return keep_subscribed(); });
  while (!awaited_.empty() && parts_.clock.now() < awaited_until_)
    co_await answered_.wait(answered_.count(), awaited_until_);
}

void Exchange::announce(const std::string& document) {
  for (auto& [id, peer] : peers_) {
    if (!wants_notices(id) || peer.pending.documents.size() >= kPendingMax) continue;
    peer.pending.documents.insert(document);
    flush(id);
  }
}

void Exchange::announce(const ListedDevice& device) {
  for (auto& [id, peer] : peers_) {
    if (!wants_notices(id) || peer.pending.devices.size() >= kPendingMax) continue;
    peer.pending.devices.insert_or_assign(device.key(), device);
    flush(id);
  }
}

bool Exchange::wants_notices(const core::NodeId& id) const {
  return parts_.clock.now() < peers_.at(id).subscribed_until || awaited_.contains(id);
}

Task<void> Exchange::keep_subscribed() {
  while (true) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kHeartbeatInterval);
    if (!is_active()) co_return;
    check_clock();
    send_heartbeats(false);
  }
}

void Exchange::send_heartbeats(bool first) {
  auto members = parts_.members();
  std::erase(members, parts_.self);
  std::ranges::sort(members);
  members.resize(std::min(members.size(), kMembersMax));
  if (first) {
    awaited_ = {members.begin(), members.end()};
    awaited_until_ = parts_.clock.now() + kFirstRepliesTimeout;
  }
  update_clock();
  for (const auto& id : members) {
    auto& pending = peers_[id].pending;
    pending.heartbeat = true;
    pending.call_back = pending.call_back || first;
    flush(id);
  }
}

void Exchange::check_clock() {
  if (session_clock_.restart_after_step() && is_active()) send_heartbeats(true);
}

void Exchange::update_clock() {
  if (!session_clock_.update(std::min(parts_.members().size(), kMembersMax + 1), is_active()) || !is_active())
    return;
  parts_.hub.topics().wake_all();
  for (auto& [id, peer] : peers_) {
    peer.pending.call_back = true;
    flush(id);
  }
}

void Exchange::flush(const core::NodeId& id) {
  auto& peer = peers_[id];
  peer.due = true;
  if (!std::exchange(peer.sending, true)) background_.spawn([this, id] { return deliver(id); });
}

Task<void> Exchange::deliver(core::NodeId id) {
  auto& peer = peers_.at(id);
  core::Duration delay{0};
  while (std::exchange(peer.due, false)) {
    Batch batch = std::exchange(peer.pending, {});
    const auto sent = co_await call(id, batch);
    if (sent) {
      delay = {};
      continue;
    }
    if (awaited_.erase(id) > 0) answered_.raise();
    // A node that has just started may be unreachable for a moment, and so may the others for it.
    if (!wants_notices(id) && (!batch.call_back || delay == kRetry.longest)) continue;
    peer.pending.heartbeat = true;
    peer.pending.call_back = true;
    if (peer.pending.documents.size() < kPendingMax) peer.pending.documents.merge(batch.documents);
    if (peer.pending.devices.size() < kPendingMax) peer.pending.devices.merge(batch.devices);
    peer.due = true;
    delay = kRetry.next(delay);
    co_await parts_.timers.sleep_until(parts_.clock.now() + delay);
  }
  peer.sending = false;
  if (awaited_.erase(id) > 0) answered_.raise();
}

Task<Result<void>> Exchange::call(core::NodeId id, const Batch& batch) {
  v1::NotifyRequest request;
  request.set_active(is_active());
  request.set_heartbeat(batch.heartbeat && is_active());
  request.set_call_back(batch.call_back && is_active());
  for (const auto& name : batch.documents) request.add_documents(name);
  for (const auto& [key, device] : batch.devices) encode(device, *request.add_devices());

  const auto deadline = parts_.clock.now() + kCallTimeout;
  KADENZA_CO_TRY(const auto contact, co_await parts_.find_contact(id, deadline));
  const auto asked = parts_.clock.now();
  KADENZA_CO_TRY(const auto reply, co_await peers::call(parts_.peers, contact, std::move(request), deadline));
  check_clock();
  if (reply.active()) peers_.at(id).subscribed_until = parts_.clock.now() + kLease;
  receive_devices(reply.devices(), parts_.hub.devices(), parts_.clock.now());
  if (session_clock_.observe(id, reading_of(reply), asked)) flush(id);
  update_clock();
  co_return Result<void>();
}

v1::NotifyReply Exchange::answer(const core::NodeId& caller, const v1::NotifyRequest& request) {
  check_clock();
  if (request.active()) {
    auto& peer = peers_[caller];
    const bool is_new =
        std::exchange(peer.subscribed_until, parts_.clock.now() + kLease) <= parts_.clock.now();
    if (is_new || request.call_back() || (request.heartbeat() && !is_active())) {
      peer.pending.heartbeat = true;
      flush(caller);
    }
  }
  for (const auto& name : request.documents()) parts_.hub.receive(name);
  if (is_active()) receive_devices(request.devices(), parts_.hub.devices(), parts_.clock.now());

  v1::NotifyReply reply;
  if (request.heartbeat()) {
    for (const auto& device : parts_.hub.devices().local()) encode(device, *reply.add_devices());
  }
  const auto reading = session_clock_.read(is_active());
  reply.set_active(reading.active);
  reply.set_monotonic_clock(reading.monotonic.count());
  reply.set_wall_clock(fields::milliseconds_of(reading.wall));
  reply.set_session_clock(fields::milliseconds_of(reading.session));
  reply.set_session_clock_age(reading.age ? reading.age->count() : -1);
  return reply;
}

}  // namespace kadenza::distributed::notices
