// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/member_book.hpp"

#include <algorithm>
#include <functional>

#include <boost/asio/use_awaitable.hpp>

#include "core/test_node.hpp"
#include "distributed/peers/node_methods.hpp"
#include "distributed/repair/lanes.hpp"

namespace kadenza::distributed {
namespace {

const auto kAnswerTimeout = core::scaled_timeout(std::chrono::seconds(2));
constexpr auto kSurveyTimeout = std::chrono::seconds(30);
/// Between two refreshes: this, or a second for each member that is asked.
constexpr auto kRefreshIntervalMin = std::chrono::seconds(5);
constexpr auto kOutdatedAfter = std::chrono::seconds(30);
constexpr auto kRefreshWait = std::chrono::milliseconds(500);
constexpr auto kRefreshPoll = std::chrono::milliseconds(10);

}  // namespace

core::Task<void> MemberBook::refresh() {
  const auto now = clock_.now();
  const std::chrono::seconds per_member(std::min(document_.view()->members.size(), kAskedMax));
  bool outdated = false;
  {
    const std::lock_guard lock(mutex_);
    if (asking_ || (asked_at_ && now - *asked_at_ < std::max(kRefreshIntervalMin, per_member))) co_return;
    outdated = !asked_at_ || now - *asked_at_ > kOutdatedAfter;
    asked_at_ = now;
    asking_ = true;
  }
  wanted_.try_send(boost::system::error_code());
  while (outdated && asking_ && clock_.now() < now + kRefreshWait) {
    co_await timers_.sleep_until(clock_.now() + kRefreshPoll);
  }
}

core::Task<void> MemberBook::run() {
  while (true) {
    co_await wanted_.async_receive(boost::asio::use_awaitable);
    co_await ask_members();
    asking_ = false;
  }
}

core::Task<void> MemberBook::ask_members() {
  co_await directory_.survey(clock_.now() + kSurveyTimeout);
  std::vector<kademlia::Contact> contacts;
  for (const auto& member : directory_.members()) {
    if (!member.silent) contacts.push_back(member.contact);
  }
  const auto view = document_.view();
  for (const auto& member : view->members) {
    if (member.record.no_replicas && member.id != document_.self()) {
      contacts.push_back({.id = member.id, .endpoint = {}, .capacity_class = 0});
    }
  }
  std::size_t left = std::min(contacts.size(), kAskedMax);
  const std::function<core::Task<bool>()> step = [this, &contacts, &left]() -> core::Task<bool> {
    if (left == 0) co_return false;
    --left;
    const auto contact = contacts[next_++ % contacts.size()];
    co_await ask(contact);
    co_return true;
  };
  co_await repair::in_lanes(step);
}

core::Task<void> MemberBook::ask(kademlia::Contact member) {
  v1::DescribeRequest request;
  const auto reply = co_await peers::call(peers_, member, std::move(request), clock_.now() + kAnswerTimeout);
  const std::lock_guard lock(mutex_);
  auto& description = described_[member.id];
  description.answered = reply.has_value();
  if (reply) description.stored_bytes = reply->used_bytes();
  if (reply && reply->has_search_shards()) description.search_shards = reply->search_shards();
}

std::vector<core::NetworkMember> MemberBook::members(std::uint64_t self_stored) const {
  const auto live = directory_.members();
  const auto& self = directory_.self().id;
  const auto listed = document_.view();
  std::vector<core::NetworkMember> result;
  for (const auto& member : listed->members) {
    core::NetworkMember shown{.id = member.id, .name = member.record.name, .http = member.record.http_urls};
    shown.capacity_bytes = member.record.capacity_bytes;
    shown.self = member.id == self;
    if (shown.self) {
      shown.healthy = true;
      shown.leaving = directory_.is_leaving();
      shown.stored_bytes = self_stored;
    } else {
      const auto seen =
          std::ranges::find(live, member.id, [](const auto& other) { return other.contact.id; });
      shown.healthy = seen != live.end() && !seen->silent;
      shown.leaving = seen != live.end() && seen->leaving;
      shown.round_trip = directory_.round_trip(member.id);
      const std::lock_guard lock(mutex_);
      if (const auto found = described_.find(member.id); found != described_.end()) {
        shown.stored_bytes = found->second.stored_bytes;
        shown.search_shards = found->second.search_shards;
        if (member.record.no_replicas) shown.healthy = found->second.answered;
      }
    }
    result.push_back(std::move(shown));
  }
  return result;
}

}  // namespace kadenza::distributed
