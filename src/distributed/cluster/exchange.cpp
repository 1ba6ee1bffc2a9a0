// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/exchange.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>

#include <boost/asio/error.hpp>
#include <boost/asio/experimental/concurrent_channel.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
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

/// In a cluster with up to so many other members, all are neighbours.
constexpr std::size_t kFullMeshMax = 5;
/// One comparison in so many is with any member, which joins groups that no longer know each other as live.
constexpr unsigned kRandomPartnerEvery = 60;
constexpr int kInformedMax = 64;
constexpr auto kSubscription = std::chrono::minutes(1);

/// A node that stores nothing is in no routing table; the dialer finds it by its id.
kademlia::Contact unlisted_contact(const core::NodeId& id) {
  return {.id = id, .endpoint = {}, .capacity_class = 0};
}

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
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    const auto [cancelled] = co_await ended->async_receive(core::kAwaitTuple);
    if (cancelled) throw boost::system::system_error(asio::error::operation_aborted);
  }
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

void ClusterExchange::serve(peers::Handlers& handlers) {
  handlers.add<v1::ExchangeRequest>([this](peers::Caller caller, v1::ExchangeRequest request) {
    return answer(caller.id, std::move(request));
  });
}

Task<Result<v1::ExchangeReply>> ClusterExchange::answer(core::NodeId caller, v1::ExchangeRequest request) {
  // A caller that is not known yet was enrolled elsewhere a moment ago, as its certificate proves.
  if (parts_.document.is_removed(caller)) {
    co_return core::fail(
        Errc::kForbidden,
        core::message("node_removed", "This node was permanently removed from the cluster."));
  }
  if (!request.state().empty()) {
    KADENZA_CO_TRY(const bool brought, co_await take(request.state()));
    if (brought && !request.informed().empty()) co_await flood(request, parts_.patience);
  }
  const auto view = parts_.document.view();
  v1::ExchangeReply reply;
  reply.set_digest(std::string(key_of(view->digest)));
  const bool differs = !request.digest().empty() && request.digest() != reply.digest();
  if (differs || !request.wanted_buckets().empty()) {
    ClusterState::Buckets wanted;
    for (const std::uint32_t bucket : request.wanted_buckets()) wanted.set(bucket % wanted.size());
    auto fill = [view, wanted, reply]() mutable -> Result<v1::ExchangeReply> {
      KADENZA_TRY(const auto state, ClusterState::decode(view->bytes));
      if (wanted.any()) {
        reply.set_state(state.select(wanted).encode());
      } else {
        for (const std::uint64_t digest : state.bucket_digests()) reply.add_bucket_digests(digest);
      }
      return std::move(reply);
    };
    KADENZA_CO_TRY(reply, co_await core::run_on(parts_.blocking, std::move(fill)));
  }
  if (request.has_status()) {
    observe(caller, request.status());
    describe(*reply.mutable_status());
    reply.set_twin(monitor_.findings(caller).twin);
  }
  if (const Member* member = view->find(caller); member != nullptr && member->record.no_replicas) {
    const std::lock_guard lock(subscribers_mutex_);
    subscribed_until_[caller] = parts_.clock.now() + kSubscription;
  }
  co_return reply;
}

std::vector<kademlia::Contact> ClusterExchange::neighbours() const {
  auto contacts = parts_.contacts();
  auto chosen = choose_neighbours_ ? choose_neighbours_() : std::vector<kademlia::Contact>();
  if (chosen.empty()) return contacts;
  if (contacts.size() > kFullMeshMax) return chosen;
  for (const auto& contact : contacts) {
    if (std::ranges::find(chosen, contact.id, &kademlia::Contact::id) == chosen.end())
      chosen.push_back(contact);
  }
  return chosen;
}

std::vector<kademlia::Contact> ClusterExchange::subscribers() {
  const std::lock_guard lock(subscribers_mutex_);
  std::erase_if(subscribed_until_,
                [now = parts_.clock.now()](const auto& entry) { return entry.second < now; });
  std::vector<kademlia::Contact> contacts;
  contacts.reserve(subscribed_until_.size());
  for (const auto& [id, until] : subscribed_until_) contacts.push_back(unlisted_contact(id));
  return contacts;
}

Task<void> ClusterExchange::run() {
  for (unsigned round = 1;; ++round) {
    const auto jitter = parts_.random.below(static_cast<std::uint64_t>(parts_.period.count()) * 2 / 5 + 1);
    const core::Duration wait = parts_.period * 4 / 5 + core::Duration(jitter);
    co_await parts_.timers.sleep_until(parts_.clock.now() + wait);
    co_await spread();
    auto contacts = round % kRandomPartnerEvery == 0 ? parts_.contacts() : neighbours();
    if (contacts.empty() || core::planted(core::PlantedBug::kMembersNotCompared)) continue;
    kademlia::Contact chosen = contacts[parts_.random.below(contacts.size())];
    (void)co_await compare_with(std::move(chosen));  // whom this one misses, the next round brings
  }
}

Task<void> ClusterExchange::spread() {
  auto delta = parts_.document.take_delta();
  if (!delta) co_return;
  v1::ExchangeRequest request;
  request.set_state(std::move(*delta));
  co_await flood(std::move(request), parts_.push_patience);
}

Task<bool> ClusterExchange::replicate() {
  const auto view = parts_.document.view();
  const std::size_t quorum = view->settings.write_quorum_of(view->active_members(parts_.document.self()));
  if (auto delta = parts_.document.take_delta()) {
    v1::ExchangeRequest request;
    request.set_state(std::move(*delta));
    const std::size_t reached = co_await flood(std::move(request), parts_.push_patience);
    if (1 + reached >= quorum) co_return true;
  }
  if (quorum == 1) co_return true;
  // The neighbours were slow, or a concurrent call took the delta and only it knows the outcome.
  std::vector<Task<Result<void>>> comparisons;
  for (const auto& neighbour : neighbours()) comparisons.push_back(compare_with(neighbour));
  const auto equal = co_await run_all(std::move(comparisons));
  co_return 1 + static_cast<std::size_t>(std::ranges::count(equal, true)) >= quorum;
}

Task<std::size_t> ClusterExchange::flood(v1::ExchangeRequest request, core::Duration timeout) {
  auto targets = neighbours();
  std::ranges::copy(subscribers(), std::back_inserter(targets));
  std::erase_if(targets, [&](const kademlia::Contact& target) {
    return std::ranges::find(request.informed(), key_of(target.id)) != request.informed().end();
  });
  if (request.informed_size() > kInformedMax) request.clear_informed();
  request.add_informed(std::string(key_of(parts_.document.self())));
  for (const auto& target : targets) request.add_informed(std::string(key_of(target.id)));
  std::vector<Task<Result<void>>> pushes;
  for (const auto& target : targets) pushes.push_back(push(target, request, timeout));
  const auto taken = co_await run_all(std::move(pushes));
  co_return static_cast<std::size_t>(std::ranges::count(taken, true));
}

Task<std::vector<Member>> ClusterExchange::unreached() {
  auto contacts = parts_.contacts();
  const auto view = parts_.document.view();
  for (const auto& member : view->members) {
    const bool listed = std::ranges::find(contacts, member.id, &kademlia::Contact::id) != contacts.end();
    if (!listed && !member.pending() && member.id != parts_.document.self())
      contacts.push_back(unlisted_contact(member.id));
  }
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

Task<Result<void>> ClusterExchange::push(kademlia::Contact member, v1::ExchangeRequest request,
                                         core::Duration timeout) {
  const core::Deadline deadline = parts_.clock.now() + timeout;
  auto reply = co_await peers::call(parts_.peers, member, std::move(request), deadline);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  co_return Result<void>();
}

Task<Result<void>> ClusterExchange::compare_with(kademlia::Contact member) {
  v1::ExchangeRequest ask;
  ask.set_digest(std::string(key_of(parts_.document.view()->digest)));
  ask.set_compare_buckets(true);
  describe(*ask.mutable_status());
  auto reply =
      co_await peers::call(parts_.peers, member, std::move(ask), parts_.clock.now() + parts_.patience);
  if (!reply) co_return std::unexpected(std::move(reply).error());
  observe(member.id, reply->status());
  if (!reply->twin().empty()) monitor_.report_twin(parts_.document.self(), parts_.location, reply->twin());
  if (reply->bucket_digests().empty()) co_return Result<void>();
  std::vector<std::uint64_t> digests(reply->bucket_digests().begin(), reply->bucket_digests().end());
  co_return co_await exchange_buckets(member, std::move(digests));
}

/// Sends and fetches only the buckets that differ.
Task<Result<void>> ClusterExchange::exchange_buckets(kademlia::Contact member,
                                                     std::vector<std::uint64_t> theirs) {
  if (theirs.size() != ClusterState::kBuckets)
    co_return core::fail(Errc::kUnavailable, "the node sent invalid digests");
  auto select = [view = parts_.document.view(), theirs = std::move(theirs)]() -> Result<v1::ExchangeRequest> {
    KADENZA_TRY(const auto state, ClusterState::decode(view->bytes));
    const auto ours = state.bucket_digests();
    v1::ExchangeRequest request;
    ClusterState::Buckets different;
    for (std::uint32_t bucket = 0; bucket < ours.size(); ++bucket) {
      different[bucket] = ours.at(bucket) != theirs.at(bucket);
      if (different[bucket]) request.add_wanted_buckets(bucket);
    }
    request.set_state(state.select(different).encode());
    return request;
  };
  KADENZA_CO_TRY(auto request, co_await core::run_on(parts_.blocking, std::move(select)));
  const core::Deadline deadline = parts_.clock.now() + parts_.patience;
  KADENZA_CO_TRY(auto reply, co_await peers::call(parts_.peers, member, std::move(request), deadline));
  if (!reply.state().empty()) KADENZA_CO_TRY_VOID(co_await take(std::move(*reply.mutable_state())));
  co_return Result<void>();
}

Task<Result<bool>> ClusterExchange::take(std::string state) {
  auto taken = co_await core::run_on(
      parts_.blocking, [document = &parts_.document, state = std::move(state)]() -> Result<bool> {
        KADENZA_TRY(const bool brought, document->merge(state));
        // A copy that cannot be saved is still the newest that this node knows; the others have theirs.
        if (brought) (void)document->save();
        return brought;
      });
  if (!taken) {
    refusals_.note("cluster document",
                   core::message("cluster_document_refused",
                                 "This node refuses another node's changes to members, users and settings "
                                 "({}). Upgrade all nodes, and check their logs.",
                                 taken.error().detail));
  }
  co_return taken;
}

}  // namespace kadenza::distributed::cluster
