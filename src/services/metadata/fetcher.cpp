// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/metadata/fetcher.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/await_on.hpp"
#include "core/log.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::metadata {
namespace {

constexpr std::chrono::seconds kStoreTimeout{20};
constexpr std::chrono::hours kIdleWait{1};

}  // namespace

Fetcher::Fetcher(Parts parts)
    : parts_(parts),
      answers_(parts.store),
      queues_{Queue{false, {parts.background.strand(), parts.timers}},
              Queue{true, {parts.background.strand(), parts.timers}}} {
  for (Queue& queue : queues_)
    parts_.background.spawn_restarting([this, &queue] { return work(queue); }, parts_.clock, parts_.timers);
}

core::Task<Progress> Fetcher::fetch(core::MetadataSubject subject, bool wait) {
  co_return co_await core::await_on(parts_.background.strand(),
                                    [this, subject, wait] { return fetch_on_strand(subject, wait); });
}

core::Task<Progress> Fetcher::fetch_on_strand(core::MetadataSubject subject, bool wait) {
  Queue& queue = queues_.at(subject.index());
  auto query = co_await query_for(parts_.library, subject, parts_.clock.now() + wait_for(subject));
  if (!query || is_paused(queue)) co_return Progress::kUnavailable;
  const auto until = parts_.clock.now() + wait_for(subject);
  const bool is_slow = queue.running && parts_.clock.now() - queue.running_since >= wait_for(subject);
  const auto job = enqueue(queue, std::move(*query), wait);
  while (wait && !is_slow && job->progress == Progress::kPending && parts_.clock.now() < until)
    co_await queue.changed.wait(queue.changed.count(), until);
  co_return job->progress;
}

std::shared_ptr<Fetcher::Job> Fetcher::enqueue(Queue& queue, Query query, bool first) {
  const auto is_same = [&query](const std::shared_ptr<Job>& job) {
    return job && job->query.key == query.key;
  };
  if (is_same(queue.running)) return queue.running;
  const auto queued = std::ranges::find_if(queue.waiting, is_same);
  if (queued != queue.waiting.end() && !first) return *queued;
  auto job = queued != queue.waiting.end() ? *queued : std::make_shared<Job>(Job{std::move(query)});
  std::erase(queue.waiting, job);
  queue.waiting.insert(first ? queue.waiting.begin() : queue.waiting.end(), job);
  if (queue.waiting.size() > kQueuedMax) {
    queue.waiting.back()->progress = Progress::kUnavailable;
    queue.waiting.pop_back();
  }
  queue.changed.raise();
  return job;
}

bool Fetcher::is_paused(const Queue& queue) const {
  return queue.is_for_artists ? parts_.sources.are_artists_paused() : parts_.sources.are_lyrics_paused();
}

core::Task<void> Fetcher::work(Queue& queue) {
  while (true) {
    queue.running.reset();
    queue.changed.raise();
    while (queue.waiting.empty())
      co_await queue.changed.wait(queue.changed.count(), parts_.clock.now() + kIdleWait);
    queue.running = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    queue.running_since = parts_.clock.now();
    const auto done = co_await run(queue, queue.running->query);
    queue.running->progress = done ? Progress::kDone : Progress::kUnavailable;
    if (!is_paused(queue)) continue;
    for (const auto& job : std::exchange(queue.waiting, {})) job->progress = Progress::kUnavailable;
  }
}

core::Task<core::Result<void>> Fetcher::run(const Queue& queue, Query query) {
  KADENZA_CO_TRY(const auto stored, co_await answers_.read(query.key, parts_.clock.now() + kStoreTimeout));
  if (!is_due(stored, query, parts_.clock.wall_now())) co_return core::Result<void>();
  const std::string known_id = stored.answer ? stored.answer->musicbrainz_id() : "";
  auto lookup = queue.is_for_artists ? parts_.sources.artist(query, known_id) : parts_.sources.lyrics(query);
  KADENZA_CO_TRY(auto fetched, co_await std::move(lookup));
  fetched.answer.set_fetched(listeners::milliseconds_of(parts_.clock.wall_now()));
  fetched.answer.set_evidence(query.evidence());
  auto written = co_await answers_.write(query.key, std::move(fetched), parts_.clock.now() + kStoreTimeout);
  if (!written) core::log::warn("cannot store fetched lyrics or artist details: {}", written.error().detail);
  co_return written;
}

}  // namespace kadenza::services::metadata
