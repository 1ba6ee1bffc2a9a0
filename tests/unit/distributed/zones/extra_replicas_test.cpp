// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/placement/extra_replicas.hpp"

#include <cctype>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/repair/duties.hpp"

namespace kadenza::distributed::placement {
namespace {

core::NodeId node_at(std::size_t rank) {
  core::NodeId id;
  id.bytes[0] = static_cast<std::uint8_t>(rank);
  return id;
}

/// A word for each node: its zone, or ? if unknown. Then any of: a former zone in lower case, ~ absent
/// sometimes, * absent often, ! full, - draining, . silent.
Order preference_list(const std::string& words) {
  Order order;
  std::istringstream in(words);
  for (std::string word; in >> word;) {
    Candidate node;
    node.contact.id = node_at(order.size());
    if (word[0] != '?') node.site.zone = static_cast<unsigned char>(word[0]);
    for (const char letter : word) {
      if (std::islower(letter) != 0) node.site.former_zones[0] = static_cast<ZoneId>(std::toupper(letter));
    }
    if (word.contains('~')) node.site.absence = Absence::kSometimes;
    if (word.contains('*')) node.site.absence = Absence::kOften;
    node.site.full = word.contains('!');
    node.leaving = word.contains('-');
    node.silent = word.contains('.');
    order.push_back(node);
  }
  return order;
}

TEST(ExtraReplicas, FollowTheTableOfCases) {
  struct Case {
    const char* what;
    const char* nodes;
    const char* ranks;  ///< of the extra replicas; ! if no node has room
    std::size_t replicas = 3;
    std::vector<core::NodeId> without = {};
  };
  const std::vector<Case> cases{
      {"no groups", "A B C D E", ""},
      {"one replica is elsewhere", "A A B A C", ""},
      {"one house", "A A A B C", "3"},
      {"further nodes of the house are passed over", "A A A A B C", "4"},
      {"the whole cluster is one zone", "A A A A A", ""},
      {"no further node", "A A A", ""},
      {"two replicas", "A A B", "2", 2},
      {"one replica means one copy", "A* B", "", 1},
      {"a silent node keeps its place", "A A A B. C", "3"},
      {"a draining node takes none", "A A A B- C", "4"},
      {"the only replica elsewhere drains", "A B- A A C", "4"},
      {"a full node keeps its place", "A A A B! C", "3"},
      {"until it refuses the song", "A A A B! C", "4", 3, {node_at(3)}},
      {"the only replica elsewhere refuses it", "A B! A A C", "4", 3, {node_at(1)}},
      {"all nodes elsewhere are full", "A A A B! A C!", "3!"},
      {"a node without a site takes none", "A A A ? B", "4"},
      {"a node without a site is a replica", "A A ? B C", ""},
      {"one replica has noticed a new address", "A Na A B", "3"},
      {"another neighbour has noticed it", "A A A Na B", "4"},
      {"only that neighbour has not", "Na Na Na A B", "4"},
      {"a replica has moved away lately", "A A Ba C", "3"},
      {"the only node elsewhere came from the house", "A A A Ba", "3"},
      {"all replicas sleep", "A* B* C* D* E F", "4"},
      {"after their first night", "A~ B~ C~ D~ E", "4"},
      {"one replica stays on", "A* B C* D", ""},
      {"all nodes sleep", "A* B* C* D*", ""},
      {"one outage is better than every night", "A* B* C* D* E~", "4"},
      {"sleepers in the one zone that there is", "A* A* A* A", "3"},
      {"one node serves both purposes", "A* A* A* B C", "3"},
      {"the node elsewhere stays on, so no neighbour has to", "A* A* A* A B", "4"},
      {"the node elsewhere sleeps too", "A* A* A* B* A", "3 4"},
      {"the node elsewhere is full", "A* A* A* A B!", "4! 3"},
  };
  for (const Case& one : cases) {
    std::string ranks;
    for (const auto& extra : extra_replicas(preference_list(one.nodes), one.replicas, one.without)) {
      if (!ranks.empty()) ranks += ' ';
      ranks += std::to_string(extra.node.contact.id.bytes[0]) + (extra.has_room ? "" : "!");
    }
    EXPECT_EQ(ranks, one.ranks) << one.what << ": " << one.nodes;
  }
}

TEST(ExtraReplicas, ChangeNeitherTheReplicasNorWhoCompares) {
  const auto duty = repair::duty_of(preference_list("A. A A A B."), cluster::Settings());
  EXPECT_EQ(duty.keepers, (std::vector{node_at(0), node_at(1), node_at(2), node_at(4)}));
  EXPECT_EQ(duty.extras, std::vector{node_at(4)});
  EXPECT_EQ(duty.driver, node_at(1));
  EXPECT_EQ(duty.silent, 1U);
  EXPECT_TRUE(duty.pairs(node_at(1), node_at(4)));
  EXPECT_FALSE(
      repair::duty_of(preference_list("A A A B!"), cluster::Settings()).pairs(node_at(0), node_at(3)));
}

TEST(ExtraReplicas, ACopyMayBeTheOnlyOneElsewhereUnlessTwoKnownZonesHaveIt) {
  const std::vector holders{node_at(0), node_at(1), node_at(2)};
  const auto may_be = [&holders](const char* nodes) {
    return may_be_only_copy_elsewhere(preference_list(nodes), holders, node_at(3));
  };
  EXPECT_TRUE(may_be("A A A B C"));
  EXPECT_TRUE(may_be("A ? A B"));
  EXPECT_FALSE(may_be("A C A B"));
  EXPECT_FALSE(may_be("A ? A A"));
  EXPECT_FALSE(may_be("? ? ? B"));
  EXPECT_FALSE(may_be("A A A")) << "a node without replicas";
}

}  // namespace
}  // namespace kadenza::distributed::placement
