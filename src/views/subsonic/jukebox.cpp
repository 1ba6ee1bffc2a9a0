// SPDX-License-Identifier: AGPL-3.0-or-later
// jukeboxControl, as commands to the caller's listening session. Apps keep their own copy of the queue and
// address it by index, so every entry counts, also one whose song has left the library.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "core/listening_sessions.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

using SessionAction = core::SessionCommand::Action;

constexpr unsigned kFullVolume = 100;

std::optional<double> parse_number(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end() || !std::isfinite(number)) return std::nullopt;
  return number;
}

/// Not parsed as a decimal fraction: apps that add up floats send gains such as 7.4505806E-9.
core::Result<unsigned> requested_volume(const Call& call) {
  KADENZA_TRY(const auto text, call.required("gain"));
  const auto gain = parse_number(text);
  if (!gain || *gain < 0 || *gain > 1)
    return core::fail(core::Errc::kInvalidArgument, "gain must be a number from 0 to 1.");
  return static_cast<unsigned>(std::lround(*gain * kFullVolume));
}

/// Ultrasonic rewinds by subtracting from the position, also near the start of a song.
core::Result<std::chrono::milliseconds> requested_offset(const Call& call) {
  const auto text = call.text("offset").value_or("");
  if (const auto seconds = parse_number(text); seconds && *seconds <= 0) return std::chrono::milliseconds(0);
  return call.time_offset("offset");
}

core::Result<std::size_t> requested_index(const Call& call) {
  KADENZA_TRY(const auto index, call.integer("index", std::nullopt));
  return static_cast<std::size_t>(index);
}

/// Skip and remove still name their entry by `index`.
core::Result<core::SessionCommand> jukebox_command(const Call& call, std::string_view action) {
  core::SessionCommand command;
  if (action == "start") {
    command.action = SessionAction::kPlay;
  } else if (action == "stop") {
    command.action = SessionAction::kPause;
  } else if (action == "shuffle") {
    command.action = SessionAction::kShuffle;
  } else if (action == "clear") {
    command.action = SessionAction::kSet;
  } else if (action == "set") {
    command.action = SessionAction::kSet;
    KADENZA_TRY(command.songs, song_ids(call, "id"));
    // Apps only log a refusal, and would then skip around in the previous queue.
    command.songs.resize(std::min(command.songs.size(), core::kSessionEntriesMax));
  } else if (action == "add") {
    command.action = SessionAction::kAdd;
    command.place = core::SessionCommand::Place::kEnd;
    KADENZA_TRY(command.songs, song_ids(call, "id"));
    if (command.songs.empty()) return std::unexpected(missing_parameter("id"));
  } else if (action == "remove") {
    command.action = SessionAction::kRemove;
    KADENZA_TRY(command.index, requested_index(call));
  } else if (action == "skip") {
    command.action = SessionAction::kSkip;
    if (call.text("index") != "-1") {  // from an app that has no current song yet
      KADENZA_TRY(command.index, requested_index(call));
    }
    KADENZA_TRY(command.position, requested_offset(call));
  } else if (action == "setGain") {
    command.action = SessionAction::kVolume;
    KADENZA_TRY(command.volume, requested_volume(call));
  } else {
    return core::fail(core::Errc::kInvalidArgument,
                      "action must be get, status, set, start, stop, skip, add, clear, remove, shuffle or "
                      "setGain.");
  }
  return command;
}

core::Result<void> resolve_index(core::SessionCommand& command,
                                 const std::vector<core::SessionEntry>& entries) {
  const bool skips = command.action == SessionAction::kSkip;
  if (!skips && command.action != SessionAction::kRemove) return {};
  const std::size_t index = std::exchange(command.index, 0);
  if (skips && index == entries.size()) return {};  // "next" on the last song ends the queue
  if (index >= entries.size())
    return core::fail(core::Errc::kInvalidArgument, "index is past the end of the queue.");
  if (skips) {
    command.entry = entries[index].id;
  } else {
    command.entries = {entries[index].id};
  }
  return {};
}

core::Task<core::Result<core::ListeningSession>> run_jukebox_action(const Call& call,
                                                                    std::string_view action) {
  core::ListeningSessions& sessions = *call.environment.sessions;
  std::string host(call.who().login());
  // A mere look at the status must not draw a browser that plays alone into the session.
  if (action == "status") co_return co_await sessions.session(call.who(), std::move(host), call.deadline());
  if (action == "get") co_return co_await sessions.take_control(call.who(), false, call.deadline());
  KADENZA_CO_TRY(auto command, jukebox_command(call, action));
  const bool needs_output = action == "start" || action == "skip" || action == "setGain";
  KADENZA_CO_TRY(const auto before,
                 co_await sessions.take_control(call.who(), needs_output, call.deadline()));
  KADENZA_CO_TRY_VOID(resolve_index(command, *before.entries));
  co_return co_await sessions.command(call.who(), std::move(host), std::move(command), call.deadline());
}

void write_jukebox_status(Document& out, const core::ListeningSession& session) {
  // A queue that has run out shows as stopped on its first song: DSub's "repeat all" waits for that.
  const auto now = session.current.index < session.entries->size() ? session.current : core::Timeline();
  out.set("currentIndex", session.entries->empty() ? -1 : static_cast<std::int64_t>(now.index));
  out.set("playing", !now.paused);
  out.set("gain", session.participants.front().volume.value_or(kFullVolume) / double{kFullVolume});
  out.set("position", std::chrono::floor<std::chrono::seconds>(now.position).count());
}

Outcome write_jukebox_entries(Call& call, const std::vector<core::SessionEntry>& entries) {
  KADENZA_CO_TRY(const auto permit, co_await call.begin_list());
  std::vector<core::SongId> ids;
  ids.reserve(entries.size());
  for (const auto& entry : entries) ids.push_back(entry.song);
  KADENZA_CO_TRY(const auto songs, co_await find_songs(call, std::move(ids)));
  co_await load_gains(call, songs, &SongsById::value_type::second);
  call.out.list("entry");
  for (const auto& entry : entries) {
    call.out.item();
    if (const auto found = songs.find(entry.song); found != songs.end()) {
      write_song(call, found->second);
    } else {
      call.out.set("id", entry.song.text()).set("isDir", false).set("title", "[Removed Song]");
      call.out.set("duration", whole_seconds(entry.duration));
    }
    call.out.end();
  }
  co_return core::Result<void>();
}

Outcome jukebox_control(Call& call) {
  if (call.environment.sessions == nullptr)
    co_return core::fail(core::Errc::kNotFound, "This node has no listening sessions.");
  KADENZA_CO_TRY(const auto action, call.required("action"));
  KADENZA_CO_TRY(const auto session, co_await run_jukebox_action(call, action));
  const bool lists = action == "get";
  write_jukebox_status(call.out.object(lists ? "jukeboxPlaylist" : "jukeboxStatus"), session);
  if (lists) co_return co_await write_jukebox_entries(call, *session.entries);
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> jukebox_endpoints() {
  return {{"/rest/jukeboxControl", Endpoint::Kind::kWrite, jukebox_control}};
}

}  // namespace kadenza::views::subsonic
