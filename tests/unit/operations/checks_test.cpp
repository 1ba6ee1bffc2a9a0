// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/doctor/checks.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "problems.hpp"
#include "unit/distributed/domain/fixture.hpp"

namespace kadenza::operations {
namespace {

using distributed::domain::node;

/// Node 1 of a healthy cluster of three.
class DoctorChecks : public ::testing::Test {
 protected:
  DoctorChecks() {
    facts_.now = distributed::domain::kStart;
    cluster_.network.self = node(1);
    cluster_.network.settings.replicas = 3;
    cluster_.network.connectivity.reachability = core::Reachability::kReachable;
    for (std::uint8_t number = 1; number <= 3; ++number) {
      auto& member = cluster_.network.members.emplace_back();
      member.id = node(number);
      member.self = number == 1;
      cluster_.versions[member.id] = "1.0.0";
      cluster_.issuers.push_back(member.id);
      ++cluster_.storing_members;
    }
  }

  std::string problems() const { return problems_in(diagnose(facts_)); }

  NodeFacts facts_;
  ClusterFacts& cluster_ = facts_.cluster.emplace();
};

TEST_F(DoctorChecks, ErrorsComeFirst) {
  EXPECT_EQ(problems(), "");
  cluster_.versions[node(2)] = "1.1.0";
  facts_.sandbox_problem = "no seccomp";
  EXPECT_EQ(problems(), "error sandbox_check_failed, warning node_version_mismatch");
}

TEST_F(DoctorChecks, AnOutdatedMemberIsToBeUpgradedAndNotRestartedOrRemoved) {
  for (std::uint8_t number = 2; number <= 3; ++number) {
    cluster_.versions.erase(node(number));
    cluster_.warnings.push_back(
        {"old_release", node(number), core::message("member_release_outdated", "old")});
  }
  EXPECT_EQ(problems(), "warning member_release_outdated, warning member_release_outdated");
  for (const Finding& finding : diagnose(facts_)) {
    if (!finding.is_problem()) continue;
    EXPECT_EQ(finding.topic.kind, ProblemKind::kNodeOffline) << "so that it is notified, and status shows it";
    EXPECT_EQ(finding.remedy, finding.detail);
  }
}

TEST_F(DoctorChecks, FreeSpaceLimitsShrinkWithTheDisk) {
  constexpr std::uint64_t kMegabyte = 1'000'000;
  facts_.disks = {{"data", 1999 * kMegabyte, 100'000 * kMegabyte}};
  EXPECT_EQ(problems(), "warning disk_space_low");
  facts_.disks[0].available = 99 * kMegabyte;
  EXPECT_EQ(problems(), "error disk_space_low");
  facts_.disks[0].size = 990 * kMegabyte;
  EXPECT_EQ(problems(), "");
}

TEST_F(DoctorChecks, ADiskThatIsFullOnlyDuringARestoreNeedsNoMoreSpace) {
  facts_.audio_disk = core::DiskState::kFull;
  EXPECT_EQ(problems(), "warning audio_disk_full");
  facts_.is_full_only_for_readers = true;
  EXPECT_EQ(problems(), "warning audio_disk_full_attic_read");
  EXPECT_EQ(diagnose(facts_).front().remedy.value().id(), "remedy_attic_read");
}

TEST_F(DoctorChecks, WarnsTwoWeeksBeforeTheCertificateExpires) {
  facts_.https_end = facts_.now + std::chrono::days(14);
  EXPECT_EQ(problems(), "");
  facts_.now += std::chrono::seconds(1);
  EXPECT_EQ(problems(), "warning https_certificate_expiring");
  facts_.now += std::chrono::days(14);
  EXPECT_EQ(problems(), "error https_certificate_expired");
}

TEST_F(DoctorChecks, TellsAnOfflineMemberFromAStalledOne) {
  cluster_.versions.erase(node(2));
  EXPECT_EQ(problems(), "warning member_not_responding");
  cluster_.stalled[node(2)] = "timeout";
  EXPECT_EQ(problems(), "warning member_connection_stalled");
}

TEST_F(DoctorChecks, ALargeDiskIsLowAtAFiftieth) {
  facts_.disks = {{"data", 39'000'000'000, 2'000'000'000'000}};
  EXPECT_EQ(problems(), "warning disk_space_low");
  facts_.disks[0].available = 40'000'000'000;
  EXPECT_EQ(problems(), "");
}

TEST_F(DoctorChecks, SleepingLaptopsAreNoProblem) {
  cluster_.without_replicas = {node(2), node(3)};
  cluster_.versions = {{node(1), "1.0.0"}};
  EXPECT_EQ(problems(), "");
  facts_.health->unavailable.count = 1;
  facts_.health->nodes.emplace_back().stores = false;
  EXPECT_EQ(problems(), "warning songs_unavailable");
}

TEST_F(DoctorChecks, DeletingAFileWithoutABackupIsShownButNotTold) {
  facts_.health->lost.count = facts_.folders.deleted_without_copy = 1;
  facts_.lost_songs_were_deleted = true;
  EXPECT_EQ(problems(), "error songs_lost");
  EXPECT_FALSE(diagnose(facts_).front().is_told);
  facts_.lost_songs_were_deleted = false;
  EXPECT_TRUE(diagnose(facts_).front().is_told);
}

TEST_F(DoctorChecks, AnotherNodeGetsTimeToMarkItsDeletedFilesAsMissing) {
  const auto waits = [this] { return diagnose(facts_).front().delay > std::chrono::minutes(1); };
  facts_.health->lost.count = 1;
  EXPECT_FALSE(waits());
  facts_.lost_songs_left_folders = true;
  EXPECT_TRUE(waits());

  facts_.lost_songs_left_folders = false;
  facts_.health->lost.count = 0;
  facts_.health->lost_files.count = 1;
  EXPECT_EQ(problems(), "error held_files_lost");
  EXPECT_TRUE(waits());
}

TEST_F(DoctorChecks, ANodeThatLagsBehindAFriendsFolderDoesNotCallItsMusicLost) {
  facts_.health->lost.count = facts_.health->lost_files.count = 1;
  facts_.lost_songs_are_foreign = facts_.lost_files_are_foreign = true;
  for (const Finding& finding : diagnose(facts_)) {
    if (!finding.is_problem()) continue;
    EXPECT_EQ(finding.detail.id(), "foreign_files_without_copy");
    EXPECT_EQ(finding.topic.kind, ProblemKind::kOther);
    EXPECT_EQ(finding.delay, std::chrono::days(1));
  }
  facts_.lost_files_are_foreign = false;
  EXPECT_EQ(problems(), "error foreign_files_without_copy, error held_files_lost");
}

TEST_F(DoctorChecks, NeedsAnIssuerOnline) {
  cluster_.issuers = {node(2)};
  EXPECT_EQ(problems(), "warning single_issuer_online");
  cluster_.versions.erase(node(2));
  EXPECT_EQ(problems(), "error no_issuer_online, warning member_not_responding");
}

TEST_F(DoctorChecks, ASmallClusterIsFineUnlessMoreReplicasWereAskedFor) {
  facts_.health->by_copies = {0, 0, 5};
  EXPECT_EQ(problems(), "warning songs_too_few_copies");
  cluster_.storing_members = 2;
  EXPECT_EQ(problems(), "");
  cluster_.network.settings.replicas = 4;
  EXPECT_EQ(problems(), "warning fewer_nodes_than_replicas");
}

TEST_F(DoctorChecks, UnavailableSongsAreAnError) {
  facts_.health->unavailable.count = 1;
  EXPECT_EQ(problems(), "error songs_unavailable");
}

TEST_F(DoctorChecks, ARemovedNodeDoesNotBlameTheOthers) {
  cluster_.versions.erase(node(2));
  cluster_.warnings.push_back({"removed", node(1), core::message("node_removed", "Removed.")});
  EXPECT_EQ(problems(), "error node_removed");
}

}  // namespace
}  // namespace kadenza::operations
