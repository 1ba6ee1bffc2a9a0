// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/sessions.hpp"

#include <chrono>
#include <future>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listening/session_document.hpp"
#include "sim/coroutines.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"

namespace kadenza::services::listening {
namespace {

using namespace std::chrono_literals;
using Action = core::SessionCommand::Action;

/// One node in virtual time. The fixture stands in for the other nodes and their session clock.
class Polls : public ::testing::Test, notices::Hub::Cluster {
 protected:
  using Pending = std::future<core::Result<core::PollReply>>;

  Polls() {
    hub.connect(*this);
    auto song = testing::make_song("Song", "Artist", "Album", "");
    song.properties.duration = 1h;
    load.songs = {library.add(song, "")};
  }
  ~Polls() override {
    if (!stopped) start(sessions.stop());
  }

  core::Task<void> activate() override { co_return; }
  core::WallTime session_time() const override { return clock.wall_now() + correction; }
  void announce(const std::string& /*document*/) override {}
  void announce(const notices::ListedDevice& /*device*/) override {}

  template <class T>
  std::future<T> start(core::Task<T> task) {
    auto result = core::spawn_future(coroutines.context().get_executor(), std::move(task));
    engine.run_for(1ms);
    return result;
  }
  static bool is_ready(const auto& pending) { return pending.wait_for(0s) == std::future_status::ready; }
  template <class T>
  static core::Result<T> reply_of(std::future<core::Result<T>> pending) {
    return is_ready(pending) ? pending.get() : core::fail(core::Errc::kDeadlineExceeded);
  }
  auto send(const core::SessionCommand& command, const std::string& user = "ana") {
    return start(sessions.command({user}, user, command, core::Deadline::max()));
  }
  Pending poll(std::uint64_t version = 0) {
    return start(sessions.poll({"ana"}, {.device = phone, .version = version}));
  }
  Pending waiting_poll() {
    auto pending = poll(reply_of(poll()).value().version);
    EXPECT_FALSE(is_ready(pending));
    return pending;
  }

  sim::Engine engine{1};
  sim::Coroutines coroutines{engine};
  sim::SimTimers timers{engine};
  sim::SimClock clock{engine};
  std::chrono::milliseconds correction{0};
  testing::FakeLibrary library;
  sim::MemoryDocumentStore disk;
  listeners::LocalStore store{disk, clock, 1};
  notices::Hub hub{coroutines.context().get_executor(), clock, timers};
  Sessions sessions{{store, hub, library, clock, timers, 1,
                     [](std::string_view user) { return core::Principal{std::string(user)}; }}};
  core::Device phone{.id = "phone"};
  core::SessionCommand load{.action = Action::kLoad, .device = "phone"};
  bool stopped = false;
};

TEST_F(Polls, WakeOnlyForTheirOwnSession) {
  auto pending = waiting_poll();
  ASSERT_TRUE(reply_of(send(load, "bea")));
  EXPECT_FALSE(is_ready(pending));
  send(load);
  EXPECT_EQ(reply_of(std::move(pending)).value().session.value().entries->size(), 1U);
}

TEST_F(Polls, TimeOutAndLeaveNothingBehind) {
  const auto pending = waiting_poll();
  engine.run_for(core::kPollWaitMax - 1s);
  EXPECT_FALSE(is_ready(pending));
  engine.run_for(1s);
  EXPECT_TRUE(is_ready(pending));
  engine.run_for(1min);
  EXPECT_TRUE(hub.devices().empty() && disk.states().empty());
  EXPECT_FALSE(engine.step()) << "a timer is still running";
}

TEST_F(Polls, ADeviceThatFailsOverSeesACommandWhoseNoticeWasLost) {
  send(load);
  const auto of_the_phone = waiting_poll();
  notices::Hub other_hub{coroutines.context().get_executor(), clock, timers};
  Sessions other_node{{store, other_hub, library, clock, timers, 2, {}}};
  const auto paused =
      reply_of(start(other_node.command({"ana"}, "ana", {.action = Action::kPause}, core::Deadline::max())));
  start(other_node.stop());
  ASSERT_FALSE(is_ready(of_the_phone));

  for (const auto* arriving : {"laptop", "tablet"}) {  // the second finds the session unchanged
    const auto reply = reply_of(start(sessions.poll({"ana"}, {.device = {.id = arriving}})));
    EXPECT_EQ(reply.value().session.value().timeline, paused.value().timeline);
  }
}

TEST_F(Polls, ReplicasThatFallBehindAreRepairedAndDoNotMovePlayback) {
  send(load);
  const auto [id, playing] = *disk.states().begin();
  send({.action = Action::kPause});
  const auto pending = waiting_poll();
  start(disk.update(id, [old = playing](const auto&) { return std::optional(old); }));
  engine.run_for(15s);
  EXPECT_FALSE(is_ready(pending));
  const auto repaired = disk.states();
  const auto read = reply_of(start(store.read(session_document({"ana"}), core::Deadline::max())));
  EXPECT_FALSE(read_session(read.value().document).anchor.playing());
  engine.run_for(15s);
  EXPECT_EQ(disk.states(), repaired);
}

TEST_F(Polls, EndWhenSupersededOrStopped) {
  auto first = waiting_poll();
  auto second = waiting_poll();
  EXPECT_TRUE(reply_of(std::move(first)));
  stopped = true;
  EXPECT_TRUE(is_ready(start(sessions.stop())));
  EXPECT_EQ(reply_of(std::move(second)).error().code, core::Errc::kUnavailable);
  EXPECT_EQ(reply_of(poll()).error().code, core::Errc::kUnavailable);
}

TEST_F(Polls, PassOnAClockCorrectionThatFellBetweenTwo) {
  const auto version = reply_of(poll()).value().version;
  correction = 90s;
  EXPECT_TRUE(is_ready(poll(version)));
  EXPECT_FALSE(is_ready(poll(version)));
}

TEST_F(Polls, WakeBeforeAStartInTheFuture) {
  send(load);
  correction = -15s;
  auto pending = waiting_poll();
  engine.run_for(14s);
  EXPECT_FALSE(reply_of(std::move(pending)).value().session.value().timeline.paused);
}

TEST_F(Polls, AttachWaitsForTheDeviceToLoad) {
  auto pending = waiting_poll();
  const core::SessionCommand attach{.action = Action::kAttach, .device = "phone"};
  auto ignored = send(attach);
  EXPECT_NE(reply_of(std::move(pending)).value().attach, 0U);
  engine.run_for(9s);
  EXPECT_EQ(reply_of(std::move(ignored)).error().code, core::Errc::kConflict);
  auto answered = send(attach);
  send(load);
  EXPECT_EQ(reply_of(std::move(answered)).value().participants.front().device, "phone");
}

TEST_F(Polls, AnAppHasControlOnceTheDeviceFollows) {
  phone.playing = true;
  poll();
  auto control = start(sessions.take_control({"ana"}, false, core::Deadline::max()));
  send(load);
  EXPECT_FALSE(is_ready(control));
  phone.following = "ana";
  poll();
  EXPECT_TRUE(reply_of(std::move(control)));
}

TEST_F(Polls, AnAppControlsTheDeviceThatPlaysAlthoughASessionWasLeftOpen) {
  load.device = "laptop";
  send(load);
  send({.action = Action::kOpen});
  phone.playing = true;
  auto pending = waiting_poll();
  start(sessions.take_control({"ana"}, true, core::Deadline::max()));
  EXPECT_NE(reply_of(std::move(pending)).value().attach, 0U);
  engine.run_for(1min);
}

TEST_F(Polls, ClosingTheOutputPausesAPrivateSession) {
  send(load);
  phone.following = "ana";
  const auto pending = waiting_poll();
  EXPECT_TRUE(reply_of(start(sessions.close_device({"ana"}, "phone", core::Deadline::max()))));
  EXPECT_TRUE(is_ready(pending));
  EXPECT_TRUE(reply_of(poll()).value().session.value().timeline.paused);
}

TEST_F(Polls, ClosingTheOutputPausesAnOpenSessionUnlessAGuestListens) {
  const auto is_paused_after_closing = [&] {
    poll();
    start(sessions.close_device({"ana"}, "phone", core::Deadline::max()));
    return reply_of(poll()).value().session.value().timeline.paused;
  };
  send(load);
  send({.action = Action::kOpen});
  phone.following = "ana";
  start(sessions.command({"bea"}, "ana", {.action = Action::kOutput, .device = "tv"}, core::Deadline::max()));
  start(sessions.poll({"bea"}, {.device = {.id = "tv", .following = "ana"}}));
  EXPECT_FALSE(is_paused_after_closing());
  start(sessions.close_device({"bea"}, "tv", core::Deadline::max()));
  EXPECT_TRUE(is_paused_after_closing());
}

TEST_F(Polls, AnOpenSessionLetsItsGuestsGoOnceNothingHasSoundedForAWhile) {
  // Returns whether Bea, who only adds songs, is still in the session.
  const auto spend = [&](std::chrono::minutes time, bool host_polls) {
    bool stays = true;
    for (auto left = time; stays && left > 0min; --left) {
      if (host_polls) poll();
      stays = reply_of(start(sessions.poll({"bea"}, {.device = {.id = "tv", .following = "ana"}})))
                  .value()
                  .session.has_value();
      engine.run_for(1min);
    }
    return stays;
  };
  load.repeat = core::Repeat::kAll;
  send(load);
  send({.action = Action::kOpen});
  start(sessions.command({"bea"}, "ana", {.action = Action::kOutput}, core::Deadline::max()));
  phone.following = "ana";
  phone.playing = true;
  const auto opened = disk.states();
  EXPECT_TRUE(spend(kSoundRecordInterval - 1min, true));
  EXPECT_EQ(disk.states(), opened);
  EXPECT_TRUE(spend(3h, true));

  // The laptop is closed, and the timeline runs on.
  EXPECT_TRUE(spend(kOpenAfterLastSound - kSoundRecordInterval - 1min, false));
  EXPECT_FALSE(spend(kSoundRecordInterval + 2min, false));
  // What its host plays later is private.
  EXPECT_FALSE(spend(1min, true));
  EXPECT_FALSE(reply_of(poll()).value().session.value().open);
}

TEST_F(Polls, AnAppRestartsAnOutputThatPausedByItself) {
  const auto choice = [&] {
    poll();
    const auto session = reply_of(start(sessions.take_control({"ana"}, true, core::Deadline::max())));
    return session.value().participants.front().chosen_by;
  };
  load.id = 7;
  send(load);
  send({.action = Action::kOpen});
  phone.following = "ana";
  phone.playing = true;
  EXPECT_EQ(choice(), load.id);
  phone.playing = false;
  EXPECT_NE(choice(), load.id);
}

}  // namespace
}  // namespace kadenza::services::listening
