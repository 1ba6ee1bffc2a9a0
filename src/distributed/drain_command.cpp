// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/drain_command.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"

namespace kadenza::distributed {
namespace {

namespace json = boost::json;
using core::Errc;
using core::Result;
using core::Task;

/// Progress is told when there is news, or after this time.
constexpr auto kAnswerTime = std::chrono::seconds(1);
constexpr auto kLook = std::chrono::milliseconds(50);

std::size_t others_that_store(const Member& member) {
  const auto members = member.directory().members();
  return static_cast<std::size_t>(std::ranges::count_if(members, [](const placement::Candidate& other) {
    return !other.silent && !other.leaving && other.contact.capacity_class != 0;
  }));
}

Result<void> check_nodes(const DrainParts& parts) {
  if (!parts.can_read_audio()) {
    return core::fail(Errc::kConflict,
                      core::message("drain_disk_down",
                                    "this node cannot read its audio disk, so it cannot hand off its songs; "
                                    "mount the disk, or remove the node from another one"));
  }
  if (!parts.others_can_invite()) {
    return core::fail(Errc::kConflict,
                      core::message("drain_last_issuer",
                                    "no other node could invite new nodes after this one leaves; make "
                                    "another node an issuer first (kadenza cluster issuer add NODE)"));
  }
  const auto others = others_that_store(parts.member);
  const auto needed = parts.member.replicas_after_leaving();
  if (others < needed) {
    return core::fail(
        Errc::kConflict,
        core::message("drain_too_few_nodes",
                      "every song needs {} replicas, but only {} other nodes can store songs now; start "
                      "or remove the offline nodes, or add a node",
                      needed, others));
  }
  return {};
}

/// Fails if this node has files that no handoff would bring to another.
Task<Result<void>> check_files(const DrainParts& parts) {
  KADENZA_CO_TRY(const auto superseded, co_await parts.superseded());
  if (superseded > 0) {
    co_return core::fail(Errc::kConflict,
                         core::message("drain_superseded_files",
                                       "this node keeps files that other audio has displaced ({}), and has "
                                       "not made them alternates yet; try again later, and check its log",
                                       superseded));
  }
  KADENZA_CO_TRY(const auto health, co_await parts.check_health());
  const auto unreadable = health.of(parts.member.directory().self().id).unreadable_only_here;
  if (unreadable > 0) {
    co_return core::fail(
        Errc::kConflict,
        core::message(
            "drain_unreadable_files",
            "this node has files that neither it nor another online node can read ({}); reconnect its "
            "library folders and run “kadenza folder scan”, or remove the node from another one",
            unreadable));
  }
  co_return Result<void>();
}

Result<core::Departure> departure_of(const Member& member) {
  const auto departure = member.repair_state().departure;
  if (!departure)
    return core::fail(Errc::kCancelled, core::message("drain_cancelled", "the drain was cancelled"));
  return *departure;
}

json::value in_json(const DrainParts& parts, const core::Departure& departure) {
  return {{"songs", departure.songs},
          {"bytes", departure.bytes},
          {"safe_songs", departure.safe_songs},
          {"safe_bytes", departure.safe_bytes},
          {"homeless_songs", departure.homeless_songs},
          {"documents_left", departure.documents_left},
          {"attic_bytes", parts.attic_bytes()},
          {"songs_in_one_zone", departure.songs_in_one_zone},
          {"leaves_one_zone", departure.leaves_one_zone},
          {"done", departure.done}};
}

Task<Result<json::value>> drain(const DrainParts& parts, bool allow_one_zone) {
  if (!parts.member.repair_state().departure) {
    KADENZA_CO_TRY_VOID(check_nodes(parts));
    KADENZA_CO_TRY_VOID(co_await check_files(parts));
    parts.member.leave();
  }
  if (allow_one_zone) parts.member.allow_one_zone();
  KADENZA_CO_TRY(const auto departure, departure_of(parts.member));
  co_return in_json(parts, departure);
}

Task<Result<json::value>> progress(const DrainParts& parts) {
  KADENZA_CO_TRY(const auto before, departure_of(parts.member));
  const auto until = parts.clock.now() + kAnswerTime;
  auto now = before;
  while (now == before && !now.done && parts.clock.now() < until) {
    co_await parts.timers.sleep_until(parts.clock.now() + kLook);
    KADENZA_CO_TRY(now, departure_of(parts.member));
  }
  co_return in_json(parts, now);
}

Result<json::value> cancel(const DrainParts& parts) {
  Member& member = parts.member;
  const auto departure = member.repair_state().departure;
  if (!departure)
    return core::fail(Errc::kConflict, core::message("node_not_draining", "this node is not being drained"));
  member.stay();
  return in_json(parts, *departure);
}

}  // namespace

void add_drain_commands(control::ControlServer& control, DrainParts parts) {
  control.add("drain.cancel",
              [parts](json::object) -> Task<Result<json::value>> { co_return cancel(parts); });
  control.add("drain", [parts](json::object params) {
    return drain(parts, core::json_flag(json::value(std::move(params)), "allow_one_zone"));
  });
  control.add("drain.progress", [parts = std::move(parts)](json::object) { return progress(parts); });
}

}  // namespace kadenza::distributed
