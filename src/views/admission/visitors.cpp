// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/admission/visitors.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace kadenza::views {
namespace {

constexpr std::size_t kRelaysMax = 16;
constexpr std::size_t kRelaysPerSourceMax = 8;
constexpr std::size_t kShareRequestsMax = 512;
/// Unread responses are counted in units. The largest count as fewer than one source may hold, so that they
/// can be served at all.
constexpr std::size_t kMemoryUnitBytes = 128U << 10U;
constexpr std::size_t kMemoryUnits = 128;
constexpr std::size_t kResponseUnitsMax = 80;

std::unexpected<core::Error> over_visitor_quota() {
  return core::fail(
      core::Errc::kTooManyRequests,
      core::message("too_many_anonymous_requests",
                    "Too many requests without a login are in progress. Try again in a moment."));
}

}  // namespace

Visitors::Visitors(const HttpLimits& limits, Budgets& budgets)
    : budgets_(budgets),
      large_bodies_(limits.anonymous_large_bodies),
      relays_(kRelaysMax, kRelaysPerSourceMax),
      requests_(kShareRequestsMax, limits.share_requests_per_address),
      memory_(kMemoryUnits) {}

core::Task<core::Result<Visitors::LargeBody>> Visitors::large_body(std::string source,
                                                                   core::Duration timeout) {
  LargeBody body;
  body.place = large_bodies_.take(source);
  if (!body.place) co_return over_visitor_quota();
  auto permit = co_await budgets_.large_json_bodies.acquire(timeout);
  if (!permit) co_return std::unexpected(overloaded());
  body.permit = std::move(*permit);
  co_return body;
}

std::optional<Visitors::LargeBody> Visitors::try_large_body(const std::string& source) {
  auto place = large_bodies_.take(source);
  if (!place) return std::nullopt;
  auto permit = budgets_.large_json_bodies.try_acquire();
  if (!permit) return std::nullopt;
  return LargeBody{std::move(place), std::move(*permit)};
}

core::Result<core::Quota::Place> Visitors::begin_relay(const std::string& source) {
  if (auto place = relays_.take(source)) return place;
  return over_visitor_quota();
}

core::Result<core::Quota::Place> Visitors::begin_request(const std::string& source) {
  if (auto place = requests_.take(source)) return place;
  return over_visitor_quota();
}

core::Task<core::Result<core::Semaphore::Permit>> Visitors::work_slot(core::Duration timeout) {
  auto slot = co_await work_.acquire(timeout);
  if (!slot) co_return std::unexpected(overloaded());
  co_return std::move(*slot);
}

core::Result<void> Visitors::hold(const std::string& source, core::Quota::Place place, Response& response) {
  response.hold(std::move(place));
  if (std::holds_alternative<StreamBody>(response.body) || response.length() <= kUnbudgetedBytes) return {};
  auto units = std::make_shared<std::vector<core::Quota::Place>>(
      std::min<std::size_t>(response.length() / kMemoryUnitBytes + 1, kResponseUnitsMax));
  for (auto& unit : *units) {
    unit = memory_.take(source);
    if (!unit) return over_visitor_quota();
  }
  response.hold(std::move(units));
  return {};
}

}  // namespace kadenza::views
