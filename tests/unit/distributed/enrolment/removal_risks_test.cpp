// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/removal_risks.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "distributed/identity/authority.hpp"

namespace kadenza::distributed::enrolment {
namespace {

/// Three storing issuers, all online; the longest-standing one is to be removed.
class RemovalRisks : public ::testing::Test {
 protected:
  RemovalRisks() {
    for (int i = 0; i < 3; ++i) add_member();
    facts_.member = facts_.members.front();
  }

  Member& add_member() {
    const auto number = static_cast<std::uint8_t>(facts_.members.size());
    const core::NodeId id{{number}};
    facts_.online[id] = 0;
    facts_.members.push_back({id, "node" + std::to_string(number),
                              core::WallTime(std::chrono::seconds(number)), authority_, core::Digest{{1}},
                              true});
    return facts_.members.back();
  }

  bool warns_of(const char* words) const {
    const auto checked = check_removal(facts_);
    return !checked && checked.error().detail.contains(words) && checked.error().detail.contains("--yes");
  }

  identity::Certificate authority_ =
      identity::Authority::create(core::WallTime(std::chrono::seconds(1'800'000'000)))->certificate();
  RemovalFacts facts_;
};

TEST_F(RemovalRisks, AreAllListed) {
  EXPECT_TRUE(check_removal(facts_));
  facts_.songs = core::SongSet{.count = 15, .names = {{.title = "Rare"}}};
  facts_.online[facts_.member.id] = 2;
  EXPECT_TRUE(warns_of("15 (“Rare”, …)"));
  EXPECT_TRUE(warns_of("no other node has yet: 2"));
  facts_.songs = core::fail(core::Errc::kInternal, "broken");
  EXPECT_TRUE(warns_of("could not be counted (broken)"));
}

TEST_F(RemovalRisks, HalfOfTheStoringNodesIsNoMajority) {
  facts_.online.erase(facts_.member.id);
  add_member().stores = false;
  facts_.online.erase(facts_.members.back().id);
  EXPECT_TRUE(check_removal(facts_));
  facts_.members.back().stores = true;
  EXPECT_TRUE(warns_of("offline: node0, node3"));
}

TEST_F(RemovalRisks, TheNextIssuerMustHaveTheWebAuthority) {
  facts_.members[1].web_authority.reset();
  EXPECT_TRUE(check_removal(facts_));
  facts_.members[1].web_authority = core::Digest{{2}};
  EXPECT_TRUE(warns_of("web authority")) << "it has missed a rotation";
  for (Member& member : facts_.members) member.web_authority.reset();
  EXPECT_TRUE(check_removal(facts_));
  facts_.web_root = core::Digest{{1}};
  EXPECT_TRUE(warns_of("web authority")) << "the first release publishes no fingerprint";
}

}  // namespace
}  // namespace kadenza::distributed::enrolment
