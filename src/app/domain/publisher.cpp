// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/domain/publisher.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/log.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::app {
namespace {

constexpr std::chrono::seconds kPublishingRound{20};
constexpr std::chrono::seconds kSecondProbe{5};
constexpr int kFailedProbesOfDeadAddress = 2;
constexpr std::chrono::seconds kNameLookupTimeout{5};
/// The records' TTL of 60 s, and their way to the provider's servers.
constexpr std::chrono::seconds kDnsCacheTime{90};
constexpr std::chrono::minutes kProviderRetryMin{1};
constexpr std::chrono::minutes kProviderRetryMax{15};

bool lists(const std::vector<std::string>& addresses, const std::string& address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

bool serves_name(const v1::DomainNode& node, const domain::Config& config) {
  return node.reachable() && node.port() == config.port();
}

std::set<std::string> claimed_addresses(const domain::State& state, const core::NodeId& self) {
  std::set<std::string> claimed;
  for (const auto& [id, node] : state.nodes) {
    if (id != self && !node.published().empty() && serves_name(node, *state.config))
      claimed.insert(node.published());
  }
  return claimed;
}

/// Stands in for an empty answer of the resolver, which may be broken or remember that a new name had no
/// address. deSEC is asked before any change. DuckDNS cannot be, so of the nodes that could serve, the first
/// is taken to have the name.
std::vector<std::string> assumed_addresses(const domain::State& state, const core::NodeId& self) {
  if (domain::has_record_sets(*state.config)) {
    const auto claimed = claimed_addresses(state, self);
    return {claimed.begin(), claimed.end()};
  }
  for (const auto& [id, node] : state.nodes) {
    if (!serves_name(node, *state.config)) continue;
    if (id == self) break;
    if (!node.published().empty()) return {node.published()};
  }
  return {};
}

}  // namespace

bool Publisher::Retry::allows(std::string next, core::Instant now) {
  if (next == request && now < at) return false;
  back_off = next == request ? std::min<core::Duration>(2 * back_off, kProviderRetryMax) : kProviderRetryMin;
  request = std::move(next);
  at = now + back_off;
  return true;
}

core::Task<void> Publisher::tick() {
  const auto state = store_.state();
  const std::string config = state->config ? state->config->SerializeAsString() : "";
  if (config != memory_.config) {
    memory_ = Memory();
    memory_.config = config;
    store_.cluster.connectivity().set_domain_addresses({});
    hurry();
  }
  if (!state->config || store_.clock.now() < round_at_ || exposer_.is_searching()) co_return;
  round_at_ = store_.clock.now() + kPublishingRound;
  co_await round(*state->config);
}

core::Task<void> Publisher::round(domain::Config config) {
  const auto state = store_.state();
  v1::DomainNode node =
      state->nodes.contains(store_.self()) ? state->nodes.at(store_.self()) : v1::DomainNode();
  domain::AddressFacts facts{.single = !domain::has_record_sets(config)};
  facts.claimed = claimed_addresses(*state, store_.self());
  facts.published = co_await resolve(config);
  const bool resolved = !facts.published.empty();
  if (!resolved) facts.published = assumed_addresses(*state, store_.self());
  store_.cluster.connectivity().set_domain_addresses(facts.published);

  const Exposure exposure = co_await exposer_.test();
  node.set_name(config.name());
  node.set_address(exposure.address);
  node.set_port(exposure.port);
  node.set_reachable(exposure.reachable.value_or(node.reachable()));
  if (exposure.reachable == true && exposure.port == config.port()) facts.own = exposure.address;
  if (exposure.reachable && node.published() != exposure.address) facts.former = node.published();
  facts.may_detect = !exposure.reachable && exposure.port == config.port();
  if (exposure.reachable) memory_.displaced = false;
  facts.was_reachable = node.reachable() && !memory_.displaced;
  facts.set_here = config.set_by() == store_.self().text();
  // Many routers do not forward connections from their own network, so a probe of this home proves nothing.
  const std::string skipped = facts.may_detect ? "" : exposure.address;
  co_await probe(facts, skipped, config.port());
  const auto done = co_await update_addresses(config, facts);
  // One guess only: if the others were alive after all, they take the name back for good.
  if (done && done->addresses.empty() && done->evicts) memory_.displaced = true;
  if (lists(facts.published, facts.own)) {
    node.set_published(facts.own);
  } else if (!facts.former.empty() && resolved && !lists(facts.published, facts.former)) {
    node.clear_published();  // the address may be another member's next
  } else if (!resolved && !facts.own.empty() && node.published() == facts.own &&
             (!facts.single || facts.published.empty())) {
    facts.published.push_back(facts.own);
  }

  std::vector<std::string> addresses;
  if (node.reachable() && !node.address().empty()) addresses.push_back(node.address());
  if (std::string lan = exposer_.lan_address(); !lan.empty()) addresses.push_back(std::move(lan));
  if (!facts.single) co_await update_names(config, std::move(addresses));

  Status& status = memory_.status;
  status.urls = urls_of(config, node);
  status.published = facts.published;
  const auto serves_here = [&](const auto& entry) {
    return entry.first != store_.self() && entry.second.address() == node.address() &&
           serves_name(entry.second, config);
  };
  const bool home_serves = serves_name(node, config) || std::ranges::any_of(state->nodes, serves_here);
  status.outside = std::ranges::any_of(facts.published, [&](const std::string& address) {
    if (address == node.address() && home_serves) return true;
    return memory_.failures.contains(address) && memory_.failures.at(address) == 0;
  });
  status.untested = facts.may_detect && facts.claimed.empty();
  status.complete = true;
  node.mutable_urls()->Assign(status.urls.begin(), status.urls.end());
  const auto put = domain::put_node(store_.self(), node);
  if (is_current(config)) (void)co_await store_.write(put);
}

core::Task<std::vector<std::string>> Publisher::resolve(domain::Config config) {
  if (store_.clock.now() < memory_.written_until) co_return memory_.written;
  const std::string name = fmt::format("{}:{}", config.name(), config.port());
  const auto endpoints =
      co_await resolver_.resolve(name, std::chrono::steady_clock::now() + kNameLookupTimeout);
  std::vector<std::string> addresses;
  for (const auto& endpoint : endpoints) {
    std::string address = distributed::rpc::to_asio(endpoint).address().to_string();
    if (endpoint.is_v4() && !lists(addresses, address)) addresses.push_back(std::move(address));
  }
  std::ranges::sort(addresses);
  addresses.resize(std::min(addresses.size(), 2 * domain::kPublishedMax));
  co_return addresses;
}

core::Task<void> Publisher::probe(domain::AddressFacts& facts, std::string skipped, std::uint32_t port) {
  std::map<std::string, int> failures;
  for (const std::string& address : facts.published) {
    const auto endpoint = distributed::kademlia::Endpoint::parse(fmt::format("{}:{}", address, port));
    if (address == skipped || !endpoint) continue;
    bool alive = false;
    if (distributed::connectivity::is_public(*endpoint)) alive = co_await web_.probe(*endpoint);
    const int count = alive ? 0 : std::min(memory_.failures[address] + 1, kFailedProbesOfDeadAddress);
    failures[address] = count;
    if (count == kFailedProbesOfDeadAddress) facts.dead.insert(address);
    if (count == 1) round_at_ = std::min(round_at_, store_.clock.now() + kSecondProbe);
  }
  memory_.failures = std::move(failures);
}

core::Task<std::optional<domain::AddressPlan>> Publisher::update_addresses(domain::Config config,
                                                                           domain::AddressFacts& facts) {
  const auto state = store_.state();
  const core::WallTime now = store_.clock.wall_now();
  facts.may_evict = domain::may_evict(*state, store_.self(), now);
  auto plan = domain::plan_addresses(facts);
  if (!plan) {
    if (memory_.named || facts.single) memory_.status.error.reset();
    memory_.addresses = Retry();
    co_return std::nullopt;
  }
  if (domain::provider_hold(*state, now) ||
      (!plan->evicts && !domain::may_update(*state, store_.self(), now)))
    co_return std::nullopt;
  const auto request = fmt::format("{} {}", fmt::join(facts.published, ","), fmt::join(plan->addresses, ","));
  if (!memory_.addresses.allows(request, store_.clock.now())) co_return std::nullopt;
  if (!facts.single) {
    // The update replaces the whole set, and a cached answer may lack an address that another node just
    // added.
    auto records = co_await web_.list_records(config);
    if (!records) {
      report(records.error());
      co_return std::nullopt;
    }
    facts.published = (*records)[""];
    plan = domain::plan_addresses(facts);
    if (!plan) co_return std::nullopt;
  }
  const auto call = domain::addresses_call(config, plan->addresses);
  const bool changed = co_await change(config, call, plan->evicts);
  if (!changed) co_return std::nullopt;
  if (plan->addresses.empty()) co_return plan;
  core::log::info("{} now points to {}", config.name(), fmt::join(plan->addresses, ", "));
  facts.published = memory_.written = plan->addresses;
  memory_.written_until = store_.clock.now() + kDnsCacheTime;
  co_return plan;
}

core::Task<void> Publisher::update_names(domain::Config config, std::vector<std::string> addresses) {
  const auto state = store_.state();
  if (memory_.named == addresses && memory_.named_removals == state->removals) co_return;
  const core::WallTime now = store_.clock.wall_now();
  const auto request = fmt::format("{} {}", state->removals, fmt::join(addresses, ","));
  if (domain::provider_hold(*state, now) || !memory_.names.allows(request, store_.clock.now())) co_return;
  const auto records = co_await web_.list_records(config);
  if (!records) co_return report(records.error());
  const auto view = store_.cluster.document().view();
  const auto changes = domain::plan_node_names(*records, store_.self(), addresses,
                                               {view->removed.begin(), view->removed.end()});
  if (!changes.empty()) {
    if (!domain::may_update(*state, store_.self(), now)) co_return;
    const auto call = domain::put_records_call(config, changes);
    const bool changed = co_await change(config, call, false);
    if (!changed) co_return;
  }
  memory_.named = std::move(addresses);
  memory_.named_removals = state->removals;
}

core::Task<bool> Publisher::change(domain::Config config, domain::HttpCall call, bool eviction) {
  if (!is_current(config)) co_return false;
  const auto sent = co_await web_.call_provider(config, call);
  if (!sent) {
    report(sent.error());
    co_return false;
  }
  memory_.status.error.reset();
  const std::function<void(domain::Ledger&)> count = [eviction,
                                                      now = store_.clock.wall_now()](domain::Ledger& ledger) {
    domain::record_change(ledger, eviction, now);
  };
  (void)co_await store_.change_ledger(count);
  co_return true;
}

std::vector<std::string> Publisher::urls_of(const domain::Config& config, const v1::DomainNode& node) const {
  if (!domain::has_record_sets(config)) {
    if (serves_name(node, config)) return {domain::https_url(config.name(), config.port())};
    return {};
  }
  // Until the provider has answered, the names from before the restart.
  if (!memory_.named) return {node.urls().begin(), node.urls().end()};
  std::vector<std::string> urls;
  for (const std::string& address : *memory_.named) {
    const std::uint32_t port = address == node.address() ? node.port() : exposer_.listener()->port;
    urls.push_back(domain::https_url(
        fmt::format("{}.{}", domain::node_label(store_.self(), address), config.name()), port));
  }
  return urls;
}

bool Publisher::is_current(const domain::Config& config) const {
  const auto state = store_.state();
  return state->config && state->config->name() == config.name();
}

void Publisher::report(const domain::Failure& failure) {
  if (memory_.status.error != failure.detail)
    core::log::warn("cannot update the DNS records: {}", failure.detail);
  memory_.status.error = failure.detail;
}

core::Task<domain::Outcome<>> Publisher::withdraw(domain::Config config) {
  auto call = domain::clear_call(config);
  if (domain::has_record_sets(config)) {
    KADENZA_CO_TRY(const auto records, co_await web_.list_records(config));
    const auto view = store_.cluster.document().view();
    std::vector<core::NodeId> nodes(view->member_ids.begin(), view->member_ids.end());
    nodes.insert(nodes.end(), view->removed.begin(), view->removed.end());
    auto changes = domain::plan_node_names(records, store_.self(), {}, nodes);
    changes[""] = {};
    call = domain::put_records_call(config, changes);
  }
  KADENZA_CO_TRY_VOID(co_await web_.call_provider(config, call));
  co_return domain::Outcome<>();
}

}  // namespace kadenza::app
