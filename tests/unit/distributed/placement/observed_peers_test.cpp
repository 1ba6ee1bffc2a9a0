// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/placement/observed_peers.hpp"

#include <string>

#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "sim/coroutines.hpp"
#include "sim/engine.hpp"

namespace kadenza::distributed::placement {
namespace {

using core::Errc;
using namespace std::chrono_literals;

class NoRouting final : public Routing {
 public:
  core::Task<core::Result<std::vector<Found>>> nearest(kademlia::Key, std::size_t, core::Deadline) override {
    co_return std::vector<Found>();
  }
};

/// Every call ends as the test says.
class ScriptedPeers final : public peers::Peers {
 public:
  core::Task<peers::Answer> call(kademlia::Contact, std::string_view, std::string, core::Deadline) override {
    co_return outcome;
  }
  peers::Answer outcome;
};

class ObservedPeersTest : public ::testing::Test {
 protected:
  /// Whether a member that lived until now is silent after a call with this outcome.
  bool silent_after(peers::Answer outcome, core::Duration patience = 1s) {
    directory_->answered(member_);
    calls_.outcome = std::move(outcome);
    auto call = [this, deadline = clock_.now() + patience]() -> core::Task<void> {
      auto calling = observed_.call(member_, "/test", "", deadline);
      (void)co_await std::move(calling);
    };
    core::spawn(coroutines_.context().get_executor(), std::move(call));
    engine_.run_for(1s);
    return directory_->members().at(0).silent;
  }

  sim::Engine engine_{1};
  sim::Coroutines coroutines_{engine_};
  sim::SimClock clock_{engine_};
  NoRouting routing_;
  const kademlia::Contact member_{{.bytes = {1}}, kademlia::Endpoint::v4(0x0a000001, 4748), 8};
  const std::shared_ptr<Directory> directory_ =
      Directory::create({}, coroutines_.context().get_executor(), clock_, routing_);
  ScriptedPeers calls_;
  ObservedPeers observed_{calls_, *directory_, clock_};
};

TEST_F(ObservedPeersTest, WhoAnswersLivesWhateverItAnswers) {
  EXPECT_FALSE(silent_after("yes"));
  for (int code = 0; code <= static_cast<int>(Errc::kInternal); ++code) {
    const peers::CallError error({static_cast<Errc>(code), ""}, /*by_peer=*/true);
    EXPECT_FALSE(silent_after(std::unexpected(error))) << core::to_string(error.code);
  }
}

TEST_F(ObservedPeersTest, WhoIsNotReachedOrSaysNothingIsSilent) {
  EXPECT_TRUE(silent_after(core::fail(Errc::kUnavailable)));
  EXPECT_TRUE(silent_after(core::fail(Errc::kDeadlineExceeded)));
}

TEST_F(ObservedPeersTest, AMemberThatAnswersOtherCallsIsBusyNotSilent) {
  const auto began = clock_.now();
  engine_.run_for(1s);
  directory_->answered(member_);
  directory_->timed_out(member_.id, began);
  EXPECT_FALSE(directory_->members().at(0).silent);
}

TEST_F(ObservedPeersTest, ALookupThatMissesAMemberCountsOnlyWithoutRecentReplies) {
  const auto silent_after_lookup = [this](core::Duration pause) {
    engine_.run_for(pause);
    core::spawn(coroutines_.context().get_executor(), directory_->renew({}, core::Deadline::max()));
    engine_.run_for(1ms);
    return directory_->members().at(0).silent;
  };
  directory_->answered(member_);
  EXPECT_FALSE(silent_after_lookup(1s));
  EXPECT_TRUE(silent_after_lookup(30s));
}

TEST_F(ObservedPeersTest, NobodyIsBlamedForWhatTheCallerDid) {
  EXPECT_FALSE(silent_after(core::fail(Errc::kCancelled)));
  EXPECT_FALSE(silent_after(core::fail(Errc::kTooLarge))) << "a request that was never sent";
  EXPECT_FALSE(silent_after(core::fail(Errc::kDeadlineExceeded), 0s)) << "it had no time at all";
}

}  // namespace
}  // namespace kadenza::distributed::placement
