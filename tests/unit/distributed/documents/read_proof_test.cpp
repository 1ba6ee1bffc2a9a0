// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/read_proof.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "distributed/placement/order.hpp"

namespace kadenza::distributed::documents {
namespace {

/// One letter per member, in the order of the full preference list. It replied with a (c)opy, (e)mpty, or
/// empty and (u)nsynchronised; it is (s)ilent; or the preference list has (f)orgotten it.
Proof proof(std::string_view members, bool past_grace = false, const cluster::Settings& settings = {}) {
  const placement::Partition partition{};
  ReadReplies read;
  read.past_grace = past_grace;
  for (std::size_t i = 0; i < members.size(); ++i)
    read.members.push_back(
        {.id = {core::sha256(std::to_string(i)).bytes}, .endpoint = {}, .capacity_class = 5});
  const auto ranked = placement::order(partition, read.members, 40);
  for (std::size_t i = 0; i < members.size(); ++i) {
    const char state = members[i];
    if (state != 'f') read.order.push_back({.contact = ranked[i], .silent = state == 's'});
    if (state != 'f' && state != 's') read.replies.push_back({ranked[i].id, state == 'c', state != 'u'});
  }
  return proof_of(read, partition, settings);
}

/// One letter per other member, in the order of the preference list: this node has caught up with it (y) or
/// not.
bool synchronised(std::string_view others, bool began_empty = false, const cluster::Settings& settings = {}) {
  const placement::Partition partition{};
  std::vector<kademlia::Contact> members;
  members.reserve(others.size());
  for (std::size_t i = 0; i < others.size(); ++i)
    members.push_back({.id = {core::sha256(std::to_string(i)).bytes}, .endpoint = {}, .capacity_class = 5});
  const auto ranked = placement::order(partition, members, 40);
  CatchUp catch_up{.with = {}, .began_empty = began_empty};
  for (std::size_t i = 0; i < others.size(); ++i) {
    if (others[i] == 'y') catch_up.with.insert(ranked[i].id);
  }
  return is_synchronised(catch_up, {}, members, partition, settings);
}

TEST(ReadProof, ANodeIsSynchronisedWhenTheNodesThatItMissedCannotHaveAllCopies) {
  EXPECT_FALSE(synchronised("--"));
  EXPECT_TRUE(synchronised("-y"));
  EXPECT_TRUE(synchronised("--yy"));
  EXPECT_FALSE(synchronised("---y"));
  EXPECT_FALSE(synchronised("y--y-y")) << "the first may have joined since the write";
  EXPECT_TRUE(synchronised("y--yyy---")) << "the last three have no part in this partition";
}

TEST(ReadProof, ANewDiskMustHaveCaughtUpWithOneMoreNode) {
  EXPECT_FALSE(synchronised("--yy", true)) << "its old disk may have had the third copy";
  EXPECT_TRUE(synchronised("-yyy", true));
  EXPECT_FALSE(synchronised("--yy", true, {.write_quorum = 1}));
  EXPECT_TRUE(synchronised("-yyy", true, {.write_quorum = 1}));
}

TEST(ReadProof, WhileReplicasAreRaisedADocumentMayHaveTheOldNumberOfCopies) {
  const cluster::Settings raised{.replicas = 3, .previous_replicas = 2, .previous_write_quorum = 2};
  EXPECT_FALSE(synchronised("--yy", false, raised));
  EXPECT_TRUE(synchronised("-yyy", false, raised));
  const cluster::Settings lowered{.replicas = 2, .previous_replicas = 3, .previous_write_quorum = 2};
  EXPECT_TRUE(synchronised("--yy", false, lowered)) << "writes still go to three";
}

TEST(ReadProof, FewerMissingMembersThanAWriteQuorumHideNothing) {
  EXPECT_EQ(proof("u"), Proof::kComplete);
  EXPECT_EQ(proof("uuu"), Proof::kComplete);
  EXPECT_EQ(proof("es"), Proof::kComplete);
  EXPECT_EQ(proof("seu"), Proof::kComplete);
  EXPECT_EQ(proof("fueee"), Proof::kComplete);
}

TEST(ReadProof, ANodeThatIsNoReplicaCannotVouchForTheOnlyReplicaThatReplied) {
  EXPECT_EQ(proof("sue", false, {.replicas = 2}), Proof::kNone);
  EXPECT_EQ(proof("seu", false, {.replicas = 2}), Proof::kComplete);
}

TEST(ReadProof, ALoneNodeProvesNothing) {
  EXPECT_EQ(proof("uf"), Proof::kNone);
  EXPECT_EQ(proof("uff"), Proof::kNone);
  EXPECT_EQ(proof("ess"), Proof::kLastKnown);
  EXPECT_EQ(proof("cff", true), Proof::kLastKnown);
}

TEST(ReadProof, AMinorityProvesNothingEvenIfItHasTheReplicas) {
  EXPECT_EQ(proof("eesss"), Proof::kLastKnown);
  EXPECT_EQ(proof("ccfff", true), Proof::kLastKnown);
  EXPECT_EQ(proof("fffee", true), Proof::kNone);
}

TEST(ReadProof, NeitherHalfOfAnEvenSplitProvesAnything) {
  for (const bool past_grace : {false, true}) {
    for (const auto* half : {"ccss", "sscc", "eess", "ccff", "ffce", "cccsss", "ssscce"}) {
      EXPECT_EQ(proof(half, past_grace), Proof::kLastKnown) << half;
      EXPECT_EQ(proof(half, past_grace, {.write_quorum = 1}), Proof::kLastKnown) << half;
    }
  }
  EXPECT_EQ(proof("ccse"), Proof::kComplete);
  EXPECT_EQ(proof("ccssee"), Proof::kComplete);
}

TEST(ReadProof, HalfIsEnoughIfTheOtherHalfHasNoWriteQuorum) {
  EXPECT_EQ(proof("ccss", false, {.write_quorum = 3}), Proof::kComplete);
}

TEST(ReadProof, APairStaysAvailableWithOneNodeOff) {
  for (const auto* pair : {"cs", "sc", "cf", "fe"}) {
    EXPECT_EQ(proof(pair), Proof::kComplete) << pair;
    EXPECT_EQ(proof(pair, false, {.write_quorum = 1}), Proof::kComplete) << pair;
  }
}

TEST(ReadProof, EmptyFallbackReplicasProveNothingEvenInAMajority) {
  EXPECT_EQ(proof("fffeeee", true), Proof::kNone);
  EXPECT_EQ(proof("sseee"), Proof::kLastKnown);
  EXPECT_EQ(proof("ffeee"), Proof::kLastKnown);
}

TEST(ReadProof, AnEmptyReplicaThatARaiseOfRAddedProvesNothingAlone) {
  const cluster::Settings raised{.replicas = 3, .previous_replicas = 2, .previous_write_quorum = 2};
  EXPECT_EQ(proof("ssef", false, raised), Proof::kNone);
  EXPECT_EQ(proof("sesf", false, raised), Proof::kLastKnown);
  EXPECT_EQ(proof("seee", false, raised), Proof::kComplete);
}

TEST(ReadProof, AMajorityNeedsAReadQuorumOfSynchronisedReplicas) {
  EXPECT_EQ(proof("seese"), Proof::kComplete);
  EXPECT_EQ(proof("seuse"), Proof::kLastKnown);
  EXPECT_EQ(proof("sscce"), Proof::kComplete);
}

TEST(ReadProof, ReplicasThatRepairHasReplacedAreNotAwaited) {
  EXPECT_EQ(proof("ffeee", true), Proof::kComplete);
  EXPECT_EQ(proof("sseee", true), Proof::kLastKnown);
}

TEST(ReadProof, OneOfTwoNodesIsEnoughWithAWriteQuorumOfOne) {
  EXPECT_EQ(proof("es", false, {.write_quorum = 1}), Proof::kComplete);
  EXPECT_EQ(proof("uf", false, {.write_quorum = 1}), Proof::kNone);
}

}  // namespace
}  // namespace kadenza::distributed::documents
