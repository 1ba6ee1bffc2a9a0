// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/write_history.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace kadenza::sim {
namespace {

class Histories : public ::testing::Test {
 protected:
  /// Takes a second, and begins a second after the last one. Each has its own process unless it names one.
  void write(WriteHistory::Write what, bool acknowledged = true, std::uint64_t process = 0) {
    const auto id = history.begin(std::move(what), process != 0 ? process : ++processes, tick());
    history.end(id, acknowledged, tick(), spread);
  }
  core::Instant tick() { return now += std::chrono::seconds(1); }
  bool may_end_as(const std::string& value) const { return !history.rejects_outcome("name", value); }
  bool may_read(const std::string& value) const { return !history.rejects_read("name", value); }

  WriteHistory history;
  core::Instant now;
  core::Duration spread{};
  std::uint64_t processes = 100;
};

TEST_F(Histories, AValueIsEmptyOrOneThatWasWritten) {
  EXPECT_TRUE(may_end_as(""));
  write({"other", "a"});
  EXPECT_FALSE(may_end_as("a"));
  EXPECT_FALSE(may_read("a"));
}

TEST_F(Histories, TheLastAcknowledgedWriteWinsWithRightClocks) {
  write({"name", "a"});
  EXPECT_FALSE(may_end_as(""));
  write({"name", ""});
  EXPECT_FALSE(may_end_as("a"));
  EXPECT_TRUE(may_end_as(""));
}

TEST_F(Histories, AFailedWriteMayTakeEffectUntilItIsSuperseded) {
  write({"name", "a"});
  write({"name", "b"}, false);
  EXPECT_TRUE(may_end_as("a"));
  EXPECT_TRUE(may_end_as("b"));
  write({"name", "c"});
  EXPECT_FALSE(may_end_as("b"));
}

TEST_F(Histories, EitherOfTwoOverlappingWritesMayWin) {
  const auto slow = history.begin({"name", "a"}, 1, tick());
  write({"name", "b"});
  history.end(slow, true, tick(), spread);
  EXPECT_TRUE(may_end_as("a"));
  EXPECT_TRUE(may_end_as("b"));
}

TEST_F(Histories, WithWrongClocksAWriteBeatsOnlyThoseThatItSaw) {
  spread = std::chrono::days(20);
  write({"name", "a"});
  write({"name", "b"});
  write({"name", "c"}, true, 1);
  write({.key = "name", .value = "d", .saw = "a"}, true, 1);
  EXPECT_FALSE(may_end_as("a"));
  EXPECT_TRUE(may_end_as("b"));
  EXPECT_FALSE(may_end_as("c")) << "the same process wrote it";

  history.settle();
  history.expect_no_faults();
  write({"name", "e"});
  EXPECT_FALSE(may_end_as("b"));
  EXPECT_FALSE(may_end_as("d"));
}

TEST_F(Histories, ADeletionIsFinal) {
  write({.key = "name", .is_final = true});
  write({"name", "a"});
  EXPECT_FALSE(may_end_as("a"));
  EXPECT_TRUE(may_end_as(""));
}

TEST_F(Histories, AReadMayMissOnlyWhatIsNotSettled) {
  write({"name", "a"});
  EXPECT_TRUE(may_read(""));
  history.settle();
  write({"name", "b"});
  EXPECT_FALSE(may_read(""));
  EXPECT_TRUE(may_read("a"));
  EXPECT_TRUE(may_read("b"));
}

}  // namespace
}  // namespace kadenza::sim
