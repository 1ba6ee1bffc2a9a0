// SPDX-License-Identifier: AGPL-3.0-or-later
// The long poll. Its version is a hash of the reply, so a client can continue on any node.
#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/await_on.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listening/fingerprint.hpp"
#include "services/listening/sessions.hpp"
#include "services/listening/watched_documents.hpp"

namespace kadenza::services::listening {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kListedAfterPoll{15};
constexpr std::chrono::seconds kFirstReadTimeout{3};
constexpr std::chrono::seconds kRecordTimeout{15};
constexpr std::size_t kOpenSessionsMax = 100;
/// A poll returns if the session clock has been corrected by more since the device's last reply.
constexpr milliseconds kClockStepMax{100};

std::uint64_t version_of(const core::PollReply& reply) {
  Fingerprint version;
  for (const auto& device : reply.devices) {
    version.add(device.id, device.name, device.following,
                listeners::raw(device.song.value_or(core::SongId())), device.playing, device.blocked,
                device.volume);
  }
  for (const auto& open : reply.open_sessions) version.add(open.host, open.participants);
  for (const auto& [id, hash] : reply.playlists) version.add(listeners::raw(id), hash);
  version.add(reply.now_playing.value_or(0), reply.attach);
  if (!reply.session) {
    version.add(core::to_string(reply.session.error().code));
    return version.value();
  }
  const auto& timeline = reply.session->timeline;
  version.add(reply.session->open, reply.session->add_only, reply.session->from_app,
              reply.session->queue_version, timeline.index, timeline.position.count(),
              listeners::milliseconds_of(timeline.time), timeline.paused,
              std::to_underlying(timeline.repeat));
  for (const auto& one : reply.session->participants)
    version.add(one.user, one.device, one.chosen_by, one.volume.has_value(), one.volume.value_or(0),
                one.online);
  for (const auto& one : reply.session->participants) {
    if (one.sleep.after_song || one.sleep.at != core::WallTime())
      version.add(one.user, listeners::milliseconds_of(one.sleep.at), one.sleep.after_song);
  }
  return version.value();
}

/// Long waits end in batches: waking the node's threads costs more than a reply.
core::Instant end_of_wait(core::Instant began, milliseconds wait) {
  constexpr milliseconds kBatch{500};
  const core::Instant end = began + std::min<milliseconds>(wait, core::kPollWaitMax);
  return wait < 10 * kBatch ? end : end - end.time_since_epoch() % kBatch;
}

/// A timeline that starts in the future stops reading as paused without any command.
milliseconds valid_for(const core::PollReply& reply) {
  if (!reply.session || reply.session->timeline.time <= reply.sent + kClockErrorMax)
    return core::kPollWaitMax;
  return std::min<milliseconds>(reply.session->timeline.time - reply.sent - kClockErrorMax,
                                core::kPollWaitMax);
}

}  // namespace

Task<Result<core::PollReply>> Sessions::poll(Principal who, core::PollRequest request) {
  if (request.device.id.empty()) co_return core::fail(Errc::kInvalidArgument, "A device id is required.");
  KADENZA_CO_TRY_VOID(check_device_id(request.device.id));
  KADENZA_CO_TRY_VOID(
      listeners::check_text("The device's name", request.device.name, core::kDeviceTextBytesMax));
  KADENZA_CO_TRY_VOID(
      listeners::check_text("The host's name", request.device.following, core::kNameBytesMax));
  if (request.playlists.size() > core::kWatchedPlaylistsMax)
    co_return listeners::over_limit(core::kWatchedPlaylistsMax, "playlists in a poll");
  co_return co_await core::await_on(parts_.hub.strand(),
                                    [&] { return wait_for_change(std::move(who), std::move(request)); });
}

Task<Result<core::PollReply>> Sessions::wait_for_change(Principal who, core::PollRequest request) {
  const auto began = parts_.clock.now();
  const auto until = end_of_wait(began, request.wait);
  const auto host = find_host(who, request.device.following);
  if (host && !request.device.following.empty()) request.device.following = host->login();
  auto& devices = parts_.hub.devices();
  const notices::ListedDevice listed{who.key(), request.device};
  KADENZA_CO_TRY(const auto poll, devices.begin_poll(listed, until + kListedAfterPoll));
  auto known_offset = devices.clock_offset(listed.key());
  // A device that fails over may have had a command acknowledged whose notice was lost with its node.
  const bool is_new_here = !known_offset;

  std::vector<std::string> topics{notices::poll_topic(poll), notices::devices_topic(who.key()),
                                  notices::kOpenSessionsTopic};
  if (host) topics.push_back(session_document(*host));
  if (request.now_playing) topics.emplace_back(listeners::kNowPlaying);
  for (const auto& id : request.playlists) topics.push_back(listeners::playlist_document(id));
  notices::Topics::Subscription changes(parts_.hub.topics(), topics);

  while (!stopping_) {
    // Each time, because the session clock is wrong for a moment after this machine's clock was set.
    co_await activate();
    if (stopping_) break;
    core::PollReply reply;
    const bool is_latest = devices.is_latest(listed.key(), poll);
    const bool is_current =
        !is_new_here || !host || documents_->is_read_since(session_document(*host), began);
    const bool is_read = watch_session(who, request.device, reply) && is_current;
    if (is_latest && (reply.session || reply.session.error().code != Errc::kUnavailable)) {
      const bool takes_part =
          reply.session && reply.session->open &&
          std::ranges::count(reply.session->participants, who.key(), &core::Participant::account) > 0;
      devices.set_in_open_session(listed.key(), takes_part && !request.device.following.empty());
      if (takes_part && host) keep_open(*host);
    }
    watch_lists(who, request, reply);
    reply.version = version_of(reply);
    const auto now = parts_.clock.now();
    reply.sent = parts_.hub.session_time();
    reply.received = reply.sent - std::chrono::floor<milliseconds>(now - began);
    const auto offset =
        reply.sent.time_since_epoch() - std::chrono::floor<milliseconds>(now.time_since_epoch());
    if (!known_offset) known_offset = offset;

    const auto limit = is_read ? until : began + kFirstReadTimeout;
    const bool changed =
        reply.version != request.version || std::chrono::abs(offset - *known_offset) > kClockStepMax;
    if (!is_latest || (is_read && changed) || now >= limit) {
      if (is_latest) devices.end_poll(listed.key(), now + kListedAfterPoll, offset);
      co_return reply;
    }
    const auto wake = std::min<core::Instant>(limit, now + valid_for(reply));
    reply = {};
    co_await changes.wait(wake);
  }
  co_return core::fail(Errc::kUnavailable, "The node is stopping.");
}

bool Sessions::watch_session(const Principal& who, const core::Device& device, core::PollReply& reply) {
  const auto host = find_host(who, device.following);
  if (!host) {
    reply.session = std::unexpected(host.error());
    return true;
  }
  const auto snapshot = documents_->watch(session_document(*host));
  if (!snapshot) {
    reply.session = listeners::unproven();
    return false;
  }
  reply.session = present(who, *host, snapshot);
  const auto& attach = snapshot->session.attach;
  const auto now = parts_.hub.session_time();
  const auto asked = listeners::time_of(attach.time());
  if (host->key() == who.key() && attach.device() == device.id && asked > now - kAttachTimeout &&
      asked < now + kAttachTimeout)
    reply.attach = attach.id();
  return true;
}

/// Any participant's poll does this.
void Sessions::keep_open(const Principal& host) {
  const auto name = session_document(host);
  const auto snapshot = documents_->watch(name);
  if (snapshot && snapshot->session.needs_sound_record(parts_.hub.session_time()) && sounds(host) &&
      recording_.insert(name).second)
    background_.spawn([this, name] { return write_sound_record(name); });
}

/// After a failure, the next poll tries again.
Task<void> Sessions::write_sound_record(std::string name) {
  const auto now = parts_.hub.session_time();
  listeners::Store::Change change = [now](Document& document, const NextStamp& next) {
    if (read_session(document).needs_sound_record(now)) record_sound(document, now, next);
    return Result<void>();
  };
  (void)co_await documents_->edit(name, std::move(change), core::Receipt(),
                                  parts_.clock.now() + kRecordTimeout);
  recording_.erase(name);
}

void Sessions::watch_lists(const Principal& who, const core::PollRequest& request, core::PollReply& reply) {
  reply.devices = parts_.hub.devices().of(who.key());
  for (const auto& [host, accounts] : parts_.hub.devices().followers()) {
    if (reply.open_sessions.size() == kOpenSessionsMax) break;
    reply.open_sessions.push_back({host, accounts.size()});
  }
  for (const auto& id : request.playlists) {
    if (const auto snapshot = documents_->watch(listeners::playlist_document(id)))
      reply.playlists[id] =
          snapshot->playlist && listeners::may_read(*snapshot->playlist, who) ? snapshot->version : 0;
  }
  if (!request.now_playing) return;
  if (const auto snapshot = documents_->watch(std::string(listeners::kNowPlaying)))
    reply.now_playing = snapshot->version;
}

}  // namespace kadenza::services::listening
