// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/reference_store.hpp"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "store_folder.hpp"

namespace kadenza::services::blobs {
namespace {

class References : public StoreFolder {
 protected:
  References() {
    std::ofstream(root_ / "0") << "0";
    reopen();
  }
  void reopen(core::Duration tick = std::chrono::seconds(1)) {
    store_.reset();
    store_ = ReferenceStore::open(log_, tick).value();
  }
  Reference reference(int number) const {
    const auto name = std::to_string(number);
    return {core::sha256(name), name.size(), {root_, name}};
  }

  const std::filesystem::path log_ = root_ / "references.log";
  std::unique_ptr<ReferenceStore> store_;
};

TEST_F(References, ADamagedLogLosesOnlyTheDamagedEntries) {
  for (int number = 0; number < 4; ++number) ASSERT_TRUE(store_->add(reference(number)));
  store_.reset();
  const auto entry = std::filesystem::file_size(log_) / 4;
  std::fstream(log_).seekp(static_cast<std::streamoff>(entry + 5)).put('\x7f');
  std::filesystem::resize_file(log_, 4 * entry - 3);
  reopen();
  ASSERT_TRUE(store_->add(reference(4)));
  reopen();
  for (int number = 0; number < 5; ++number)
    EXPECT_EQ(store_->contains(reference(number).digest), number % 2 == 0) << number;
}

TEST_F(References, RecheckTakesTheFailedFilesInTurn) {
  constexpr int kLast = ReferenceStore::kRecheckedMax * 3 / 2;
  for (int number = 1; number <= kLast; ++number) {
    ASSERT_TRUE(store_->add(reference(number)));
    ASSERT_FALSE(ReferenceStore::Reader(*store_, reference(number).digest).open());
  }
  std::ofstream(root_ / std::to_string(kLast)) << kLast;
  store_->recheck();
  EXPECT_EQ(store_->state(reference(kLast).digest), ReferenceState::kUnavailable);
  store_->recheck();
  EXPECT_EQ(store_->state(reference(kLast).digest), ReferenceState::kAvailable);
}

TEST_F(References, TheLogIsCompactedWhenMostOfItIsDead) {
  ASSERT_TRUE(store_->add(reference(0)));
  const auto one = std::filesystem::file_size(log_);
  for (int number = 1; number <= 1000; ++number) {
    ASSERT_TRUE(store_->add(reference(number)));
    ASSERT_TRUE(store_->remove(reference(number).digest, reference(number).file));
  }
  reopen();
  EXPECT_EQ(std::filesystem::file_size(log_), one);
  EXPECT_FALSE(store_->contains(reference(1).digest));
  EXPECT_TRUE(ReferenceStore::Reader(*store_, reference(0).digest).open());
}

TEST_F(References, AHungReadReleasesItsCallerAndTheFolderIsOfflineUntilItEnds) {
  reopen(std::chrono::milliseconds(50));
  const auto digest = reference(0).digest;
  ASSERT_TRUE(store_->add(reference(0)));
  const auto opened = ReferenceStore::Reader(*store_, digest).open().value();
  std::promise<void> answer;
  const auto hung = opened.file.run([answered = answer.get_future().share()](int) {
    answered.wait();
    return core::Result<void>();
  });
  EXPECT_EQ(hung.error().detail.id(), "library_folder_offline");
  while (store_->state(digest) != ReferenceState::kUnavailable) std::this_thread::yield();
  EXPECT_EQ(ReferenceStore::Reader(*store_, digest).open().error().code, core::Errc::kUnavailable);
  answer.set_value();
  while (store_->state(digest) != ReferenceState::kAvailable) std::this_thread::yield();
}

}  // namespace
}  // namespace kadenza::services::blobs
