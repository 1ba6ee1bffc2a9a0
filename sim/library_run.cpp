// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_run.hpp"

#include <chrono>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "core/amendments.hpp"
#include "sim/library_checks.hpp"
#include "sim/library_clients.hpp"
#include "sim/library_documents.hpp"
#include "sim/library_faults.hpp"
#include "sim/library_folders.hpp"
#include "sim/library_search.hpp"
#include "sim/library_work.hpp"
#include "sim/library_world.hpp"

namespace kadenza::sim {
namespace {

using namespace std::chrono_literals;

constexpr core::Duration kLastAnswers = 2min;  // the deadlines of uploads and reads under way
constexpr core::Duration kFinalPlays = 5min;
constexpr core::Duration kReturnTime = 1min;  // of the absent hosts
constexpr core::Duration kCachesExpire =
    1min;  // also for work that follows from a change, such as an erasure
constexpr core::Duration kSurveyPause = 12s;

std::optional<std::string> change_is_unfinished(LibraryWorld& world) {
  for (const auto* host : world.running()) {
    if (host->running()->member().settings() != world.options().settings) {
      return fmt::format("{} has not finished the change of R and W", host->id.text());
    }
  }
  return std::nullopt;
}

/// Everything that acts on the world. It outlives the world, whose coroutines refer to it.
struct Actors {
  explicit Actors(LibraryWorld& world)
      : faults(world), work(world), documents(world), clients(world), folders(world) {}

  LibraryFaults faults;
  LibraryWork work;
  LibraryDocuments documents;
  LibraryClients clients;
  LibraryFolders folders;
};

void serve_until(LibraryWorld& world, Actors& actors, core::Instant until) {
  actors.work.begin(until);
  actors.documents.begin(until);
  actors.clients.begin(until);
  actors.folders.begin(until);
  while (world.now() < until) {
    world.run_for(5s);
    search_during_faults(world);
    actors.work.check_all_end();
    actors.documents.check_nothing_lost();
    actors.folders.check_nothing_lost();
  }
}

void wait_for_answers(LibraryWorld& world, Actors& actors) {
  const auto all_ended = [&] {
    return actors.work.has_ended() && actors.documents.has_ended() && actors.clients.has_ended();
  };
  for (const auto end = world.now() + kLastAnswers; !all_ended() && world.now() < end;) world.run_for(1s);
  actors.work.check_all_end();
  if (!actors.work.has_ended()) world.violation("an upload or a stream never ends");
  if (!actors.documents.has_ended()) world.violation("a change of a document never ends");
  if (!actors.clients.has_ended()) world.violation("a client's request never ends");
}

/// How long it took.
core::Duration wait_until_whole(LibraryWorld& world, Actors& actors) {
  const auto begun = world.now();
  const auto look = [&] {
    auto missing = what_is_missing(world);
    if (!missing) missing = change_is_unfinished(world);
    if (!missing) missing = misplaced_shards(world);
    actors.folders.check_nothing_lost();
    if (!missing) missing = actors.folders.what_is_missing();
    return missing ? missing : actors.documents.what_is_missing();
  };
  auto missing = look();
  while (missing && world.now() - begun < world.options().healing) {
    world.run_for(2s);
    if (const auto before = std::exchange(missing, look()); before != missing) world.narrate("{}", *before);
  }
  if (missing) world.violation("not whole: {}", *missing);
  return world.now() - begun;
}

/// For a cluster whose disks agree.
void check_outcome(LibraryWorld& world, Actors& actors) {
  auto wrong = actors.clients.survey();
  for (const auto end = world.now() + kCachesExpire; wrong && world.now() < end;) {
    world.narrate("{}", *wrong);
    world.run_for(kSurveyPause);
    wrong = actors.clients.survey();
  }
  if (wrong) world.violation("after healing: {}", *wrong);
}

void preparation(LibraryWorld& world, Actors& actors) {
  world.form();
  actors.clients.prepare();
  wait_until_whole(world, actors);
  actors.clients.settle();
}

void safety_phase(LibraryWorld& world, Actors& actors) {
  auto until = world.now() + world.options().safety;
  actors.faults.begin(until);
  serve_until(world, actors, until);
  actors.faults.end();
  wait_for_answers(world, actors);
  if (world.options().absent_hosts == 0) return;
  actors.faults.let_months_pass();
  until = world.now() + kReturnTime;
  actors.faults.bring_back_absent(until);
  serve_until(world, actors, until);
  wait_for_answers(world, actors);
}

/// Whatever stamps the faults have left behind, new writes must succeed and win.
void last_writes(LibraryWorld& world, Actors& actors) {
  actors.clients.settle();
  actors.clients.write_again();
  wait_until_whole(world, actors);
  check_outcome(world, actors);
}

void final_plays(LibraryWorld& world, LibraryWork& work) {
  work.begin_to_play_everything();
  for (const auto end = world.now() + kFinalPlays; !work.everything_played() && world.now() < end;) {
    world.run_for(1s);
  }
  if (!work.everything_played()) world.violation("the last plays do not end");
}

void mix_disks(LibraryWorld& world) {
  for (auto& host : world.hosts()) {
    for (const auto& id : host.disk.ids()) world.engine().trace().mix(id.bytes[0]);
    world.engine().trace().mix(host.disk.used_bytes());
  }
}

void narrate_copies(LibraryWorld& world) {
  if (world.running().empty()) return;
  for (const auto& [id, row] : world.running().front()->rows.all()) {
    std::string copies;
    for (const auto& host : world.hosts()) {
      const auto* record = host.disk.record(id);
      if (record == nullptr) continue;
      copies +=
          fmt::format(" {}{}{}", host.address, record->song == core::as_stored(row) ? "" : "(other version)",
                      host.disk.by_reference(id) ? "(folder)"
                      : host.disk.intact(id)     ? ""
                                                 : "(corrupt)");
    }
    copies += "; preference list";
    for (const auto* host : world.order_of(id)) copies += fmt::format(" {}", host->address);
    world.narrate("{} is on hosts{}", describe_row(row), copies);
  }
}

LibraryReport run_phases(LibraryWorld& world, Actors& actors) {
  LibraryReport report;
  const auto sound = [&] { return world.violations().empty(); };
  try {
    preparation(world, actors);
    if (sound()) {
      safety_phase(world, actors);
      report.healed = wait_until_whole(world, actors);
      check_outcome(world, actors);
    }
    if (sound()) check_searches(world);
    if (sound()) last_writes(world, actors);
    if (sound()) final_plays(world, actors.work);
    if (sound()) actors.folders.play_everything();
  } catch (const std::exception& error) {
    world.violation("a coroutine ended by an exception: {}", error.what());
  }
  if (world.options().verbose) narrate_copies(world);
  mix_disks(world);
  report.trace_hash = world.engine().trace().value();
  report.events = world.engine().events();
  const auto hours = std::chrono::duration<double, std::ratio<3600>>(world.simulated_time()).count();
  report.node_hours = hours * world.options().hosts;
  report.happened = world.events();
  report.violations = world.violations();
  return report;
}

}  // namespace

LibraryReport run_library(std::uint64_t seed, const LibraryOptions& options) {
  std::unique_ptr<Actors> actors;
  LibraryWorld world(seed, options);
  actors = std::make_unique<Actors>(world);
  return run_phases(world, *actors);
}

}  // namespace kadenza::sim
