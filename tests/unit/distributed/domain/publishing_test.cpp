// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/publishing.hpp"

#include <chrono>
#include <cstdint>

#include <gtest/gtest.h>

#include "distributed/domain/links.hpp"
#include "fixture.hpp"

namespace kadenza::distributed::domain {
namespace {

using namespace std::chrono_literals;

TEST(Publishing, ANodeAddsItselfAndReplacesItsFormerAddressWithoutABudget) {
  EXPECT_EQ(plan_addresses({.published = {"b"}, .own = "a"}), (AddressPlan{{"a", "b"}}));
  EXPECT_EQ(plan_addresses({.published = {"b", "a"}, .own = "a"}), std::nullopt);
  EXPECT_EQ(plan_addresses({.published = {"a"}, .dead = {"a"}, .own = "c", .former = "a", .single = true}),
            (AddressPlan{{"c"}}));
}

TEST(Publishing, AnotherAddressGoesOnlyAfterAFailedProbeAndWithinTheBudget) {
  AddressFacts facts{.published = {"a", "b"}, .may_evict = true};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
  facts.dead = {"b"};
  EXPECT_EQ(plan_addresses(facts), (AddressPlan{{"a"}, true}));
  facts.may_evict = false;
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
}

TEST(Publishing, ASingleAddressIsTakenOverOnlyFromADeadNode) {
  AddressFacts facts{.published = {"b"}, .own = "a", .single = true, .may_evict = true};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
  facts.dead = {"b"};
  EXPECT_EQ(plan_addresses(facts), (AddressPlan{{"a"}, true}));
  facts.may_evict = false;
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
}

TEST(Publishing, TheLastAddressIsNeverRemoved) {
  AddressFacts facts{.published = {"a", "b"}, .dead = {"a", "b"}, .may_evict = true};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
  facts.may_detect = true;
  EXPECT_EQ(plan_addresses(facts), AddressPlan());
}

TEST(Publishing, AFormerAddressStaysWhenAnotherMemberServesThere) {
  AddressFacts facts{.published = {"a", "b"}, .former = "a"};
  EXPECT_EQ(plan_addresses(facts), (AddressPlan{{"b"}}));
  facts.claimed = {"a"};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
}

TEST(Publishing, AnUntestedNodeKeepsItsOwnHomeAndDisplacesOthersOnlyWithReason) {
  AddressFacts facts{.published = {"a", "b"},
                     .dead = {"a"},
                     .claimed = {"b"},
                     .may_evict = true,
                     .may_detect = true,
                     .set_here = true};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
  facts.dead = {"b"};
  EXPECT_EQ(plan_addresses(facts), (AddressPlan{{"a"}, true}));
  facts.dead = {"a", "b"};
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
  facts.was_reachable = true;
  EXPECT_EQ(plan_addresses(facts), (AddressPlan{{}, true}));
  facts.may_evict = false;
  EXPECT_EQ(plan_addresses(facts), std::nullopt);
}

TEST(Publishing, AnyUntestedNodeReplacesADeadAddressButOnlyTheFirstFillsANewName) {
  EXPECT_EQ(plan_addresses({.published = {"a"}, .dead = {"a"}, .may_detect = true}), AddressPlan());
  EXPECT_EQ(plan_addresses({.may_detect = true}), std::nullopt);
  EXPECT_EQ(plan_addresses({.may_detect = true, .set_here = true}), AddressPlan());
}

TEST(Publishing, NodeNamesLeaveOtherRecordsAlone) {
  const auto label = [](std::uint8_t of, const char* address) { return node_label(node(of), address); };
  const AddressRecords existing{{"", {"11.0.0.1"}},
                                {"www", {"11.0.0.9"}},
                                {label(1, "11.0.0.1"), {"11.0.0.1"}},
                                {label(1, "10.0.0.1"), {"10.0.0.1"}},
                                {label(2, "11.0.0.2"), {"11.0.0.2"}},
                                {label(3, "11.0.0.3"), {"11.0.0.3"}}};
  EXPECT_EQ(
      plan_node_names(existing, node(1), {"11.0.0.7", "10.0.0.1"}, {node(3)}),
      (AddressRecords{
          {label(1, "11.0.0.1"), {}}, {label(1, "11.0.0.7"), {"11.0.0.7"}}, {label(3, "11.0.0.3"), {}}}));
}

TEST(Publishing, ADayOfFlappingLeavesQuotaForRenewal) {
  State state;
  state.members = 3;
  int changes = 0;
  for (core::WallTime now = kStart; now < kStart + 24h; now += 1min) {
    for (std::uint8_t i = 0; i < 3; ++i) {
      for (const bool eviction : {true, false}) {
        if (!(eviction ? may_evict : may_update)(state, node(i), now)) continue;
        record_change(state.ledgers[node(i)], eviction, now);
        ++changes;
      }
    }
  }
  EXPECT_LT(changes, 280);
  EXPECT_TRUE(may_evict(state, node(0), kStart + 25h));
  EXPECT_TRUE(may_update(state, node(0), kStart + 25h));
}

TEST(Publishing, TheProvidersRetryAfterHoldsAllNodesUnlessItsClockWasWrong) {
  State state;
  state.ledgers[node(1)].set_provider_retry_at_ms(to_ms(kStart + 2h));
  state.ledgers[node(2)].set_provider_retry_at_ms(to_ms(kStart + 2000h));
  EXPECT_EQ(provider_hold(state, kStart), kStart + 2h);
  EXPECT_EQ(provider_hold(state, kStart + 2h), std::nullopt);
}

TEST(Ipv6Addresses, ANodeReplacesItsOwnAndMayRemoveTheLast) {
  EXPECT_EQ(plan_ipv6_addresses({}), std::nullopt);
  EXPECT_EQ(plan_ipv6_addresses({.published = {"a", "b"}, .own = "c", .former = "a"}),
            (AddressPlan{{"b", "c"}}));
  EXPECT_EQ(plan_ipv6_addresses({.published = {"a"}, .own = "a", .former = "a"}), std::nullopt);
  EXPECT_EQ(plan_ipv6_addresses({.published = {"b"}, .own = "a", .single = true}), std::nullopt);
  EXPECT_EQ(plan_ipv6_addresses({.published = {"b"}, .dead = {"b"}}), std::nullopt);
  EXPECT_EQ(plan_ipv6_addresses({.published = {"b"}, .dead = {"b"}, .may_evict = true}),
            AddressPlan{.evicts = true});
}

TEST(Ipv6Addresses, OnlyStablePublicOnesCount) {
  EXPECT_EQ(stable_ipv6_addresses("20010db8000000000000000000000001 02 40 00 01 eth0\n"
                                  "20010db8000000000000000000000002 02 40 00 20 eth0\n"
                                  "fd000000000000000000000000000003 02 40 00 80 eth0\n"
                                  "20010db8000000000000000000000004 02 40 00 00 eth0\n"),
            RecordValues{"2001:db8::4"});
}

TEST(LinkBases, OneThatIsKnownToWorkComesFirst) {
  using Bases = std::vector<LinkBase>;
  EXPECT_EQ(link_bases({.outside = true, .at_home = true}, "d", "n", "a"), (Bases{{"d", "anywhere"}}));
  EXPECT_EQ(link_bases({.outside = true}, "d", "n", "a"),
            (Bases{{"d", "outside"}, {"n", "home"}, {"a", "home_untrusted"}}));
  EXPECT_EQ(link_bases({.untested = true}, "d", "", "a"),
            (Bases{{"a", "home_untrusted"}, {"d", "untested"}}));
}

}  // namespace
}  // namespace kadenza::distributed::domain
