// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/search/fan_out.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include <boost/asio/use_awaitable.hpp>

#include "core/spawn.hpp"
#include "distributed/search/hit_messages.hpp"

namespace kadenza::distributed::search {
namespace {

/// A new connection takes three round trips before the request's.
core::Duration hedge_delay(std::optional<core::Duration> round_trip) {
  using std::chrono::milliseconds;
  return std::min<core::Duration>(milliseconds(50) + 4 * round_trip.value_or(milliseconds(50)),
                                  milliseconds(1000));
}

}  // namespace

FanOut::FanOut(const SearchParts& parts, ShardMap& map, SearchCounters& counters,
               const boost::asio::any_io_executor& strand)
    : parts_(parts), map_(map), counters_(counters), strand_(strand), events_(strand, SIZE_MAX) {}

core::Task<FanOut::Gathered> FanOut::run(services::search::ShardQuery query, ShardSet given_up,
                                         core::Deadline deadline) {
  query_ = std::move(query);
  deadline_ = deadline;
  nodes_ = map_.view(parts_.settings()).others;
  pending_ = query_.shards & ~given_up;
  // While this node's catalogue may lack rows, its own shards count only if no live node has them.
  const bool trusted = parts_.has_all_rows();
  const auto own = parts_.index.indexed();
  gathered_.building = parts_.index.status().assigned;
  // Waiting for a silent node would delay every search while this index lags or is being built.
  for (auto& node : nodes_) {
    if (node.silent) node.asked = own | gathered_.building;
  }
  request(trusted ? pending_ & ~own : pending_, false);

  auto local = co_await parts_.index.find(query_, deadline_);
  gathered_.answers.push_back(std::move(local).value_or(services::search::ShardHits{}));
  gathered_.nodes.push_back(parts_.directory.self());
  const auto searched_here = gathered_.answers.front().searched;
  if (trusted) pending_ &= ~searched_here;

  for (bool hedged = false; pending_.any();) {
    ShardSet expected;
    bool waiting = false;
    for (const auto& sent : calls_) {
      if (!sent.ended && !sent.slow) expected |= sent.request.shards;
      waiting = waiting || (!sent.ended && (sent.request.shards & pending_).any());
    }
    const auto calls_before = calls_.size();
    request(pending_ & ~expected, hedged);
    if (!waiting && calls_.size() == calls_before) break;
    auto event = co_await events_.async_receive(boost::asio::use_awaitable);
    hedged = !event.ended;
    take(std::move(event));
  }
  if (!trusted) gathered_.answers.front().searched &= pending_;
  gathered_.missing = pending_ & ~searched_here;
  co_return std::move(gathered_);
}

void FanOut::request(const ShardSet& shards, bool hedged) {
  const auto now = parts_.clock.now();
  if (now >= deadline_) return;
  for (const auto& next : cover_shards(nodes_, shards)) {
    auto& node = nodes_[next.node];
    node.asked |= next.shards;
    auto part = query_;
    part.shards = next.shards;
    const auto number = calls_.size();
    calls_.push_back({.request = next});
    ++counters_.requests;
    if (hedged) ++counters_.hedged;
    core::spawn(strand_, [self = shared_from_this(), number, to = node.contact, asked = std::move(part)] {
      return self->call(number, to, asked);
    });
    const auto late = now + hedge_delay(parts_.directory.round_trip(node.contact.id));
    core::spawn(strand_,
                [self = shared_from_this(), number, late] { return self->notice_slow(number, late); });
  }
}

core::Task<void> FanOut::call(std::size_t number, kademlia::Contact node,
                              services::search::ShardQuery query) {
  auto message = to_message(query);
  const auto reply = co_await peers::call(parts_.peers, node, std::move(message), deadline_);
  calls_[number].returned = true;
  Event event{.call = number, .ended = true};
  if (reply) {
    map_.note_indexed(node.id, unpack_shards(reply->indexed()));
    if (auto hits = hits_from(*reply)) event.hits = std::move(*hits);
  }
  events_.try_send(boost::system::error_code(), std::move(event));
}

core::Task<void> FanOut::notice_slow(std::size_t number, core::Instant when) {
  co_await parts_.timers.sleep_until(when);
  if (calls_[number].returned) co_return;
  // Other searches avoid the node until it answers.
  map_.note_indexed(nodes_[calls_[number].request.node].contact.id, {});
  events_.try_send(boost::system::error_code(), Event{.call = number});
}

void FanOut::take(Event event) {
  auto& sent = calls_[event.call];
  auto& node = nodes_[sent.request.node];
  sent.ended = event.ended;
  sent.slow = !event.ended;
  if (!event.hits) {
    node.asked.set();
    return;
  }
  gathered_.building |= node.placed & sent.request.shards;
  event.hits->searched &= sent.request.shards & pending_;
  pending_ &= ~event.hits->searched;
  gathered_.answers.push_back(std::move(*event.hits));
  gathered_.nodes.push_back(node.contact);
}

}  // namespace kadenza::distributed::search
