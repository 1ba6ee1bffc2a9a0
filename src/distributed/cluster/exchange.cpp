// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/exchange.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include <boost/asio/experimental/concurrent_channel.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/blocking.hpp"
#include "core/planted_bugs.hpp"
#include "core/spawn.hpp"
#include "distributed/cluster/cluster_methods.hpp"

namespace kadenza::distributed::cluster {
namespace asio = boost::asio;

using core::Errc;
using core::Result;
using core::Task;

namespace {

/// Runs the tasks side by side; returns for each whether it succeeded.
Task<std::vector<bool>> run_all(std::vector<Task<Result<void>>> tasks) {
  const auto executor = co_await asio::this_coro::executor;
  using Outcomes = asio::experimental::concurrent_channel<void(boost::system::error_code)>;
  const auto ended = std::make_shared<Outcomes>(executor, tasks.size());
  const auto succeeded =
      std::make_shared<std::deque<bool>>(tasks.size());  // unlike vector<bool>, no shared bytes
  const auto record = [](Task<Result<void>> task, bool* success) -> Task<void> {
    const auto outcome = co_await std::move(task);
    *success = outcome.has_value();
  };
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    auto done = [ended, succeeded](std::exception_ptr) { ended->try_send(boost::system::error_code()); };
    core::spawn(executor, record(std::move(tasks[i]), &(*succeeded)[i]), std::move(done));
  }
  for (std::size_t i = 0; i < tasks.size(); ++i) co_await ended->async_receive(asio::use_awaitable);
  co_return std::vector<bool>(succeeded->begin(), succeeded->end());
}

}  // namespace

void ClusterExchange::describe(v1::NodeStatus& status) const {
  status.set_wall_ms(parts_.clock.wall_now().time_since_epoch().count());
  status.set_instance(parts_.instance);
  status.set_location(parts_.location);
}

void ClusterExchange::observe(const core::NodeId& member, const v1::NodeStatus& status) {
  const std::chrono::milliseconds wall(std::clamp<std::int64_t>(status.wall_ms(), 0, std::int64_t{1} << 48));
  monitor_.observe(member, core::WallTime(wall), status.instance(), status.location());
}

/// A node that sends no status is of level 1, and would refuse the whole document for one future stamp.
std::string ClusterExchange::state_for(const View& view, bool sends_status) const {
  const core::WallTime limit = parts_.clock.wall_now() + crdt::HybridClock::kAheadMax / 2;
  if (sends_status || view.newest.wall() <= limit) return view.bytes;
  auto state = ClusterState::decode(view.bytes);
  if (!state) return view.bytes;
  state->drop_after(limit);
  return state->encode();
}

void ClusterExchange::serve(peers::Handlers& handlers) {
  auto exchange = [this](peers::Caller caller,
                         v1::ExchangeRequest request) -> Task<Result<v1::ExchangeReply>> {
    // A caller that is not known yet was enrolled elsewhere a moment ago, as its certificate proves.
    if (parts_.document.is_removed(caller.id)) {
      co_return core::fail(Errc::kForbidden, "This node was removed from the cluster, which is final.");
    }
    if (!request.state().empty()) {
      auto taken = co_await take(std::move(*request.mutable_state()));
      if (!taken) co_return std::unexpected(std::move(taken).error());
    }
    const auto view = parts_.document.view();
    v1::ExchangeReply reply;
    reply.set_digest(std::string(key_of(view->digest)));
    if (!request.digest().empty() && request.digest() != reply.digest()) {
      reply.set_state(state_for(*view, request.has_status()));
    }
    if (request.has_status()) {
      observe(caller.id, request.status());
      describe(*reply.mutable_status());
      reply.set_twin(monitor_.findings(caller.id).twin);
    }
    co_return reply;
  };
  handlers.add<v1::ExchangeRequest>(std::move(exchange));
}

Task<void> ClusterExchange::run() {
  while (true) {
    const auto jitter = parts_.random.below(static_cast<std::uint64_t>(parts_.period.count()) * 2 / 5 + 1);
    const core::Duration wait = parts_.period * 4 / 5 + core::Duration(jitter);
    co_await parts_.timers.sleep_until(parts_.clock.now() + wait);
    co_await spread();
    auto contacts = parts_.contacts();
    if (contacts.empty() || core::planted(core::PlantedBug::kMembersNotCompared)) continue;
    kademlia::Contact chosen = contacts[parts_.random.below(contacts.size())];
    (void)co_await compare_with(std::move(chosen));  // whom this one misses, the next round brings
  }
}

Task<void> ClusterExchange::spread() {
  auto delta = parts_.document.take_delta();
  if (!delta) co_return;
  const auto shared = std::make_shared<const std::string>(std::move(*delta));
  std::vector<Task<Result<void>>> pushes;
  for (const auto& member : parts_.contacts()) pushes.push_back(push(member, shared));
  (void)co_await run_all(std::move(pushes));
}

Task<std::vector<Member>> ClusterExchange::unreached() {
  const auto contacts = parts_.contacts();
  std::vector<Task<Result<void>>> comparisons;
  for (const auto& member : contacts) comparisons.push_back(compare_with(member));
  const auto equal = co_await run_all(std::move(comparisons));
  auto members = parts_.document.view()->members;
  std::erase_if(members, [&](const Member& member) {
    const auto contact = std::ranges::find(contacts, member.id, &kademlia::Contact::id);
    const bool reached = contact != contacts.end() && equal[contact - contacts.begin()];
    return reached || member.pending() || member.id == parts_.document.self();
  });
  co_return members;
}

Task<Result<void>> ClusterExchange::push(kademlia::Contact member, std::shared_ptr<const std::string> delta) {
  v1::ExchangeRequest request;
  request.set_state(*delta);
  const core::Deadline deadline = parts_.clock.now() + parts_.push_patience;
  auto reply = co_await peers::call(parts_.peers, member, std::move(request), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  co_return Result<void>();
}

Task<Result<void>> ClusterExchange::compare_with(kademlia::Contact member) {
  auto mine = parts_.document.view();
  v1::ExchangeRequest ask;
  ask.set_digest(std::string(key_of(mine->digest)));
  describe(*ask.mutable_status());
  auto reply =
      co_await peers::call(parts_.peers, member, std::move(ask), parts_.clock.now() + parts_.patience);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  if (reply->has_status()) observe(member.id, reply->status());
  if (!reply->twin().empty()) monitor_.report_twin(parts_.document.self(), parts_.location, reply->twin());
  if (reply->state().empty()) co_return Result<void>();
  const std::string theirs = reply->digest();
  auto taken = co_await take(std::move(*reply->mutable_state()));
  if (!taken) co_return taken;
  mine = parts_.document.view();
  if (theirs == key_of(mine->digest)) co_return Result<void>();
  v1::ExchangeRequest give;
  give.set_state(state_for(*mine, reply->has_status()));
  const bool whole = give.state().size() == mine->bytes.size();
  auto given =
      co_await peers::call(parts_.peers, member, std::move(give), parts_.clock.now() + parts_.patience);
  if (!given) co_return std::unexpected(std::move(given).error());
  if (!whole) co_return core::fail(Errc::kUnavailable, "the node refuses changes stamped in its future");
  co_return Result<void>();
}

Task<Result<void>> ClusterExchange::take(std::string state) {
  auto work = [document = &parts_.document, state = std::move(state)]() -> Result<void> {
    KADENZA_TRY(const bool brought, document->merge(state));
    // A copy that cannot be saved is still the newest that this node knows; the others have theirs.
    if (brought) (void)document->save();
    return {};
  };
  co_return co_await core::run_on(parts_.blocking, std::move(work));
}

}  // namespace kadenza::distributed::cluster
