// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/scrub/scrub.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iostream>
#include <map>
#include <string>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/maintenance_time.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "support/manual_clock.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::services::library {
namespace {

using namespace std::chrono_literals;
using std::chrono::days;

/// A USB 2 disk of 30 MB/s and 15 ms a file, in virtual time, which begins at the time of maintenance.
class ScrubbedDisk : public ::testing::Test, ScrubTarget, core::Timers {
 protected:
  struct File {
    std::uint64_t size = 0;
    int reads = 0;  ///< to its end
    core::Result<void> result = {};
  };

  ScrubbedDisk() { clock_.elapsed += core::until_maintenance(clock_.wall_now()); }

  void fill(int count, std::uint64_t size) {
    for (int i = 0; i < count; ++i) files_[core::SongId{core::sha256(std::to_string(i)).bytes}].size = size;
  }

  /// Starts the node, and kills it after `time`.
  void run_for(core::Duration time) {
    end_ = clock_.now() + time;
    boost::asio::io_context io;
    auto ended = core::spawn_future(io.get_executor(), run_scrub(*this, clock_, *this, {period_}, saved_));
    io.run();
    EXPECT_THROW(ended.get(), Killed);
  }

  std::int64_t files_read(int times) const {
    return std::ranges::count_if(files_, [times](const auto& file) { return file.second.reads == times; });
  }

  /// Of the busiest day: from the time of maintenance to the last read.
  double hours_awake() const { return std::chrono::duration<double>(awake_) / 1h; }

  testing::ManualClock clock_;
  core::Duration period_ = days(30), busy_{};
  std::map<core::SongId, File> files_;
  bool corruption_seen_ = false, playing_ = false, mounted_ = true;
  ScrubState saved_;
  ScrubStatus status_;

 private:
  struct Killed {};

  core::Task<void> sleep_until(core::Instant when) override {
    clock_.elapsed = std::max(clock_.now(), std::min(when, end_)).time_since_epoch();
    if (clock_.now() >= end_) throw Killed();
    co_return;
  }

  core::Task<core::Result<std::vector<core::Song>>> records(std::optional<core::SongId> after,
                                                            std::size_t limit) override {
    if (!mounted_) co_return core::fail(core::Errc::kUnavailable);
    std::vector<core::Song> page;
    for (auto file = after ? files_.upper_bound(*after) : files_.begin();
         file != files_.end() && page.size() < limit; ++file) {
      auto& song = page.emplace_back();
      song.id = file->first;
      song.audio.bytes = song.id.bytes;
      song.size = file->second.size;
    }
    co_return page;
  }

  core::Task<core::Result<void>> verify(core::SongId id, std::uint64_t first, std::uint64_t count) override {
    File& file = files_.at(id);
    const auto took = std::chrono::microseconds(count * core::kChunkBytes / 30) + (first == 0 ? 15ms : 0ms);
    clock_.elapsed += took;
    busy_ += took;
    if ((first + count) * core::kChunkBytes >= file.size) {
      ++file.reads;
      awake_ = std::max<core::Duration>(awake_, days(1) - core::until_maintenance(clock_.wall_now()));
    }
    co_return file.result;
  }

  core::Task<void> save(ScrubState state) override {
    saved_ = std::move(state);
    co_return;
  }
  void report(const ScrubStatus& status) override { status_ = status; }
  bool is_playing() const override { return playing_; }
  bool take_corruption_seen() override { return corruption_seen_; }

  core::Instant end_;
  core::Duration awake_{};
};

TEST_F(ScrubbedDisk, TwoTerabytesAreReadOnceAPeriodAndLeaveTheDiskIdle) {
  fill(60'000, 33'333'334);
  const auto began = clock_.wall_now();
  run_for(days(30) - 1h);
  EXPECT_EQ(files_read(1), 60'000);
  EXPECT_EQ(status_.verified_since, began);
  EXPECT_LT(hours_awake(), 1);
  std::cout << "hours without a read on the busiest day: " << 24 - hours_awake() << '\n';
}

TEST_F(ScrubbedDisk, ACorruptCopyHasAllFilesReadAtOnceButOnlyOnceAPeriod) {
  fill(3000, 30'000'000);
  corruption_seen_ = true;
  run_for(days(20));
  EXPECT_EQ(files_read(0) + files_read(1), 0);
  EXPECT_EQ(status_.passes, 2U);
}

TEST_F(ScrubbedDisk, RestartsContinueThePass) {
  fill(3000, 30'000'000);
  run_for(70s);  // so on each day it is killed 10 s, or 10 files, after it has saved its position
  for (int start = 0; start < 59 && status_.passes == 0; ++start) run_for(12h);
  EXPECT_EQ(files_read(0), 0);
  EXPECT_GT(files_read(1), 3000 - 30 * 10);
  EXPECT_GT(clock_.elapsed, days(29));
}

TEST_F(ScrubbedDisk, AMachineThatRunsOnceAWeekCatchesUp) {
  fill(3000, 1'000'000);
  for (int week = 0; week < 6; ++week) {
    run_for(1h);
    clock_.elapsed += days(7);
  }
  EXPECT_EQ(files_read(1), 3000);
}

TEST_F(ScrubbedDisk, AClockThatWasAheadDoesNotStopIt) {
  fill(3000, 1'000'000);
  saved_.scheduled = clock_.wall_now() + days(400);
  run_for(days(30) - 1h);
  EXPECT_EQ(files_read(1), 3000);
}

TEST_F(ScrubbedDisk, ItYieldsToPlaybackAndStillEndsAfterThreeHours) {
  fill(3000, 30'000'000);
  period_ = days(1);
  playing_ = true;
  run_for(20h);
  EXPECT_NEAR(hours_awake(), 3, 0.01);
  EXPECT_LT(busy_, 37min);
  run_for(20h);
  EXPECT_EQ(files_read(0), 0);
}

TEST_F(ScrubbedDisk, APeriodUnderADayReadsEverythingEachTime) {
  fill(100, 1'000'000);
  period_ = 1h;
  run_for(150min);
  EXPECT_EQ(files_read(3), 100);
}

TEST_F(ScrubbedDisk, WhatCouldNotBeReadIsNotCalledVerified) {
  fill(10, 1000);
  mounted_ = false;
  run_for(days(40));
  EXPECT_EQ(status_.passes, 0U);
  mounted_ = true;
  files_.begin()->second.result = core::fail(core::Errc::kUnavailable);
  run_for(1h);
  EXPECT_EQ(status_.skipped, 1U);
  EXPECT_EQ(status_.verified_since, core::WallTime());
}

TEST_F(ScrubbedDisk, ACorruptFileIsReadAtEachStartUntilItIsRepaired) {
  fill(3000, 1'000'000);
  File& file = files_.begin()->second;
  file.result = core::fail(core::Errc::kCorrupted);
  run_for(1h);
  run_for(1h);
  file.result = {};
  run_for(1h);
  run_for(1h);
  EXPECT_EQ(file.reads, 3);
}

TEST(ScrubStateFile, IsReadBackOrIgnored) {
  const testing::TemporaryFolder folder;
  const auto file = folder.path() / "scrub";
  const ScrubState state{1, 2, core::WallTime(3ms), core::WallTime(4ms), core::WallTime(5ms),
                         6, 7, {core::SongId()}};
  ASSERT_TRUE(save_scrub_state(file, state));
  EXPECT_EQ(load_scrub_state(file), state);
  for (const char* text : {"", "1 2 x", "65536 0 0 0 0 0 0", "1 0 0 0 9223372036854775807 0 0"}) {
    std::ofstream(file) << text;
    EXPECT_EQ(load_scrub_state(file), ScrubState()) << text;
  }
}

}  // namespace
}  // namespace kadenza::services::library
