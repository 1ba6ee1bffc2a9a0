// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/address_book.hpp"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/connectivity/addresses.hpp"

namespace kadenza::distributed::connectivity {
namespace {

using core::Reachability;

class AddressBookTest : public ::testing::Test {
 protected:
  identity::NodeKey add_member(const AddressRecord& record) {
    auto key = *identity::NodeKey::generate();
    cluster::MemberRecord member;
    member.name = key.id().text();
    EXPECT_TRUE(document_->write(cluster::put_member(key.id(), member)));
    put(key.id(), *record.sign(key));
    return key;
  }
  void put(const core::NodeId& id, const std::string& bytes) {
    EXPECT_TRUE(document_->write(cluster::put_address_record(id, bytes)));
  }

  core::SystemClock clock_;
  std::unique_ptr<cluster::ClusterDocument> document_ = *cluster::ClusterDocument::create(
      {.self = {}, .clock = &clock_, .save = [](std::string_view) { return core::Result<void>(); }}, {}, {});
  AddressBook book_{*document_};
};

TEST_F(AddressBookTest, KeepsARecordAgainstOlderForeignAndDamagedOnes) {
  const auto other = *identity::NodeKey::generate();
  const AddressRecord record{.sequence = 5,
                             .addresses = {"attic.example:4748", "192.168.1.2:4748"},
                             .verified = kademlia::Endpoint::parse("198.51.100.1:4748"),
                             .reachability = Reachability::kReachable,
                             .internet = true,
                             .relays = {other.id()}};
  const auto key = add_member(record);
  EXPECT_EQ(book_.find(key.id()), record);

  std::string changed = *record.sign(key);
  changed.replace(changed.find("attic"), 5, "ATTIC");
  const AddressRecord too_many{.sequence = 6, .addresses = std::vector<std::string>(9, "a:1")};
  const AddressRecord unprintable{.sequence = 6, .addresses = {"a\x1b:1"}};
  for (const std::string& bytes :
       {*AddressRecord{.sequence = 4}.sign(key), *AddressRecord{.sequence = 6}.sign(other), changed,
        *too_many.sign(key), *unprintable.sign(key), std::string("x")}) {
    put(key.id(), bytes);
    EXPECT_EQ(book_.find(key.id()), record);
  }
  put(key.id(), *AddressRecord{.sequence = 6}.sign(key));
  EXPECT_EQ(book_.find(key.id()), AddressRecord{.sequence = 6});
  ASSERT_TRUE(document_->write(cluster::remove_member(key.id())));
  EXPECT_FALSE(book_.find(key.id()));
}

TEST_F(AddressBookTest, OffersOnlyTheBestKindOfMemberAsRelays) {
  add_member({.reachability = Reachability::kUnreachable});
  EXPECT_TRUE(book_.relay_candidates().empty());
  const auto doubtful = add_member({.reachability = Reachability::kUnreachable, .internet = true});
  EXPECT_EQ(book_.relay_candidates(), std::vector{doubtful.id()});
  const auto at_home = add_member({.reachability = Reachability::kReachable});
  EXPECT_EQ(book_.relay_candidates(), std::vector{at_home.id()});
  EXPECT_FALSE(book_.spans_internet());
  const auto untested = add_member({.internet = true});
  const auto tested = add_member({.reachability = Reachability::kReachable, .internet = true});
  EXPECT_EQ(book_.relay_candidates(), (std::vector{tested.id(), untested.id()}));
  EXPECT_TRUE(book_.spans_internet());
}

TEST(PublicAddresses, ExcludePrivateSharedAndLocalRanges) {
  for (const char* text : {"10.0.0.1:1", "127.0.0.1:1", "172.31.0.1:1", "192.168.0.1:1", "169.254.0.1:1",
                           "100.127.0.1:1", "[::1]:1", "[fd00::1]:1", "[fe80::1]:1", "224.0.0.1:1"})
    EXPECT_FALSE(is_public(*kademlia::Endpoint::parse(text))) << text;
  for (const char* text : {"172.32.0.1:1", "100.128.0.1:1", "198.51.100.1:1", "[2001:db8::1]:1"})
    EXPECT_TRUE(is_public(*kademlia::Endpoint::parse(text))) << text;
}

}  // namespace
}  // namespace kadenza::distributed::connectivity
