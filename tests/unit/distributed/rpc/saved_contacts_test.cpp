// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/saved_contacts.hpp"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace kadenza::distributed::rpc {
namespace {

std::vector<kademlia::Contact> numbered_contacts(int first, int count, std::uint16_t port = 4748) {
  std::vector<kademlia::Contact> contacts;
  for (int number = first; number < first + count; ++number) {
    contacts.push_back({.id = {}, .endpoint = kademlia::Endpoint::v4(0x7f000001, port)});
    contacts.back().id.bytes[0] = static_cast<std::uint8_t>(number);
  }
  return contacts;
}

TEST(SavedContacts, ASmallTableIsSavedAfterAnyChange) {
  EXPECT_FALSE(needs_saving(numbered_contacts(0, 10), numbered_contacts(0, 10)));
  EXPECT_TRUE(needs_saving(numbered_contacts(0, 10), numbered_contacts(1, 10)));
  EXPECT_TRUE(needs_saving({}, numbered_contacts(0, 1)));
}

TEST(SavedContacts, ALargeTableIsNotSavedAfterAFewSwaps) {
  EXPECT_FALSE(needs_saving(numbered_contacts(0, 48), numbered_contacts(12, 48)));
  EXPECT_TRUE(needs_saving(numbered_contacts(0, 48), numbered_contacts(13, 48)));
}

TEST(SavedContacts, ALargeTableIsSavedWhenItGrowsShrinksOrChangesAddresses) {
  EXPECT_TRUE(needs_saving(numbered_contacts(0, 24), numbered_contacts(0, 48)));
  EXPECT_TRUE(needs_saving(numbered_contacts(0, 48), numbered_contacts(0, 24)));
  EXPECT_TRUE(needs_saving(numbered_contacts(0, 48), numbered_contacts(0, 48, 5000)));
}

}  // namespace
}  // namespace kadenza::distributed::rpc
