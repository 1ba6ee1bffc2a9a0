// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/domain.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "core/background.hpp"
#include "core/container.hpp"
#include "core/local_host.hpp"
#include "core/log.hpp"
#include "core/loopback.hpp"
#include "core/message_ids.hpp"
#include "core/message_json.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/domain/methods.hpp"
#include "operations/domain/certifier.hpp"
#include "operations/domain/code_relay.hpp"
#include "operations/domain/diagnosis.hpp"
#include "operations/domain/lego.hpp"
#include "operations/domain/publisher.hpp"
#include "operations/https/trust.hpp"

namespace kadenza::operations {
namespace {

using JsonTask = core::Task<core::Result<boost::json::value>>;

constexpr std::chrono::seconds kDomainTick{1};
constexpr std::chrono::seconds kMaintenanceTick{5};
constexpr int kStartTicks = 30;
constexpr int kPublishingChecks = 12;
constexpr std::chrono::seconds kPublishingCheckInterval{3};

/// The last `domain set` on this node.
struct DomainSetup {
  std::string name;
  bool running = true;
  std::vector<core::Message> steps = {};
  std::optional<core::Error> error = {};
};

boost::json::value describe_setup(const DomainSetup& setup) {
  boost::json::object shown{{"name", setup.name}, {"running", setup.running}, {"error", nullptr}};
  auto& steps = shown["steps"].emplace_array();
  for (const core::Message& step : setup.steps) steps.emplace_back(core::with_message({}, step));
  if (setup.error)
    shown["error"] = core::with_message({{"code", core::to_string(setup.error->code)}}, setup.error->detail);
  return shown;
}

Publisher::Outside outside_of(DomainWebClient& web, distributed::connectivity::Resolver& resolver,
                              distributed::connectivity::Connectivity& connectivity) {
  using distributed::connectivity::Connectivity;
  const auto resolve = [&resolver](std::string name, core::Duration timeout) {
    return resolver.resolve(std::move(name), std::chrono::steady_clock::now() + timeout);
  };
  return {.provider = std::bind_front(&DomainWebClient::provider, &web),
          .probe = std::bind_front(&DomainWebClient::probe, &web),
          .resolve = resolve,
          .set_domain_addresses = std::bind_front(&Connectivity::set_domain_addresses, &connectivity),
          .set_domain_name = std::bind_front(&Connectivity::set_domain_name, &connectivity)};
}

}  // namespace

struct Domain::State {
  explicit State(const Parts& parts)
      : tasks(boost::asio::make_strand(parts.io)),
        accounts(parts.accounts),
        codes(parts.cluster, parts.clock),
        store(
            parts.cluster.document(), parts.cluster.account_keys(),
            [&cluster = parts.cluster] { return cluster.exchange().spread(); }, parts.options.data / "domain",
            parts.blocking, parts.clock),
        web(store),
        certifier(store, web, parts.network),
        exposer(parts.cluster, store, web),
        resolver(parts.blocking),
        publisher(store, outside_of(web, resolver, parts.cluster.connectivity()), exposer, parts.network),
        port_mapping(parts.options.network->port_mapping),
        published(parts.options.public_url ? views::published_port(parts.options.public_url->url)
                                           : std::nullopt),
        public_url(published ? std::nullopt : parts.options.public_url),
        needs_domain(lacks_trusted_address(parts.options)) {}

  core::Task<void> follow_document();
  core::Task<void> maintain_certificate();
  core::Task<void> publish();
  void install_certificate();
  void show_urls();
  std::vector<domain::LinkBase> links();
  std::vector<Finding> diagnose();
  boost::json::value describe();
  core::Result<void> check_can_change();
  core::Result<void> check_no_setup() const;
  JsonTask begin_setup(boost::json::object params);
  core::Task<core::Result<void>> set_up(domain::Config config);
  JsonTask remove_domain();

  core::Background tasks;
  views::NamedCertificate served;
  services::accounts::PasswordAccounts& accounts;
  MemberCodeRelay codes;

  // On the strand:
  DomainStore store;
  DomainWebClient web;
  Certifier certifier;
  PortExposer exposer;
  distributed::connectivity::Resolver resolver;
  Publisher publisher;
  const bool port_mapping;
  const std::optional<views::PublishedPort> published;
  const std::optional<interface::PublicUrl> public_url;  ///< only if it takes precedence over the domain
  const bool needs_domain;
  std::function<void()> urls_changed;  ///< null until the start
  std::string installed_chain;
  std::optional<DomainSetup> setup;
  bool busy = false;  ///< a renewal, a setup or a removal runs

  mutable std::mutex mutex;  ///< guards what follows
  std::string link_url;
  std::string best_url;
  std::optional<core::WallTime> certificate_end;
  std::vector<std::string> node_urls;
};

void Domain::State::install_certificate() {
  const auto state = store.state();
  const domain::Certificate* current = state->certificate();
  const std::string chain = current != nullptr ? current->chain() : "";
  if (std::exchange(installed_chain, chain) == chain) return;
  if (current == nullptr) return served.clear();
  if (const auto used = served.set(current->name(), chain, current->key()); !used)
    core::log::error("the certificate for {} cannot be used: {}", current->name(), used.error().detail);
}

std::vector<domain::LinkBase> Domain::State::links() {
  if (public_url || store.state()->certificate_end() <= store.clock.wall_now()) return {};
  return publisher.status().links;
}

void Domain::State::show_urls() {
  const auto state = store.state();
  const Publisher::Status& status = publisher.status();
  const auto urls = state->config ? status.urls : std::vector<std::string>();
  accounts.set_code_prefix(state->config ? MemberCodeRelay::prefix_of(store.self()) : "");
  const auto bases = links();
  std::unique_lock lock(mutex);
  best_url = bases.empty() ? "" : bases.front().url;
  certificate_end = state->config ? std::optional(state->certificate_end()) : std::nullopt;
  link_url =
      state->config && status.outside ? domain::https_url(state->config->name(), state->config->port()) : "";
  const bool changed = std::exchange(node_urls, urls) != urls;
  lock.unlock();
  if (changed) urls_changed();
}

core::Task<void> Domain::State::follow_document() {
  for (;; co_await store.sleep_for(kDomainTick)) {
    install_certificate();
    show_urls();
  }
}

core::Task<void> Domain::State::maintain_certificate() {
  for (;; co_await store.sleep_for(kMaintenanceTick)) {
    if (busy) continue;
    busy = true;
    co_await certifier.maintain();
    busy = false;
  }
}

core::Task<void> Domain::State::publish() {
  for (;; co_await store.sleep_for(kDomainTick)) {
    install_certificate();  // before members are asked to test it
    co_await publisher.tick();
    show_urls();
  }
}

std::vector<Finding> Domain::State::diagnose() {
  const auto state = store.state();
  DomainFacts facts{*state, publisher.status(), store.clock.wall_now()};
  if (const auto program = Lego::find(); !program) facts.lego_problem = program.error().detail;
  return diagnose_domain(facts);
}

boost::json::value Domain::State::describe() {
  namespace json = boost::json;
  const auto state = store.state();
  // `warnings` is added last, since a new member would move it.
  json::object answer{{"domain", nullptr}, {"setup", nullptr}, {"untrusted", needs_domain && !state->config}};
  if (setup) answer["setup"] = describe_setup(*setup);
  auto& warnings = answer["warnings"].emplace_array();
  for (const Finding& finding : diagnose()) {
    if (finding.severity != Finding::Severity::kOk)
      warnings.emplace_back(core::with_message({}, finding.detail));
  }
  if (!state->config) return answer;
  const domain::Config& config = *state->config;
  if (public_url && core::is_local_host(public_url->host)) {
    warnings.emplace_back(core::with_message(
        {{"code", "local_public_url"}},
        core::message("domain_hidden_by_public_url",
                      "This node's links use {}, which works only at home. For links with the domain, set {} "
                      "to {} and start the node with that setting.",
                      public_url->url, core::is_in_container() ? "KADENZA_PUBLIC_URL" : "serve.public-url",
                      domain::https_url(config.name(), config.port()))));
  }
  const Publisher::Status& status = publisher.status();
  json::object shown{{"name", config.name()},
                     {"provider", config.provider()},
                     {"url", domain::https_url(config.name(), config.port())},
                     {"reachable", status.outside},
                     {"certificate", nullptr}};
  shown["addresses"] = json::array(status.published.begin(), status.published.end());
  if (const domain::Certificate* current = state->certificate()) {
    shown["certificate"] = {{"expires", domain::time_text(domain::from_ms(current->not_after_ms()))},
                            {"expires_ms", current->not_after_ms()}};
  }
  auto& bases = shown["links"].emplace_array();
  for (const domain::LinkBase& base : links())
    bases.emplace_back(json::object{{"url", base.url}, {"works", base.works}});
  auto& nodes = shown["nodes"].emplace_array();
  const auto view = store.document.view();
  for (const auto& member : view->members) {
    const auto node = state->nodes.contains(member.id) ? state->nodes.at(member.id) : v1::DomainNode();
    json::object entry{{"name", member.record.name},
                       {"reachable", node.reachable() || node.reachable_ipv6()}};
    entry["urls"] = json::array(node.urls().begin(), node.urls().end());
    nodes.emplace_back(std::move(entry));
  }
  answer["domain"] = std::move(shown);
  return answer;
}

core::Result<void> Domain::State::check_can_change() {
  const auto view = store.document.view();
  if (view->removed.contains(store.self())) {
    return core::fail(core::Errc::kForbidden,
                      core::message("node_removed", "This node was permanently removed from the cluster."));
  }
  if (!urls_changed)
    return core::fail(core::Errc::kUnavailable,
                      core::message("node_not_ready", "The node is starting or stopping."));
  return {};
}

core::Result<void> Domain::State::check_no_setup() const {
  if (!setup || !setup->running) return {};
  return core::fail(core::Errc::kConflict,
                    core::message("domain_setup_running", "{} is being set up. Wait until that has finished.",
                                  setup->name));
}

JsonTask Domain::State::begin_setup(boost::json::object params) {
  // The control socket answers before the HTTP server listens.
  for (int i = 0; i < kStartTicks && !urls_changed; ++i) co_await store.sleep_for(kDomainTick);
  KADENZA_CO_TRY_VOID(check_can_change());
  const auto state = store.state();
  KADENZA_CO_TRY(domain::Config config, domain::parse_config(params, state->config));
  if (!state->config || state->config->name() != config.name()) {
    if (!exposer.listener()) {
      co_return core::fail(core::Errc::kConflict,
                           core::message("domain_needs_https",
                                         "This node does not serve HTTPS to other machines. Restart it with "
                                         "--http 0.0.0.0:4747 --https, or set the domain on another node."));
    }
    if (!config.port_chosen()) config.set_port(exposer.listener()->port);
    config.set_set_by(store.self().text());
  }
  if (!state->config || state->config->token() != config.token()) config.set_removals(state->removals);
  if (params["accept_terms"] != true) {
    const auto terms = co_await web.fetch_terms(config);
    if (!terms) co_return std::unexpected<core::Error>(terms.error());
    co_return core::fail(
        core::Errc::kInvalidArgument,
        core::message(core::message_ids::kDomainTermsRequired,
                      "This needs your agreement to the certificate authority's terms: {}", *terms));
  }
  KADENZA_CO_TRY_VOID(check_no_setup());
  setup = DomainSetup{.name = config.name()};
  tasks.spawn([this, config]() -> core::Task<void> {
    while (busy) co_await store.sleep_for(kDomainTick);
    busy = true;
    const auto done = co_await set_up(config);
    if (!done) setup->error = done.error();
    setup->running = busy = false;
  });
  co_return describe();
}

/// The document changes in one write, after everything that can fail has succeeded.
core::Task<core::Result<void>> Domain::State::set_up(domain::Config config) {
  const Certifier::Progress progress = [this](core::Message step) {
    setup->steps.push_back(std::move(step));
  };
  progress(core::message("domain_step_token", "Checking the token with the DNS provider."));
  const auto dns = web.provider(config);
  const auto zone = co_await dns->check_token();
  if (!zone) co_return std::unexpected<core::Error>(zone.error());
  config.set_zone_id(*zone);

  const auto before = store.state();
  if (!before->config || before->config->name() != config.name()) {
    const auto in_zone = web.provider(config);
    const auto unused = co_await in_zone->check_unused();
    if (!unused) co_return std::unexpected<core::Error>(unused.error());
  }
  const domain::Certificate* held = before->certificate_for(config);
  domain::State wanted = *before;
  wanted.config = config;
  std::optional<domain::Certificate> certificate;
  if (held == nullptr || store.clock.wall_now() >= domain::renewal_turn(wanted, 0)) {
    KADENZA_CO_TRY(certificate, co_await certifier.order(config, domain::Initiator::kAdmin, progress));
  }
  KADENZA_CO_TRY_VOID(check_can_change());
  const auto put = domain::put_config(store.keys, config, certificate);
  KADENZA_CO_TRY_VOID(co_await store.write(put));
  if (before->config && before->config->name() != config.name())
    (void)co_await publisher.withdraw(*before->config);

  progress(
      core::message("domain_step_publish", "Opening the HTTPS port and publishing the nodes' addresses."));
  for (int i = 0; i < kPublishingChecks; ++i) {
    publisher.hurry();
    co_await store.sleep_for(kPublishingCheckInterval);
    if (publisher.status().outside) co_return core::Result<void>();
  }
  if (const auto& error = publisher.status().error) {
    co_return core::fail(
        core::Errc::kUnavailable,
        core::message("domain_not_published",
                      "The domain is set, but its addresses are not published yet; the node keeps trying. {}",
                      *error));
  }
  co_return core::Result<void>();
}

JsonTask Domain::State::remove_domain() {
  KADENZA_CO_TRY_VOID(check_can_change());
  KADENZA_CO_TRY_VOID(check_no_setup());
  const auto before = store.state();
  const auto removal = domain::remove_domain(store.keys, *before);
  KADENZA_CO_TRY_VOID(co_await store.write(removal));
  setup.reset();
  install_certificate();
  show_urls();
  boost::json::value answer = describe();
  if (!before->config) co_return answer;
  const auto withdrawn = co_await publisher.withdraw(*before->config);
  if (!withdrawn) {
    const auto warning =
        core::message("domain_records_left", "The DNS records of {} remain; delete them at the provider. {}",
                      before->config->name(), withdrawn.error().detail);
    answer.at("warnings").as_array().emplace_back(core::with_message({}, warning));
  }
  co_return answer;
}

Domain::Domain(const Parts& parts) : state_(std::make_unique<State>(parts)) {
  // A crash during an order leaves keys there.
  std::error_code ignored;
  std::filesystem::remove_all(state_->store.folder / "lego", ignored);
  parts.cluster.handlers().add<v1::DomainProbeRequest>(
      [this](distributed::peers::Caller, const v1::DomainProbeRequest& request) {
        return core::await_on(state_->tasks.strand(),
                              [this, request] { return state_->exposer.answer(request); });
      });
  auto& control = parts.cluster.control();
  control.add("domain.show", [this](const boost::json::object&) { return show(); });
  control.add("domain.set", [this](boost::json::object params) { return set(std::move(params)); });
  control.add("domain.remove", [this](const boost::json::object&) { return remove(); });
}

Domain::~Domain() = default;

void Domain::start(const std::vector<views::BoundAddress>& bound, core::Users& users,
                   std::function<void()> urls_changed) {
  State* state = state_.get();
  state->codes.serve(state->accounts, users);
  std::vector<HttpsListener> listeners;
  for (const views::BoundAddress& address : bound) {
    if (address.tls && !core::is_loopback(address.host))
      listeners.push_back({address.host, address.port, state->port_mapping, state->published});
  }
  state->tasks.spawn([state, listeners, changed = std::move(urls_changed)] {
    state->exposer.set_listeners(listeners);
    state->urls_changed = changed;
    state->tasks.spawn([state] { return state->maintain_certificate(); });
    state->tasks.spawn_restarting([state] { return state->exposer.keep_mapped(); }, state->store.clock,
                                  state->store.timers);
    state->tasks.spawn_restarting([state] { return state->publish(); }, state->store.clock,
                                  state->store.timers);
    return state->follow_document();
  });
}

core::Task<void> Domain::stop() {
  co_await state_->tasks.stop();
  co_await core::await_on(state_->tasks.strand(), [this] { return state_->exposer.unmap(); });
}

std::vector<std::string> Domain::node_urls() const {
  const std::lock_guard lock(state_->mutex);
  return state_->node_urls;
}

std::string Domain::link_url() const {
  const std::lock_guard lock(state_->mutex);
  return state_->link_url;
}

std::string Domain::best_url() const {
  const std::lock_guard lock(state_->mutex);
  return state_->best_url;
}

std::optional<core::WallTime> Domain::certificate_end() const {
  const std::lock_guard lock(state_->mutex);
  return state_->certificate_end;
}

views::NamedCertificate& Domain::certificate() {
  return state_->served;
}

views::CodeRelay& Domain::codes() {
  return state_->codes;
}

core::Task<std::vector<Finding>> Domain::findings() {
  return core::await_on(state_->tasks.strand(),
                        [this]() -> core::Task<std::vector<Finding>> { co_return state_->diagnose(); });
}

JsonTask Domain::show() {
  return core::await_on(state_->tasks.strand(), [this]() -> JsonTask { co_return state_->describe(); });
}

JsonTask Domain::set(boost::json::object params) {
  return core::await_on(state_->tasks.strand(),
                        [this, params = std::move(params)] { return state_->begin_setup(params); });
}

JsonTask Domain::remove() {
  return core::await_on(state_->tasks.strand(), [this] { return state_->remove_domain(); });
}

}  // namespace kadenza::operations
