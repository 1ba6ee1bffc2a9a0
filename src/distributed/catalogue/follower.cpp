// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/catalogue/follower.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/log.hpp"
#include "distributed/catalogue/catalogue_methods.hpp"
#include "distributed/catalogue/limits.hpp"

namespace kadenza::distributed::catalogue {

using core::Result;

namespace {

/// What a waiting call has beyond its wait.
constexpr auto kAnswerTime = std::chrono::seconds(5);

/// In intervals between comparisons with a neighbour: this one needs a connection of its own.
constexpr int kRandomComparisonEvery = 10;

}  // namespace

Follower::Follower(Parts parts)
    : parts_(std::move(parts)), review_(parts_.strand, parts_.timers), background_(parts_.strand) {}

void Follower::start(std::shared_ptr<const void> owner) {
  owner_ = std::move(owner);
  background_.spawn([this] { return run(); });
  background_.spawn([this] { return anti_entropy(); });
}

core::Task<void> Follower::stop() {
  co_await background_.stop();
  sessions_.clear();
  owner_.reset();
}

core::Task<void> Follower::run() {
  while (true) {
    const auto seen = review_.count();
    // After sleep, the long polls wait on connections that the other side has closed.
    if (parts_.catch_up.tick()) apply({});
    apply(parts_.directory.neighbours());
    co_await review_.wait(seen, parts_.clock.now() + parts_.options.review);
  }
}

/// A followed node may lack rows for long, as with a full disk, and answer all the same.
core::Task<void> Follower::anti_entropy() {
  while (true) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kRandomComparisonEvery * until_next_comparison());
    auto live = parts_.directory.members();
    std::erase_if(live, std::mem_fn(&placement::Candidate::silent));
    if (live.empty()) continue;
    const auto contact = live[parts_.random.below(live.size())].contact;
    const auto done = co_await parts_.reconciler.reconcile(contact, Reconciler::Direction::kBoth);
    if (!done) core::log::debug("cannot compare rows with a member: {}", done.error().detail);
  }
}

void Follower::apply(const std::vector<kademlia::Contact>& neighbours) {
  std::erase_if(sessions_, [&](const auto& entry) {
    const auto& [id, session] = entry;
    if (std::ranges::find(neighbours, id, &kademlia::Contact::id) != neighbours.end()) return false;
    ++session->run;
    core::Background::cancel(session->task);
    return true;
  });
  for (const auto& neighbour : neighbours) {
    auto& session = sessions_[neighbour.id];
    if (session && session->contact == neighbour) continue;
    if (!session) session = std::make_shared<Session>();
    session->contact = neighbour;
    restart(session);
  }
  // The last neighbour that was awaited may just have turned out to be offline.
  report_progress();
}

void Follower::report_progress() {
  if (sessions_.empty()) return parts_.catch_up.note_no_neighbours();
  if (!std::ranges::all_of(sessions_, [](const auto& entry) { return entry.second->compared; })) return;
  parts_.catch_up.note_rows_compared();
  if (!parts_.intake.is_synchronized()) parts_.intake.note_synchronized();
}

void Follower::restart(const std::shared_ptr<Session>& session) {
  core::Background::cancel(session->task);
  const auto number = ++session->run;
  session->task = background_.spawn([this, session, number] { return follow(session, number); });
}

core::Task<void> Follower::follow(std::shared_ptr<Session> session, std::uint64_t run) {
  while (session->run == run) {
    const auto done = co_await follow_once(session, run);
    if (done || session->run != run) continue;
    core::log::debug("cannot follow a node's rows: {}", done.error().detail);
    review_.raise();  // if it is silent, another one is followed
    co_await parts_.timers.sleep_until(parts_.clock.now() + parts_.options.pause);
  }
}

core::Task<Result<void>> Follower::follow_once(std::shared_ptr<Session> session, std::uint64_t run) {
  if (!session->compared || parts_.clock.now() >= session->compare_at) {
    KADENZA_CO_TRY_VOID(co_await compare(session, run));
    if (session->run != run) co_return Result<void>();
  }
  const auto until_comparison = session->compare_at - parts_.clock.now();
  const auto wait = std::max(core::Duration::zero(), std::min(parts_.options.wait, until_comparison));
  v1::ChangesRequest request;
  request.set_database(session->database);
  request.set_after(session->last);
  request.set_shards(pack(ShardSet().set()));
  request.set_wait_ms(
      static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(wait).count()));
  const auto deadline = parts_.clock.now() + wait + kAnswerTime;
  const auto contact = session->contact;
  KADENZA_CO_TRY(const auto reply, co_await peers::call(parts_.peers, contact, std::move(request), deadline));
  if (session->run != run) co_return Result<void>();
  if (reply.database() != session->database) {
    session->compared = false;
    co_return Result<void>();
  }
  const std::uint64_t added_before = parts_.intake.counters().added;
  KADENZA_CO_TRY(auto winners, co_await parts_.intake.take(reply.rows()));
  if (session->run == run) {
    session->last = reply.last();
    // A neighbour that is catching up lists a whole catalogue. Comparing digests skips to its end.
    const bool full_page = std::cmp_greater_equal(reply.rows_size(), kRowsPerMessage);
    if (full_page && parts_.intake.counters().added == added_before) session->compared = false;
  }
  if (!winners.empty()) KADENZA_CO_TRY_VOID(co_await parts_.reconciler.put(contact, std::move(winners)));
  co_return Result<void>();
}

core::Task<Result<void>> Follower::compare(std::shared_ptr<Session> session, std::uint64_t run) {
  // At first it only pulls, or all followers of a new node would push the whole catalogue to it. Nobody
  // follows a node of class 0.
  const bool push = session->compared || parts_.directory.self().capacity_class == 0;
  const auto direction = push ? Reconciler::Direction::kBoth : Reconciler::Direction::kPull;
  KADENZA_CO_TRY(const auto place, co_await parts_.reconciler.reconcile(session->contact, direction));
  if (session->run != run) co_return Result<void>();
  session->database = place.database;
  session->last = place.last;
  session->compared = true;
  session->compare_at = parts_.clock.now() + until_next_comparison();
  if (std::ranges::all_of(sessions_, [](const auto& other) { return other.second->compared; })) {
    parts_.intake.note_synchronized();
    parts_.catch_up.note_rows_compared();
  }
  co_return Result<void>();
}

/// Spread, so that nodes that started together do not go on together.
core::Duration Follower::until_next_comparison() {
  const auto base = parts_.options.compare.count();
  const auto spread = static_cast<std::uint64_t>(base) / 2 + 1;
  return core::Duration(base - base / 4 + static_cast<std::int64_t>(parts_.random.below(spread)));
}

}  // namespace kadenza::distributed::catalogue
