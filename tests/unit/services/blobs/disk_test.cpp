// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/disk.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <thread>

#include <gtest/gtest.h>

#include "store_folder.hpp"

namespace kadenza::services::blobs {
namespace {

using core::DiskState;

class HangingDisk : public ::testing::Test {
 protected:
  HangingDisk() {
    disk_->start([this](Disk::Probe) {
      ++probes_;
      probes_hang_.wait(true);
      return DiskState::kWorking;
    });
  }
  ~HangingDisk() override { disk_->stop(); }

  static void release(std::atomic<bool>& hangs) {
    hangs = false;
    hangs.notify_all();
  }
  core::Result<void> write() {
    return disk_->run(Disk::Access::kWrite, [this] {
      ++writes_;
      writes_hang_.wait(true);
      return core::Result<void>();
    });
  }
  void wait_for_probes(int count) {
    for (const int wanted = probes_ + count; probes_ < wanted;)
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }

  std::atomic<bool> probes_hang_ = false, writes_hang_ = false;
  std::atomic<int> probes_ = 0, writes_ = 0;
  const std::shared_ptr<Disk> disk_ =
      std::make_shared<Disk>(Disk::Options{.separate = true, .tick = std::chrono::milliseconds(150)});
};

TEST_F(HangingDisk, ASlowCallSucceedsWhileProbesDo) {
  writes_hang_ = true;
  auto written = std::async(std::launch::async, [this] { return write(); });
  wait_for_probes(10);
  release(writes_hang_);
  EXPECT_TRUE(written.get());
}

TEST_F(HangingDisk, ReleasesCallersAndIsNotUsedUntilTheirCallsHaveEnded) {
  writes_hang_ = true;
  auto written = std::async(std::launch::async, [this] { return write(); });
  while (writes_ == 0) std::this_thread::yield();
  probes_hang_ = true;
  EXPECT_EQ(written.get().error().detail.id(), "disk_not_responding");
  EXPECT_EQ(write().error().code, core::Errc::kUnavailable);
  EXPECT_EQ(writes_, 1);

  release(probes_hang_);
  wait_for_probes(2);
  EXPECT_EQ(disk_->state(), DiskState::kNotResponding);
  release(writes_hang_);
  while (disk_->state() != DiskState::kWorking) std::this_thread::yield();
  EXPECT_TRUE(write());
}

using UnpluggedDisk = StoreFolder;

TEST_F(UnpluggedDisk, HasNoMissingFilesAndIsOpenedAgainWhenItReturns) {
  namespace fs = std::filesystem;
  fs::create_directory(root_ / "mount");
  fs::create_directory_symlink(root_ / "mount", root_ / "link");
  auto blobs = BlobStore::open({.folder = root_ / "link"});
  const auto bytes = random_bytes(1000);
  const auto digest = blobs->put(bytes)->digest;
  auto interrupted = blobs->stage();

  fs::copy(root_ / "mount", root_ / "elsewhere", fs::copy_options::recursive);
  fs::remove_all(root_ / "mount");
  fs::create_directory(root_ / "mount");
  EXPECT_EQ(blobs->open_blob(digest).error().detail.id(), "disk_missing");
  EXPECT_FALSE(blobs->has(digest));
  EXPECT_EQ(blobs->put(bytes).error().code, core::Errc::kUnavailable);
  EXPECT_TRUE(fs::is_empty(root_ / "mount"));

  fs::rename(root_ / "elsewhere", root_ / "mount");
  EXPECT_TRUE(core::is_writable(blobs->disk()->probe(Disk::Probe::kLook)));
  EXPECT_EQ(blobs->read_all(digest, bytes.size()), bytes);
  EXPECT_FALSE(interrupted->commit()) << "its file is on the old mount";
  EXPECT_TRUE(blobs->put(random_bytes(1000, 2)));
}

}  // namespace
}  // namespace kadenza::services::blobs
