// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/edit.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/random.hpp"
#include "services/crdt/codec.hpp"
#include "services/documents/codec.hpp"

namespace kadenza::services::documents {
namespace {

using Change = std::function<core::Result<void>(Document&, const NextStamp&)>;
using namespace std::chrono_literals;

constexpr core::WallTime kToday{std::chrono::days(21'000)};
constexpr auto kWrongDay = kToday + std::chrono::days(20);

Change sets(const std::string& name, const std::string& value) {
  return [name, value](Document& document, const NextStamp& next) {
    document.fields.put(name, value, next());
    return core::Result<void>();
  };
}

std::string long_name(int number) {
  return fmt::format("{:0250}", number);
}

/// Sets or deletes 3,500 fields with long names, which nearly fill a document.
Change batch(int number, bool set) {
  return [number, set](Document& document, const NextStamp& next) {
    for (int i = number * 3500; i < (number + 1) * 3500; ++i) {
      if (set) {
        document.fields.put(long_name(i), "", next());
      } else {
        document.fields.remove(long_name(i), next());
      }
    }
    return core::Result<void>();
  };
}

TEST(ApplyEdit, BeatsWhatAWrongClockWrote) {
  Document wrong;
  ASSERT_TRUE(apply_edit(wrong, sets("name", "wrong"), 9, kWrongDay));
  auto edited = wrong;
  ASSERT_TRUE(apply_edit(edited, sets("name", "right"), 1, kToday));
  EXPECT_GT(edited.newest(), wrong.newest());
  wrong.merge(edited);
  EXPECT_EQ(*wrong.fields.find("name"), "right");
}

TEST(ApplyEdit, AWrongClockDoesNotReorderOtherFields) {
  Document here;
  ASSERT_TRUE(apply_edit(here, sets("name", "wrong"), 9, kWrongDay));
  auto there = here;
  for (const auto time : {kToday, kToday + 1s})
    ASSERT_TRUE(apply_edit(here, sets("star", "earlier"), 9, time));
  ASSERT_TRUE(apply_edit(there, sets("star", "later"), 1, kToday + 2s));
  here.merge(there);
  EXPECT_EQ(*here.fields.find("star"), "later");
}

TEST(ApplyEdit, AWriterWhoseClockWasCorrectedStillInsertsAndMoves) {
  Document before;
  crdt::Stamp first;
  const Change insert = [&](Document& document, const NextStamp& next) {
    document.items.insert(0, "a", first = next());
    return core::Result<void>();
  };
  ASSERT_TRUE(apply_edit(before, insert, 1, kWrongDay));
  auto after = before;
  const Change insert_and_move = [&](Document& document, const NextStamp& next) {
    document.items.insert(1, "b", next());
    document.items.move(first, 1, next());
    return core::Result<void>();
  };
  ASSERT_TRUE(apply_edit(after, insert_and_move, 1, kToday));
  before.merge(after);
  ASSERT_EQ(before.items.size(), 2U);
  EXPECT_EQ(*before.items.in_order().front().value, "b");
}

TEST(ApplyEdit, OnlyLiveDataCountsTowardsTheLimit) {
  Document document;
  for (int number = 0; number < 5; ++number) {
    ASSERT_TRUE(apply_edit(document, batch(number, true), 1, kToday)) << number;
    auto stale = document;
    ASSERT_TRUE(apply_edit(document, batch(number, false), 1, kToday)) << number;
    stale.merge(document);
    ASSERT_EQ(stale.live_bytes(), 0U) << "deleting a full document must reach the replicas";
  }
  ASSERT_TRUE(apply_edit(document, batch(5, true), 1, kToday));
  EXPECT_TRUE(decode(encode(document)));
  EXPECT_EQ(apply_edit(document, batch(6, true), 1, kToday).error().code, core::Errc::kTooLarge);
}

TEST(ApplyEdit, RestartsFillNothing) {
  constexpr crdt::Writer kRestarts = 70'000;
  crdt::CausalContext::Times times;
  for (crdt::Writer writer = 1; writer <= kRestarts; ++writer)
    times.emplace_hint(times.end(), writer, writer);
  Document document;
  document.writes = crdt::CausalContext(times);
  const crdt::OrderedList::Items oldest{{{1, 1}, {"song", "\x80", {1, 1}}}};
  document.items = crdt::OrderedList(oldest, document.writes);
  const auto last = apply_edit(document, sets("name", "Summer"), kRestarts + 1, kToday);
  ASSERT_TRUE(last);
  EXPECT_TRUE(document.writes.covers(*last));
  EXPECT_EQ(document.writes.times().size(), kRecentWritersMax);
  EXPECT_EQ(document.items.context().times().size(), kPastWritersMax + 1);
  EXPECT_EQ(decode(encode(document)).value().items.items(), oldest);
}

TEST(ApplyEdit, AcceptsOnlyWhatAnotherNodeReads) {
  constexpr std::array kLimits{crdt::kKeyBytesMax, crdt::kFieldKeyBytesMax, crdt::kValueBytesMax,
                               crdt::kFieldValueBytesMax};
  std::size_t accepted = 0, refused = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    core::SeededRandom random(seed);
    const auto text = [&] {
      return std::string(kLimits.at(random.next() % kLimits.size()) - 1 + random.next() % 3, 'x');
    };
    const Change change = [&](Document& document, const NextStamp& next) {
      switch (random.next() % 6) {
        case 0:
          document.fields.put(text(), "value", next());
          break;
        case 1:
          document.fields.put("name", text(), next());
          break;
        case 2:
          document.fields.remove(text(), next());
          break;
        case 3:
          document.members.add(text(), next());
          break;
        case 4:
          document.counters[text()].add(1, 1);
          break;
        default:
          document.items.insert(0, text(), next());
      }
      return core::Result<void>();
    };
    Document stored;
    for (int step = 0; step < 10; ++step) {
      Document edited = stored;
      if (!apply_edit(edited, change, 1, kToday)) {
        ++refused;
        continue;
      }
      ++accepted;
      const auto read = decode(encode(edited));
      ASSERT_TRUE(read && *read == edited) << "seed " << seed << ", step " << step;
      stored = edited;
    }
  }
  EXPECT_GT(accepted, 100U);
  EXPECT_GT(refused, 100U);
}

}  // namespace
}  // namespace kadenza::services::documents
