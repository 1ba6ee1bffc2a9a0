// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/session_run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <spdlog/spdlog.h>

#include "services/listening/session_document.hpp"
#include "sim/session_world.hpp"

namespace kadenza::sim {
namespace {

using namespace std::chrono_literals;
using Command = core::SessionCommand;
using Action = Command::Action;

constexpr auto kOwner = SessionWorld::kOwner;
constexpr auto kUnwelcome = "eve";
constexpr core::Duration kPositionErrorMax = 250ms;
/// From a command's acknowledgement until every device has it.
constexpr core::Duration kNoticeTime = 3s, kTimeWithoutNotices = 11s;
constexpr core::Duration kHealingTime = 5min;
/// Longer than a clock reading counts, plus a heartbeat and a poll.
constexpr core::Duration kOutage = 100s;

/// With one queue and timeline, positions differ by as much as the clocks do.
bool plays_the_same(const SessionView& a, const SessionView& b) {
  return a.session.queue_version == b.session.queue_version && a.session.timeline == b.session.timeline &&
         std::chrono::abs(a.offset - b.offset) <= kPositionErrorMax;
}

bool has_song(const core::ListeningSession& session, const core::SongId& song) {
  return std::ranges::count(*session.entries, song, &core::SessionEntry::song) > 0;
}

/// Every command brings songs of its own, so the checks do not rely on the entry ids that they test.
class SessionRun {
 public:
  SessionRun(std::uint64_t seed, const SessionOptions& options) : world_(seed, options) {}

  LibraryWorld& run() {
    for (const auto phase :
         {&SessionRun::gather, &SessionRun::skip_twice, &SessionRun::lose_notices, &SessionRun::stay_idle,
          &SessionRun::kill_a_node, &SessionRun::step_a_clock, &SessionRun::isolate_a_node,
          &SessionRun::play_apart, &SessionRun::edit_under_faults, &SessionRun::load_under_faults,
          &SessionRun::release_apart, &SessionRun::leave}) {
      if (cluster_.violations().empty()) (this->*phase)();
    }
    return cluster_;
  }

 private:
  void gather() {
    // In half of the runs, the other nodes have no clients until the first is killed.
    const auto hosts = random_.chance(0.5) ? 1 : world_.size();
    for (auto& device : devices_) device.host = random_.below(hosts);
    world_.open_devices();
    require(devices_[0], load_command());
    require(devices_[0], {.action = Action::kOpen});
    for (const auto& device : devices_) require(device, {.action = Action::kOutput});
    expect_agreement(kNoticeTime, "after joining");
  }

  void skip_twice() {
    const auto& entries = *session().entries;
    const Command skip{.action = Action::kSkip, .entry = entries[1].id, .from = entries[0].id};
    submit(devices_[0].host, devices_[0].user, skip);
    require(devices_[1], skip);
    if (expect_agreement(kNoticeTime, "after two skips") && session().current.index != 1)
      cluster_.violation("two skips moved {} songs", session().current.index);
  }

  void lose_notices() {
    world_.set_notice_loss(1);
    require(devices_[2], {.action = Action::kSeek, .entry = session().entries->at(1).id, .position = 1min});
    expect_agreement(kTimeWithoutNotices, "without notices");
    world_.set_notice_loss(0);
  }

  void stay_idle() {
    const auto before = stored();
    expect_steady(4min, "in a calm cluster");  // past the end of the song
    if (stored() != before) cluster_.violation("an idle session was written");
  }

  void kill_a_node() {
    const auto host = devices_[0].host;
    world_.crash(host);
    if (!expect_steady(kOutage, "after a crash")) return;
    world_.start(host);
    devices_[0].host = host;
    expect_steady(1min, "after a restart");
  }

  /// The fastest clock steps ahead, which leaves the median alone. Commands keep the polls returning.
  void step_a_clock() {
    const auto& errors = world_.clock_errors();
    const auto fastest = std::ranges::max_element(errors);
    submit(devices_[1].host, devices_[1].user, {.action = Action::kVolume, .volume = 50});
    cluster_.run_for(random_.between(0, 1000) * 1ms);
    world_.set_clock(static_cast<std::size_t>(fastest - errors.begin()), *fastest + 90s);
    for (std::size_t i = 0; i < devices_.size(); ++i) devices_.at(i).host = i % world_.size();
    expect_steady(1min, "after a clock was set");
  }

  /// A node that has never seen the session may refuse a command, but must not acknowledge and lose it.
  void isolate_a_node() {
    const auto last = world_.size() - 1;
    partition([last](std::size_t host) { return host == last; });
    submit(last, kOwner,
           {.action = Action::kAdd, .songs = {world_.new_song()}, .place = Command::Place::kEnd});
    await_replies();
    heal();
  }

  void play_apart() {
    partition([this](std::size_t host) { return host < 2 ? host == 1 : random_.chance(0.5); });
    if (!expect_steady(kOutage, "in a partition")) return;
    for (const auto& device : devices_) {
      const auto song = world_.new_song();
      require(device, {.action = Action::kAdd, .songs = {song}});
      if (!run_until(kNoticeTime, [&] { return device.view && has_song(device.view->session, song); }))
        cluster_.violation("a device does not see its own addition in a partition");
    }
    heal();
  }

  void edit_under_faults() { run_faults(false); }
  void load_under_faults() { run_faults(true); }

  /// The output releases a private session while its user opens it on the other side of a partition.
  void release_apart() {
    require(devices_[0], load_command());
    replaced_ = true;
    require(devices_[0], {.action = Action::kOutput, .device = "0"});
    if (!expect_agreement(kTimeWithoutNotices, "before a release")) return;
    const auto queue = session().queue_version;
    require(devices_[0], {.action = Action::kEnd});
    banned_ = false;
    devices_[0].host = 0;
    devices_[3].host = 1;
    cluster_.run_for(1min);
    partition([this](std::size_t host) { return host < 2 ? host == 1 : random_.chance(0.5); });
    require(devices_[0], {.action = Action::kRelease, .device = "0"});
    require(devices_[3], {.action = Action::kOpen});
    heal();
    if (cluster_.violations().empty() && session().queue_version != queue)
      cluster_.violation("a release emptied a session that was opened meanwhile");
  }

  void leave() {
    world_.close_devices();
    cluster_.run_for(3min);
    const auto before = world_.notices_sent();
    cluster_.run_for(1min);
    if (world_.notices_sent() != before) cluster_.violation("a cluster without clients sends notices");
  }

  void run_faults(bool loads) {
    cluster_.network().faults.loss = random_.chance(0.5) ? 0.05 * random_.uniform() : 0;
    world_.set_notice_loss(random_.chance(0.5) ? random_.uniform() : 0);
    const double fault_rate = 0.3 * random_.uniform();
    for (int step = 0; step < 60; ++step) {
      if (random_.chance(fault_rate)) inject_fault();
      submit_random_command(loads);
      if (random_.chance(0.7)) cluster_.run_for(random_.between(0, 4000) * 1ms);
    }
    heal();
  }

  void inject_fault() {
    const auto host = random_.below(world_.size());
    if (!world_.is_running(host)) return world_.start(host);
    switch (random_.below(5)) {
      case 0:
        return world_.crash(host);
      case 1:
        return partition([this](std::size_t) { return random_.chance(0.5); });
      case 2:
        return cluster_.network().heal();
      case 3:
        return world_.set_clock(host, random_.between(-300, 300) * 1s);
      default:
        devices_.at(random_.below(devices_.size())).frozen_until =
            cluster_.now() + random_.between(1, 60) * 1s;
    }
  }

  void partition(const std::function<bool(std::size_t)>& is_apart) {
    cluster_.happened("partitions");
    for (std::size_t host = 0; host < world_.size(); ++host)
      cluster_.network().set_group(cluster_.hosts()[host].address, is_apart(host) ? 1 : 0);
    cluster_.network().cut(0, 1);
    cluster_.network().cut(1, 0);
  }

  void heal() {
    cluster_.happened("healings");
    cluster_.network().heal();
    cluster_.network().faults = {};
    world_.set_notice_loss(0);
    for (std::size_t host = 0; host < world_.size(); ++host) {
      if (!world_.is_running(host)) world_.start(host);
    }
    await_replies();
    cluster_.run_for(1min);
    if (!expect_agreement(kHealingTime, "after healing")) return;
    const auto load = check_queue(session());
    for (const auto& song : added_) {
      if (replaced_ && commands_.at(song).id != load) continue;
      if (!removed_.contains(song) && !has_song(session(), song))
        cluster_.violation("an acknowledged song of command {} is missing", commands_.at(song).id);
    }
    if (!banned_) return;
    submit(devices_[0].host, kUnwelcome, {.action = Action::kOutput});
    await_replies();
    if (services::listening::read_session(stored()).guest(kUnwelcome) != nullptr)
      cluster_.violation("a removed guest is back");
  }

  Command load_command() {
    Command load{.action = Action::kLoad};
    for (int i = 0; i < 12; ++i) load.songs.push_back(world_.new_song());
    return load;
  }

  void submit_random_command(bool loads) {
    using enum Action;
    static constexpr std::array kActions{kAdd,   kAdd,  kAdd,  kRemove, kMove,   kShuffle, kPlay,
                                         kPause, kSeek, kSkip, kRepeat, kOutput, kOpen,    kRemoveGuest};
    const auto& device = devices_.at(random_.below(devices_.size()));
    Command command{.action = kActions.at(random_.below(kActions.size())),
                    .place = static_cast<Command::Place>(random_.below(3)),
                    .position = random_.between(0, 300) * 1s,
                    .repeat = static_cast<core::Repeat>(random_.below(3)),
                    .user = kUnwelcome};
    if (loads && random_.chance(0.2)) {
      command = load_command();
      replaced_ = true;
    } else if (command.action == kAdd) {
      command.songs = {world_.new_song(), world_.new_song()};
    } else if (device.view && !device.view->session.entries->empty()) {
      const auto& seen = device.view->session;
      const auto& entries = *seen.entries;
      const auto& entry =
          entries[(command.action == kSeek ? seen.current.index : random_.next()) % entries.size()];
      command.entry = entry.id;
      command.entries = {entry.id};
      command.before = entries[random_.below(entries.size())].id;
      if (command.action == kRemove) removed_.insert(entry.song);
    }
    const std::string user = command.action == kOutput ? kUnwelcome : device.user;
    command.id = submit(device.host, user, command);
    // The client gives up waiting, and retries while the first attempt may still be under way.
    if (random_.chance(0.4))
      submit(random_.below(world_.size()), user, command, random_.between(0, 3000) * 1ms);
  }

  /// Returns the command's id.
  std::uint64_t submit(std::size_t host, const std::string& user, Command command,
                       core::Duration delay = {}) {
    if (command.id == 0) command.id = 1 + random_.below(core::kCommandIdMax);
    for (const auto& song : command.songs) commands_.emplace(song, command);
    ++pending_;
    cluster_.spawn([=, this] { return deliver(host, user, command, delay); });
    return command.id;
  }

  core::Task<void> deliver(std::size_t host, std::string user, Command command, core::Duration delay) {
    co_await cluster_.timers().sleep_until(cluster_.now() + delay);
    const auto reply = co_await world_.send(host, std::move(user), command);
    --pending_;
    cluster_.happened(reply ? "commands" : "refused commands");
    if (!reply) co_return;
    acknowledged_.insert(command.id);
    added_.insert(command.songs.begin(), command.songs.end());
    banned_ = banned_ || command.action == Action::kRemoveGuest;
    check_queue(*reply);
  }

  void require(const SessionDevice& device, const Command& command) {
    const auto id = submit(device.host, device.user, command);
    await_replies();
    if (!acknowledged_.contains(id)) cluster_.violation("host {} refused command {}", device.host, id);
  }

  void await_replies() {
    if (!run_until(1min, [this] { return pending_ == 0; })) cluster_.violation("a command never ends");
  }

  /// Returns the id of the load that the queue comes from, or 0.
  std::uint64_t check_queue(const core::ListeningSession& session) {
    std::set<core::SongId> songs;
    std::set<std::uint64_t> loads;
    for (const auto& entry : *session.entries) {
      const auto& command = commands_.at(entry.song);
      if (!songs.insert(entry.song).second) cluster_.violation("command {} was applied twice", command.id);
      if (command.action == Action::kLoad) loads.insert(command.id);
    }
    if (loads.size() > 1) cluster_.violation("the queue mixes {} loads", loads.size());
    return loads.empty() ? 0 : *loads.begin();
  }

  bool run_until(core::Duration timeout, const std::function<bool()>& done) {
    for (const auto end = cluster_.now() + timeout; !done(); cluster_.run_for(50ms)) {
      if (cluster_.now() >= end) return false;
    }
    return true;
  }

  bool all_play(const SessionView& view) const {
    return std::ranges::all_of(
        devices_, [&](const auto& device) { return device.view && plays_the_same(*device.view, view); });
  }

  /// With each other, and with the merge of all disks.
  bool expect_agreement(core::Duration timeout, std::string_view when) {
    const auto state = services::listening::read_session(stored());
    const auto agrees = [&](const SessionDevice& device) {
      return device.view && all_play(*device.view) &&
             device.view->session.queue_version == state.queue_version &&
             device.view->session.timeline.time.time_since_epoch() == state.anchor.time() * 1ms;
    };
    const bool agreed = run_until(timeout, [&] { return std::ranges::all_of(devices_, agrees); });
    if (agreed) return true;
    for (const auto& host : cluster_.hosts()) {
      for (const auto& [id, bytes] : host.documents.states()) {
        const auto copy = services::listening::read_session(distributed::documents::decode(bytes).value());
        cluster_.narrate("host {} stores {} entries, revision {:x}", host.address, copy.entries.size(),
                         copy.revision);
      }
    }
    cluster_.violation("devices disagree {}", when);
    return false;
  }

  bool expect_steady(core::Duration time, std::string_view when) {
    const auto before = devices_[0].view.value();
    const bool jumped = run_until(time, [&] { return !all_play(before); });
    if (jumped) cluster_.violation("playback jumps {}", when);
    return !jumped;
  }

  const core::ListeningSession& session() const { return devices_[0].view.value().session; }
  services::documents::Document stored() const {
    return cluster_.document_on_disks(
        services::documents::document_id(services::listening::session_document({kOwner})));
  }

  // Before the world, whose destructor ends the commands that are under way.
  std::map<core::SongId, Command> commands_;
  std::set<std::uint64_t> acknowledged_;
  std::set<core::SongId> added_;    ///< acknowledged
  std::set<core::SongId> removed_;  ///< attempted
  bool replaced_ = false;           ///< a second load was attempted
  bool banned_ = false;             ///< the removal of kUnwelcome was acknowledged
  std::size_t pending_ = 0;

  SessionWorld world_;
  LibraryWorld& cluster_ = world_.cluster();
  SessionWorld::Devices& devices_ = world_.devices();
  Random random_ = cluster_.engine().random().fork();
};

}  // namespace

bool run_sessions(const SessionOptions& options) {
  spdlog::set_level(spdlog::level::off);
  TraceHash trace;
  std::uint64_t failed = 0;
  std::map<std::string, std::uint64_t> happened;
  for (auto seed = options.seed; seed < options.seed + options.count; ++seed) {
    SessionRun run(seed, options);
    auto& cluster = run.run();
    trace.mix(cluster.engine().trace().value());
    for (const auto& [what, times] : cluster.events()) happened[what] += times;
    if (cluster.violations().empty()) continue;
    ++failed;
    fmt::print("violation: {}\nreproduce: kadenza-sim sessions --seed {}\n", cluster.violations().front(),
               seed);
  }
  for (const auto& [what, times] : happened) fmt::print("{} {}, ", times, what);
  fmt::print("trace {:016x}\n{} seeds, {} failed\n", trace.value(), options.count, failed);
  return failed == 0;
}

}  // namespace kadenza::sim
