// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/publisher.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/backoff.hpp"
#include "core/log.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::operations {
namespace {

constexpr std::chrono::seconds kPublishingRound{20};
constexpr std::chrono::seconds kSecondProbe{5};
constexpr std::chrono::minutes kHairpinRetest{5};
constexpr int kFailedProbesOfDeadAddress = 2;
constexpr std::chrono::seconds kNameLookupTimeout{5};
/// The records' TTL of 60 s, and their way to the provider's servers.
constexpr std::chrono::seconds kDnsCacheTime{90};
constexpr core::Backoff kProviderRetry{std::chrono::minutes(1), std::chrono::minutes(15)};

bool lists(const std::vector<std::string>& addresses, const std::string& address) {
  return std::ranges::contains(addresses, address);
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
/// address. The provider is asked before any change. DuckDNS cannot be, so of the nodes that could serve, the
/// first is taken to have the name.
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
  back_off = next == request ? kProviderRetry.next(back_off) : kProviderRetry.first;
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
    outside_.set_domain_addresses({});
    outside_.set_domain_name({});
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
  Status status;
  co_await publish_ipv4(config, node, status);
  std::vector<std::string> addresses;
  if (node.reachable() && !node.address().empty()) addresses.push_back(node.address());
  if (std::string lan = exposer_.lan_address(); !lan.empty()) addresses.push_back(std::move(lan));
  if (domain::has_record_sets(config)) co_await update_names(config, std::move(addresses));
  co_await publish_ipv6(config, node, status);

  for (const Retry* retry : {&memory_.ipv4.retry, &memory_.names, &memory_.ipv6.retry}) {
    if (!status.error) status.error = retry->error;
  }
  status.urls = urls_of(config, node);
  status.links = links_of(config, status);
  status.second_nat = exposer_.is_behind_second_nat();
  status.complete = true;
  outside_.set_domain_name(status.published.empty() ? "" : config.name());
  node.mutable_urls()->Assign(status.urls.begin(), status.urls.end());
  memory_.status = std::move(status);
  const auto put = domain::put_node(store_.self(), node);
  if (is_current(config)) (void)co_await store_.write(put);
}

core::Task<void> Publisher::publish_ipv4(domain::Config config, v1::DomainNode& node, Status& status) {
  const auto state = store_.state();
  Family& family = memory_.ipv4;
  domain::AddressFacts facts{.single = !domain::has_record_sets(config)};
  facts.claimed = claimed_addresses(*state, store_.self());
  facts.published = co_await resolve(config, family);
  const bool resolved = !facts.published.empty();
  if (!resolved) facts.published = assumed_addresses(*state, store_.self());
  outside_.set_domain_addresses(facts.published);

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
  co_await probe(family, facts, skipped, config.port());
  const auto done = co_await update_addresses(config, family, facts);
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

  status.published = facts.published;
  const auto serves_here = [&](const auto& entry) {
    return entry.first != store_.self() && entry.second.address() == node.address() &&
           serves_name(entry.second, config);
  };
  const bool home_serves = serves_name(node, config) || std::ranges::any_of(state->nodes, serves_here);
  const bool answers =
      std::ranges::any_of(facts.published, [&](const auto& one) { return family.answers(one); });
  const bool leads_home = home_serves && lists(facts.published, node.address());
  status.outside = answers || leads_home;
  status.at_home = answers;
  if (leads_home) status.at_home = co_await has_hairpin(node.address(), config.port());
  status.untested = facts.may_detect && facts.claimed.empty();
}

/// An address that nobody could test is published only while IPv4 is not known to work, since a blocked one
/// delays every client with IPv6. Another member's address is dead only if that member is offline too, since
/// this node's own IPv6 may be missing or broken.
core::Task<void> Publisher::publish_ipv6(domain::Config config, v1::DomainNode& node, Status& status) {
  const auto state = store_.state();
  Family& family = memory_.ipv6;
  const Exposure exposure = co_await exposer_.test_ipv6();
  node.set_reachable_ipv6(
      exposure.reachable.value_or(node.reachable_ipv6() && node.published_ipv6() == exposure.address));
  domain::AddressFacts facts{.former = node.published_ipv6(), .single = !domain::has_record_sets(config)};
  if (node.reachable_ipv6() || (!exposure.reachable && !status.outside)) facts.own = exposure.address;
  facts.published = co_await resolve(config, family);
  if (facts.published.empty() && facts.former != facts.own && !facts.former.empty())
    facts.published.push_back(facts.former);
  const std::string none;
  co_await probe(family, facts, none, config.port());

  bool confirmed = false;
  if (!facts.published.empty()) {
    const auto network = co_await network_.snapshot(store_.clock.now() + kNameLookupTimeout);
    if (!network) co_return;
    for (const core::NetworkMember& member : network->members) {
      const auto other = state->nodes.find(member.id);
      if (member.self || !member.healthy || other == state->nodes.end()) continue;
      facts.claimed.insert(other->second.published_ipv6());
      facts.dead.erase(other->second.published_ipv6());
      confirmed |= other->second.reachable_ipv6() && lists(facts.published, other->second.published_ipv6());
    }
  }
  const auto done = co_await update_addresses(config, family, facts);
  if (done && done->addresses.empty() && facts.single && !status.published.empty()) {
    // DuckDNS has deleted the A record too.
    domain::AddressRecords records;
    records[""] = status.published;
    const auto dns = outside_.provider(config);
    const auto restored = co_await dns->replace(domain::RecordType::kA, records);
    (void)co_await note_change(restored, memory_.ipv4.retry, false);
  }
  const bool listed = lists(facts.published, facts.own);
  if (listed || !lists(facts.published, facts.former)) node.set_published_ipv6(listed ? facts.own : "");

  status.published.insert(status.published.end(), facts.published.begin(), facts.published.end());
  status.ipv6_only = !status.outside && (confirmed || (listed && node.reachable_ipv6()));
  status.outside |= status.ipv6_only;
  status.at_home |= listed;
  status.untested |= listed && !node.reachable_ipv6();
  if (!node.reachable_ipv6()) status.unconfirmed_ipv6 = exposure.address;
}

core::Task<bool> Publisher::has_hairpin(std::string address, std::uint32_t port) {
  const auto endpoint = endpoint_at(address, port);
  if (endpoint && store_.clock.now() >= memory_.hairpin_test_at) {
    memory_.hairpin = co_await outside_.probe(*endpoint);
    memory_.hairpin_test_at = store_.clock.now() + kHairpinRetest;
  }
  co_return memory_.hairpin;
}

core::Task<std::vector<std::string>> Publisher::resolve(domain::Config config, const Family& family) {
  // A lookup before the first publication would make the home's resolver cache "no such name".
  if (store_.clock.now() < family.written_until || store_.state()->nodes.empty()) co_return family.written;
  const std::string name = fmt::format("{}:{}", config.name(), config.port());
  const auto endpoints = co_await outside_.resolve(name, kNameLookupTimeout);
  std::vector<std::string> addresses;
  for (const auto& endpoint : endpoints) {
    std::string address = distributed::rpc::to_asio(endpoint).address().to_string();
    if (endpoint.is_v4() == (family.type == domain::RecordType::kA) && !lists(addresses, address))
      addresses.push_back(std::move(address));
  }
  std::ranges::sort(addresses);
  addresses.resize(std::min(addresses.size(), 2 * domain::kPublishedMax));
  co_return addresses;
}

core::Task<void> Publisher::probe(Family& family, domain::AddressFacts& facts, std::string skipped,
                                  std::uint32_t port) {
  std::map<std::string, int> failures;
  for (const std::string& address : facts.published) {
    const auto endpoint = endpoint_at(address, port);
    if (address == skipped || !endpoint) continue;
    bool alive = false;
    if (distributed::connectivity::is_public(*endpoint)) alive = co_await outside_.probe(*endpoint);
    const int count = alive ? 0 : std::min(family.failures[address] + 1, kFailedProbesOfDeadAddress);
    failures[address] = count;
    if (count == kFailedProbesOfDeadAddress) facts.dead.insert(address);
    if (count == 1) round_at_ = std::min(round_at_, store_.clock.now() + kSecondProbe);
  }
  family.failures = std::move(failures);
}

core::Task<std::optional<domain::AddressPlan>> Publisher::update_addresses(domain::Config config,
                                                                           Family& family,
                                                                           domain::AddressFacts& facts) {
  const auto state = store_.state();
  const core::WallTime now = store_.clock.wall_now();
  facts.may_evict = domain::may_evict(*state, store_.self(), now);
  const bool ipv4 = family.type == domain::RecordType::kA;
  const auto make_plan = ipv4 ? domain::plan_addresses : domain::plan_ipv6_addresses;
  auto plan = make_plan(facts);
  if (!plan) {
    family.retry = Retry();
    co_return std::nullopt;
  }
  if (domain::provider_hold(*state, now) ||
      (!plan->evicts && !domain::may_update(*state, store_.self(), now)))
    co_return std::nullopt;
  const auto request = fmt::format("{} {}", fmt::join(facts.published, ","), fmt::join(plan->addresses, ","));
  if (!family.retry.allows(request, store_.clock.now())) co_return std::nullopt;
  const auto dns = outside_.provider(config);
  if (!facts.single) {
    // The update replaces the whole set, and a cached answer may lack an address that another node just
    // added.
    auto records = co_await dns->list(family.type);
    if (!records) {
      report(family.retry, records.error());
      co_return std::nullopt;
    }
    facts.published = (*records)[""];
    plan = make_plan(facts);
  }
  if (!plan || !is_current(config)) co_return std::nullopt;
  domain::AddressRecords records;
  domain::RecordValues& addresses = records[""] = plan->addresses;
  domain::Outcome<> outcome;
  if (ipv4 && addresses.empty()) {
    const auto detected = co_await dns->detect_address();
    if (!detected) outcome = std::unexpected(detected.error());
    addresses = detected.value_or(addresses);
  } else {
    outcome = co_await dns->replace(family.type, records);
  }
  const bool changed = co_await note_change(outcome, family.retry, plan->evicts);
  if (!changed) co_return std::nullopt;
  if (addresses != facts.published)
    core::log::info("the {} records of {} are now [{}]", domain::type_name(family.type), config.name(),
                    fmt::join(addresses, ", "));
  facts.published = family.written = addresses;
  family.written_until = store_.clock.now() + kDnsCacheTime;
  co_return plan;
}

core::Task<void> Publisher::update_names(domain::Config config, std::vector<std::string> addresses) {
  const auto state = store_.state();
  if (memory_.named == addresses && memory_.named_removals == state->removals) co_return;
  const core::WallTime now = store_.clock.wall_now();
  const auto request = fmt::format("{} {}", state->removals, fmt::join(addresses, ","));
  if (domain::provider_hold(*state, now) || !memory_.names.allows(request, store_.clock.now())) co_return;
  const auto dns = outside_.provider(config);
  const auto records = co_await dns->list(domain::RecordType::kA);
  if (!records) co_return report(memory_.names, records.error());
  const auto view = store_.document.view();
  const auto changes = domain::plan_node_names(*records, store_.self(), addresses,
                                               {view->removed.begin(), view->removed.end()});
  if (!changes.empty()) {
    if (!domain::may_update(*state, store_.self(), now) || !is_current(config)) co_return;
    const auto outcome = co_await dns->replace(domain::RecordType::kA, changes);
    const bool changed = co_await note_change(outcome, memory_.names, false);
    if (!changed) co_return;
  }
  memory_.names.error.reset();
  memory_.named = std::move(addresses);
  memory_.named_removals = state->removals;
}

core::Task<bool> Publisher::note_change(domain::Outcome<> outcome, Retry& retry, bool eviction) {
  if (!outcome) {
    report(retry, outcome.error());
    co_return false;
  }
  retry.error.reset();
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
    const std::uint32_t port = address == node.address() ? node.port() : exposer_.listener()->lan_port();
    urls.push_back(domain::https_url(
        fmt::format("{}.{}", domain::node_label(store_.self(), address), config.name()), port));
  }
  return urls;
}

std::vector<domain::LinkBase> Publisher::links_of(const domain::Config& config, const Status& status) const {
  std::string name;
  std::string address;
  if (const std::string lan = exposer_.lan_address(); !lan.empty()) {
    const std::uint16_t port = exposer_.listener()->lan_port();
    address = domain::https_url(lan, port);
    name =
        domain::https_url(fmt::format("{}.{}", domain::node_label(store_.self(), lan), config.name()), port);
  }
  return domain::link_bases(status, domain::https_url(config.name(), config.port()),
                            lists(status.urls, name) ? name : "", address);
}

bool Publisher::is_current(const domain::Config& config) const {
  const auto state = store_.state();
  return state->config && state->config->name() == config.name();
}

void Publisher::report(Retry& retry, const domain::Failure& failure) {
  if (retry.error != failure.detail) core::log::warn("cannot update the DNS records: {}", failure.detail);
  retry.error = failure.detail;
}

core::Task<domain::Outcome<>> Publisher::withdraw(domain::Config config) {
  const auto dns = outside_.provider(config);
  KADENZA_CO_TRY(const auto records, co_await dns->list(domain::RecordType::kA));
  const auto view = store_.document.view();
  std::vector<core::NodeId> nodes(view->member_ids.begin(), view->member_ids.end());
  nodes.insert(nodes.end(), view->removed.begin(), view->removed.end());
  domain::AddressRecords changes;
  changes[""] = {};
  KADENZA_CO_TRY_VOID(co_await dns->replace(domain::RecordType::kAaaa, changes));
  changes.merge(domain::plan_node_names(records, store_.self(), {}, nodes));
  co_return co_await dns->replace(domain::RecordType::kA, changes);
}

}  // namespace kadenza::operations
