// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/member_book.hpp"

#include <memory>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "core/system_timers.hpp"

namespace kadenza::distributed {
namespace {

class NobodyElse final : public placement::Routing, public peers::Peers {
 public:
  core::Task<core::Result<std::vector<placement::Found>>> nearest(kademlia::Key, std::size_t,
                                                                  core::Deadline) override {
    co_return std::vector<placement::Found>();
  }
  core::Task<peers::Answer> call(kademlia::Contact, std::string_view, std::string, core::Deadline) override {
    co_return std::unexpected(peers::CallError({core::Errc::kUnavailable, "nobody answers"}));
  }
};

TEST(MemberBook, AnswersWhileMembersComeAndChange) {
  constexpr int kChanges = 300;
  const kademlia::Contact self{core::NodeId{core::sha256("self").bytes}, {}, 1};
  const core::SystemClock clock;
  NobodyElse nobody;
  boost::asio::io_context io;
  auto created = cluster::ClusterDocument::create(
      {self.id, &clock, [](std::string_view) { return core::Result<void>(); }}, core::sha256("cluster"), {});
  ASSERT_TRUE(created) << created.error().detail;
  auto& document = **created;
  const auto directory = placement::Directory::create({.self = self}, io.get_executor(), clock, nobody);
  core::SystemTimers timers;
  const MemberBook book(document, *directory, nobody, clock, timers, io.get_executor());

  std::jthread writer([&document] {
    for (int i = 0; i < kChanges; ++i) {
      const core::NodeId member{core::sha256(std::to_string(i % 20)).bytes};
      const auto name = "a name too long to lie within the string itself: " + std::to_string(i);
      EXPECT_TRUE(document.write(cluster::put_member(member, {.name = name})));
    }
  });
  const auto last = "a name too long to lie within the string itself: " + std::to_string(kChanges - 1);
  const auto seen = [&] {
    const auto members = book.members(0);
    return std::ranges::find(members, last, &core::NetworkMember::name) != members.end();
  };
  while (!seen()) std::this_thread::yield();
  EXPECT_EQ(book.members(0).size(), 20u);
}

}  // namespace
}  // namespace kadenza::distributed
