// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_clients.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

#include "sim/durations.hpp"

namespace kadenza::sim {
namespace {

using core::Task;
using namespace std::chrono_literals;

constexpr std::size_t kSurveyedNodesMax = 10;
/// Playlists and audio take most of a survey's time, so only some nodes read them.
constexpr std::size_t kThoroughSurveys = 2;
constexpr int kLastRequests = 40;
constexpr core::Duration kCalmRequestsTime = 10min;

}  // namespace

LibraryClients::LibraryClients(LibraryWorld& world)
    : world_(world),
      random_(world.engine().random().fork()),
      tracks_(world),
      accounts_(world),
      playlists_(world, tracks_.fixed_songs()),
      annotations_(world, tracks_.fixed_songs()) {}

void LibraryClients::spawn(std::function<Task<void>()> body) {
  ++under_way_;
  world_.spawn([this, work = std::move(body)]() -> Task<void> {
    co_await work();
    --under_way_;
  });
}

void LibraryClients::run_until_ended() {
  for (const auto end = world_.now() + kCalmRequestsTime; !has_ended(); world_.run_for(1s)) {
    if (world_.now() >= end) throw std::runtime_error("a request to a healthy cluster never ends");
  }
}

LibraryHost* LibraryClients::some_host() {
  const auto running = world_.running();
  return running.empty() ? nullptr : running[random_.below(running.size())];
}

Task<void> LibraryClients::prepare_cluster() {
  // The last of the first hosts, since those at the front may have small disks.
  Visit visit(world_, history_, *world_.running().back(), Visit::Phase::kCalm);
  co_await accounts_.prepare(visit);
  co_await tracks_.prepare(visit);
}

Task<void> LibraryClients::prepare_person(const Person& person) {
  Visit visit(world_, history_, *world_.running().back(), Visit::Phase::kCalm);
  co_await playlists_.prepare(visit, person);
  co_await annotations_.prepare(visit, person);
}

void LibraryClients::prepare() {
  spawn([this] { return prepare_cluster(); });
  run_until_ended();
  if (!world_.violations().empty()) return;
  for (const auto& person : accounts_.people()) spawn([this, &person] { return prepare_person(person); });
  run_until_ended();
}

void LibraryClients::begin(core::Instant until) {
  if (world_.options().requests > 0) world_.spawn([this, until] { return request_now_and_then(until); });
}

Task<void> LibraryClients::request_now_and_then(core::Instant until) {
  while (true) {
    const auto pause = duration_of(random_.exponential(60 / world_.options().requests));
    co_await world_.timers().sleep_until(world_.now() + pause);
    if (world_.now() >= until) co_return;
    spawn([this] { return request(Visit::Phase::kFaults); });
  }
}

Task<void> LibraryClients::request(Visit::Phase phase) {
  auto* host = some_host();
  if (host == nullptr) co_return;
  Visit visit(world_, history_, *host, phase, random_.chance(0.7));
  const auto choice = random_.below(100);
  if (choice < 20) co_return co_await accounts_.request(visit);
  if (choice < 38) co_return co_await tracks_.request(visit);
  const auto& person = accounts_.people()[accounts_.some_person()];
  const auto account = account_of(visit, person);
  if (!account || account->disabled) co_return;
  if (choice < 72) co_return co_await playlists_.request(visit, person);
  co_await annotations_.request(visit, person);
}

void LibraryClients::write_again() {
  history_.expect_no_faults();
  for (int i = 0; i < kLastRequests; ++i) {
    spawn([this] { return request(Visit::Phase::kCalm); });
    world_.run_for(200ms);
  }
  run_until_ended();
}

Task<void> LibraryClients::survey_node(Visit& visit, bool thorough) {
  co_await accounts_.survey(visit);
  co_await tracks_.survey(visit, thorough);
  if (thorough) co_await playlists_.survey(visit, accounts_.people());
  for (const auto& person : accounts_.people()) co_await annotations_.survey(visit, person);
}

std::optional<std::string> LibraryClients::survey() {
  const auto visits = std::make_shared<std::deque<Visit>>();
  auto hosts = world_.running();
  std::ranges::rotate(hosts, hosts.begin() + static_cast<std::ptrdiff_t>(random_.below(hosts.size())));
  for (auto* host : hosts) {
    if (visits->size() == kSurveyedNodesMax) break;
    auto& visit = visits->emplace_back(world_, history_, *host, Visit::Phase::kSurvey);
    const bool all = visits->size() <= kThoroughSurveys;
    spawn([this, visits, &visit, all] { return survey_node(visit, all); });
  }
  run_until_ended();
  const auto& first = visits->front();
  for (const auto& visit : *visits) {
    if (visit.problem()) return fmt::format("on host {}, {}", visit.host().address, *visit.problem());
    for (const auto& [key, value] : visit.values()) {
      if (value == first.value_of(key)) continue;
      return fmt::format("nodes disagree: {} is \"{}\" on host {} and \"{}\" on host {}", key, value,
                         visit.host().address, first.value_of(key), first.host().address);
    }
  }
  return std::nullopt;
}

}  // namespace kadenza::sim
