// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/sessions.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/await_on.hpp"
#include "core/message.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/song_table.hpp"
#include "services/listening/commands.hpp"
#include "services/listening/queue_editor.hpp"
#include "services/listening/watched_documents.hpp"

namespace kadenza::services::listening {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using Action = core::SessionCommand::Action;

constexpr std::chrono::seconds kMaintenanceInterval{3};
constexpr std::chrono::seconds kFollowTimeout{3};

Result<void> check_command(const core::SessionCommand& command) {
  if (command.songs.size() > core::kSessionEntriesMax) return queue_full();
  if (command.unshuffled && command.unshuffled->size() > core::kSessionEntriesMax) return queue_full();
  if (command.index > 0 && command.index >= command.songs.size())
    return core::fail(Errc::kInvalidArgument, "The index must be that of one of the songs, counted from 0.");
  return check_device_id(command.device);
}

/// A client's queue may name songs that were removed since. `load` leaves them out. `set` keeps them for an
/// instant, because apps go on using their own indices. Both fail only if there is no other song.
Task<Result<std::vector<core::SessionEntry>>> make_entries(core::MusicLibrary& library,
                                                           const core::SessionCommand& command,
                                                           std::string user, core::Deadline deadline) {
  constexpr std::chrono::milliseconds kShortest{1}, kLongest{UINT32_MAX};
  listeners::SongTable songs(library);
  KADENZA_CO_TRY_VOID(co_await songs.load(command.songs, deadline));
  std::vector<core::SessionEntry> entries;
  bool found_any = false;
  for (std::size_t i = 0; i < command.songs.size(); ++i) {
    if (const auto* song = songs.find(command.songs[i])) {
      entries.push_back({command.id + i, command.songs[i],
                         std::clamp(song->properties.duration, kShortest, kLongest), user});
      found_any = true;
    } else if (command.action == Action::kSet) {
      entries.push_back({command.id + i, command.songs[i], kShortest, user});
    }
  }
  if (!found_any || command.action == Action::kAdd)
    KADENZA_CO_TRY_VOID(co_await songs.require(command.songs, deadline));
  co_return entries;
}

std::unexpected<core::Error> device_silent() {
  return core::fail(Errc::kConflict,
                    core::message("listening_device_silent",
                                  "That device does not respond. Open the player on it and try again."));
}

}  // namespace

Result<void> check_device_id(std::string_view id) {
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  if (id.size() <= core::kDeviceTextBytesMax && id.find_first_not_of(kAllowed) == std::string_view::npos)
    return {};
  return core::fail(Errc::kInvalidArgument,
                    fmt::format("A device id has at most {} letters, digits, hyphens and underscores.",
                                core::kDeviceTextBytesMax));
}

Sessions::Sessions(Parts parts)
    : parts_(std::move(parts)),
      random_(parts_.seed),
      background_(parts_.hub.strand(), core::Background::OnException::kLog),
      documents_(
          std::make_unique<WatchedDocuments>(parts_.store, parts_.hub.topics(), parts_.clock, background_)) {
  parts_.hub.on_document([this](const std::string& name) { documents_->invalidate(name); });
}

Sessions::~Sessions() = default;

Task<void> Sessions::stop() {
  return core::await_on(parts_.hub.strand(), [this] {
    stopping_ = true;
    parts_.hub.topics().wake_all();
    return background_.stop();
  });
}

Task<Result<Sessions::Session>> Sessions::session(Principal who, std::string host, Deadline deadline) {
  KADENZA_CO_TRY(const auto owner, find_host(who, host));
  co_return co_await core::await_on(parts_.hub.strand(), [&] { return read(who, owner, deadline); });
}

Task<Result<Sessions::Session>> Sessions::command(Principal who, std::string host,
                                                  core::SessionCommand command, Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_command(command));
  KADENZA_CO_TRY(const auto owner, find_host(who, host));
  co_return co_await core::await_on(parts_.hub.strand(),
                                    [&] { return execute(who, owner, std::move(command), deadline); });
}

Task<Result<Sessions::Session>> Sessions::take_control(Principal who, bool needs_output, Deadline deadline) {
  co_return co_await core::await_on(parts_.hub.strand(),
                                    [&] { return choose_device(who, needs_output, deadline); });
}

Task<Result<void>> Sessions::close_device(Principal who, std::string device, Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_device_id(device));
  co_return co_await core::await_on(parts_.hub.strand(),
                                    [&] { return pause_if_output(who, device, deadline); });
}

Task<void> Sessions::activate() {
  if (maintenance_.expired()) {
    parts_.hub.devices().expire(parts_.clock.now());
    maintenance_ = background_.spawn([this] { return maintain(); });
  }
  return parts_.hub.activate();
}

/// Ends when nothing is left to expire, so that a node without clients has no timer.
Task<void> Sessions::maintain() {
  do {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kMaintenanceInterval);
    parts_.hub.devices().expire(parts_.clock.now());
    documents_->maintain();
  } while (!documents_->empty() || !parts_.hub.devices().empty());
}

Result<core::Principal> Sessions::find_host(const Principal& who, const std::string& host) const {
  if (host.empty() || host == who.login()) return who;
  auto found = parts_.principal_of(host);
  if (!found) return session_not_open();
  return found;
}

bool Sessions::sounds(const Principal& host) const {
  const auto& devices = parts_.hub.devices();
  const auto found = devices.followers().find(host.login());
  if (found == devices.followers().end()) return false;
  return std::ranges::any_of(found->second, [&](const auto& follower) {
    return std::ranges::any_of(devices.of(follower.first), [&](const core::Device& device) {
      return device.playing && device.following == host.login();
    });
  });
}

Result<Sessions::Session> Sessions::present(const Principal& who, const Principal& host,
                                            const std::shared_ptr<const Snapshot>& snapshot) const {
  const auto& state = snapshot->session;
  const auto now = parts_.hub.session_time();
  if (!snapshot->complete && state.revision == 0) return listeners::unproven();
  const bool open = state.is_open(host, now, sounds(host));
  if (auto access = state.check_access(who, host, open); !access) {
    // An old copy on a node that is cut off must not send a guest away.
    const bool is_recent = listeners::time_of(state.commands.time()) > now - core::kPollWaitMax;
    return snapshot->complete || is_recent ? std::unexpected(std::move(access).error())
                                           : listeners::unproven();
  }

  Session session;
  session.open = open;
  session.add_only = session.open && state.opening.add_only();
  const auto list = [&](core::Participant participant, const Principal& user) {
    participant.account = user.key();
    participant.user = user.login();
    participant.online =
        std::ranges::count(parts_.hub.devices().of(user.key()), host.login(), &core::Device::following) > 0;
    session.participants.push_back(std::move(participant));
  };
  list(state.host, host);
  for (const auto& guest : state.guests) {
    const auto user = parts_.principal_of(guest.account);
    if (session.open && user && user->key() == guest.account) list(guest, *user);
  }
  session.from_app = state.from_app;
  session.entries = {snapshot, &state.entries};
  if (state.unshuffled) session.unshuffled = {snapshot, &*state.unshuffled};
  session.queue_version = state.queue_version;
  session.timeline = resolve(state.anchor, state.entries, now);
  session.current = advance(session.timeline, state.entries, now);
  session.revision = state.revision;
  return session;
}

Task<Result<Sessions::Session>> Sessions::read(Principal who, Principal host, Deadline deadline) {
  co_await activate();
  const auto snapshot = co_await documents_->read(session_document(host), deadline);
  if (!snapshot->complete) who.receipt.note_stale();
  co_return present(who, host, snapshot);
}

Task<Result<Sessions::Session>> Sessions::execute(Principal who, Principal host, core::SessionCommand command,
                                                  Deadline deadline) {
  co_await activate();
  if (command.id == 0) command.id = 1 + random_.below(core::kCommandIdMax);
  if (command.action == Action::kAttach && who.key() == host.key()) {
    const auto* device = parts_.hub.devices().find({who.key(), command.device});
    if (device == nullptr) co_return device_silent();
    if (device->following == who.login()) co_return co_await read(who, host, deadline);
  }
  const auto name = session_document(host);
  // The merge would discard an edit of a queue that this node has never seen.
  if (command.action != Action::kLoad && command.action != Action::kAttach) {
    const bool known = co_await documents_->knows(name, deadline);
    if (!known) co_return listeners::unproven();
  }
  CommandContext context{who, host, {}};
  KADENZA_CO_TRY(context.entries, co_await make_entries(parts_.library, command, who.login(), deadline));
  if (command.action == Action::kRemoveGuest && who.key() == host.key()) {
    KADENZA_CO_TRY(context.target, parts_.principal_of(command.user));
  }
  const auto& followers = parts_.hub.devices().followers();
  if (const auto found = followers.find(host.login()); found != followers.end()) {
    for (const auto& [account, devices] : found->second) context.online.insert(account);
  }
  context.sounds = sounds(host);

  // The change runs on another thread, after waiting for the replicas.
  const auto began = parts_.clock.now();
  const auto time = parts_.hub.session_time();
  listeners::Store::Change change = [&](Document& document, const NextStamp& next) {
    context.now = time + std::chrono::floor<std::chrono::milliseconds>(parts_.clock.now() - began);
    return apply_command(command, context, document, next);
  };
  const auto edited = co_await documents_->edit(name, std::move(change), who.receipt, deadline);
  // A write that misses its quorum may still take effect.
  if (edited || edited.error().code == Errc::kUnavailable) parts_.hub.announce(name);
  if (!edited) co_return std::unexpected(edited.error());
  if (command.action == Action::kAttach) co_return co_await await_attached(host, std::move(command));
  co_return present(who, host, *edited);
}

Task<Result<Sessions::Session>> Sessions::await_attached(Principal host, core::SessionCommand command) {
  const std::vector<std::string> names(1, session_document(host));
  notices::Topics::Subscription changes(parts_.hub.topics(), names);
  for (const auto until = parts_.clock.now() + kAttachTimeout; parts_.clock.now() < until && !stopping_;) {
    const auto snapshot = documents_->watch(names.front());
    if (snapshot && snapshot->session.attach.id() == 0 && snapshot->session.host.device == command.device)
      co_return present(host, host, snapshot);
    co_await changes.wait(until);
  }
  co_return device_silent();
}

/// The session's output keeps its role while it is in use, or while no other device plays. After it come a
/// device that plays its own queue, one that follows the session, and one that is paused.
Task<Result<Sessions::Session>> Sessions::choose_device(Principal who, bool needs_output, Deadline deadline) {
  auto session = co_await read(who, who, deadline);
  const auto output = session ? session->participants.front().device : std::string();
  const bool has_queue = session && !session->entries->empty();
  const bool runs = session && !session->current.paused && session->current.index < session->entries->size();
  const bool in_use = session && session->open &&
                      is_in_use(std::any_of(session->participants.begin() + 1, session->participants.end(),
                                            std::mem_fn(&core::Participant::online)),
                                session->participants.front().online, runs);
  auto devices = parts_.hub.devices().of(who.key());
  std::erase_if(devices, [&](const auto& device) {
    return !device.following.empty() && device.following != who.login();
  });
  if (devices.empty()) {
    if (!needs_output) co_return session;
    co_return core::fail(
        Errc::kConflict,
        core::message(
            "listening_no_device",
            "No player is available. Open the web player on the device that should play, and leave any "
            "friend's session there."));
  }
  const auto plays_alone = [&](const core::Device& device) {
    return device.following.empty() && device.playing && !in_use;
  };
  const auto best = std::ranges::max(devices, {}, [&](const core::Device& device) {
    const bool follows = !device.following.empty();
    return std::tuple(device.id == output && follows && (in_use || runs), plays_alone(device),
                      device.id == output, follows, device.song.has_value());
  });

  core::SessionCommand command;
  command.device = best.id;
  if (plays_alone(best) || (needs_output && !has_queue && best.following.empty() && best.song)) {
    command.action = Action::kAttach;
  } else if (needs_output &&
             (best.id != output || best.following.empty() || (in_use && runs && !best.playing))) {
    // Choosing the output again ends a pause of that device alone, as after a phone call.
    command.action = Action::kOutput;
  } else {
    co_return session;
  }
  session = co_await execute(who, who, std::move(command), deadline);
  if (session) co_await await_following(who, best.id);
  co_return session;
}

/// Apps send commands back to back, and the next one would choose the device again until it reports this.
Task<void> Sessions::await_following(Principal who, std::string device) {
  const std::vector<std::string> topics(1, notices::devices_topic(who.key()));
  notices::Topics::Subscription changes(parts_.hub.topics(), topics);
  for (const auto until = parts_.clock.now() + kFollowTimeout; parts_.clock.now() < until && !stopping_;) {
    const auto* listed = parts_.hub.devices().find({who.key(), device});
    if (listed == nullptr || listed->following == who.login()) break;
    co_await changes.wait(until);
  }
}

Task<Result<void>> Sessions::pause_if_output(Principal who, std::string device, Deadline deadline) {
  co_await activate();
  const auto* listed = parts_.hub.devices().find({who.key(), device});
  const bool followed = listed != nullptr && listed->following == who.login();
  parts_.hub.devices().close({who.key(), device});
  if (!followed) co_return Result<void>();
  KADENZA_CO_TRY(const auto session, co_await read(who, who, deadline));
  const bool guest_listens =
      std::any_of(session.participants.begin() + 1, session.participants.end(),
                  [](const core::Participant& guest) { return guest.online && !guest.device.empty(); });
  if (guest_listens || session.current.paused || session.participants.front().device != device)
    co_return Result<void>();
  core::SessionCommand pause;
  pause.action = Action::kPause;
  KADENZA_CO_TRY_VOID(co_await execute(who, who, std::move(pause), deadline));
  co_return Result<void>();
}

}  // namespace kadenza::services::listening
