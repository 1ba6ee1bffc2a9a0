// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "services/crdt/codec.hpp"
#include "services/crdt/ordered_list.hpp"

namespace kadenza::services::crdt {
namespace {

/// A replica of a list whose values are single letters.
struct Editor {
  OrderedList list;
  Stamp last;

  std::string text() const {
    std::string letters;
    for (const auto& place : list.in_order()) letters += *place.value;
    return letters;
  }
  void arrange(const std::string& letters) {
    auto places = list.in_order();
    std::vector<OrderedList::Wanted> wanted;
    for (const char letter : letters) {
      const auto found =
          std::ranges::find_if(places, [&](auto place) { return (*place.value)[0] == letter; });
      wanted.push_back({found == places.end() ? std::nullopt : std::optional(found->id), {letter}});
      if (found != places.end()) places.erase(found);
    }
    list.arrange(wanted, [this] { return last = {last.time + 1, last.writer}; });
  }
};

TEST(Arrange, GivesTheWantedOrder) {
  std::mt19937 random(1);
  Editor editor{{}, {0, 1}};
  for (int round = 0; round < 300; ++round) {
    std::string letters(random() % 40, 'a');
    for (char& letter : letters) letter = static_cast<char>('a' + random() % 26);
    editor.arrange(letters);
    ASSERT_EQ(editor.text(), letters);
    ASSERT_EQ(decode<OrderedList>(encode(editor.list)), editor.list);
  }
}

TEST(Arrange, LeavesUntouchedItemsToConcurrentEdits) {
  Editor one{{}, {0, 1}};
  one.arrange("abcdef");
  Editor other{one.list, {one.last.time, 2}};
  one.arrange("fabcdeX");
  other.arrange("aYbdce");
  one.list.merge(other.list);
  EXPECT_EQ(one.text(), "aYbdceX");
}

TEST(Arrange, RenumbersWhenAGapIsUsedUp) {
  Editor editor{{}, {0, 1}};
  std::string letters = "az";
  for (int i = 0; i < 600; ++i) {
    letters.insert(letters.size() - 1, "m");
    editor.arrange(letters);
  }
  EXPECT_EQ(editor.text(), letters);
  EXPECT_LT(encode(editor.list).size(), 64 * letters.size());
  EXPECT_TRUE(decode<OrderedList>(encode(editor.list)));
}

}  // namespace
}  // namespace kadenza::services::crdt
