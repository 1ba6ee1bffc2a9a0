// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/pending.hpp"

#include <filesystem>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "core/replace_file.hpp"
#include "support/temporary_folder.hpp"
#include "unit/distributed/domain/fixture.hpp"

namespace kadenza::operations {
namespace {

using distributed::cluster::ClusterState;
using distributed::domain::kStart;

/// A node whose own cluster has one user joins another cluster.
class PendingJoinTest : public ::testing::Test {
 protected:
  PendingJoinTest() {
    own_.cluster.bytes.fill(1);
    own_.users.put("admin", "hash", {1, 1});
    other_.cluster.bytes.fill(2);
  }

  core::Result<void> begin() { return begin_join(folder_.path(), own_, other_, kStart); }
  core::Result<std::optional<PendingJoin>> load() {
    return PendingJoin::load(folder_.path(), other_, kStart);
  }

  testing::TemporaryFolder folder_;
  const std::filesystem::path marker_ = folder_.path() / PendingJoin::kFile;
  ClusterState own_, other_;
};

TEST_F(PendingJoinTest, AnInterruptedJoinBlocksAPlainStartAndKeepsItsAccounts) {
  EXPECT_TRUE(check_not_joining(folder_.path()));
  ASSERT_TRUE(begin());
  EXPECT_FALSE(check_not_joining(folder_.path()));

  other_.cluster.bytes.fill(3);
  ASSERT_TRUE(begin_join(folder_.path(), std::nullopt, other_, kStart));
  const PendingJoin join = load().value().value();
  EXPECT_EQ(join.accounts.cluster, other_.cluster);
  EXPECT_NE(join.accounts.users.find("admin"), nullptr);
  EXPECT_FALSE(join.was_standalone);
  EXPECT_TRUE(join.needs_member);
}

TEST_F(PendingJoinTest, RejoiningTheSameClusterBringsNoAccounts) {
  other_.cluster = own_.cluster;
  ASSERT_TRUE(begin());
  EXPECT_FALSE(load().value());
}

TEST_F(PendingJoinTest, TheEmptyMarkerOfEarlierReleasesIsPlannedAndSaved) {
  ASSERT_TRUE(core::replace_file(marker_, "", 0600));
  EXPECT_TRUE(load().value().value().was_standalone);
  EXPECT_GT(file_size(marker_), 0U);
}

TEST_F(PendingJoinTest, ACorruptMarkerIsNotOverwritten) {
  ASSERT_TRUE(core::replace_file(marker_, "junk", 0600));
  const auto refused = begin();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::kCorrupted);
  EXPECT_EQ(file_size(marker_), 4U);
}

}  // namespace
}  // namespace kadenza::operations
