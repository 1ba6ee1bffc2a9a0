// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/https/https.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/loopback.hpp"
#include "core/message_json.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/enrolment/standing.hpp"
#include "distributed/identity/web_names.hpp"
#include "distributed/rpc/udp_socket.hpp"
#include "net/machine_addresses.hpp"
#include "operations/container.hpp"

namespace kadenza::operations {
namespace {

namespace asio = boost::asio;
namespace enrolment = distributed::enrolment;
namespace identity = distributed::identity;
namespace json = boost::json;
using core::Errc;
using core::Result;
using core::Task;

constexpr std::chrono::seconds kWatchEvery{5};
constexpr core::Backoff kRenewalBackoff{kWatchEvery, std::chrono::seconds(60)};
constexpr std::chrono::seconds kRetry{1};
constexpr std::chrono::seconds kIssuerPatience{30};

std::string written(core::WallTime time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", std::chrono::floor<std::chrono::seconds>(time));
}

/// As browsers show it: "3F:A0:…".
std::string written(const core::Digest& fingerprint) {
  return fmt::format("{:02X}", fmt::join(fingerprint.bytes, ":"));
}

void add_once(std::vector<std::string>& names, const std::string& name) {
  if (names.size() < identity::kWebNamesMax && std::ranges::find(names, name) == names.end()) {
    names.push_back(name);
  }
}

struct Names {
  std::vector<std::string> required;
  std::vector<std::string> welcome;
};

std::optional<std::string> public_host(const interface::ServeOptions& options) {
  if (!options.public_url || !options.public_url->url.starts_with("https:")) return std::nullopt;
  return options.public_url->host;
}

/// The names of --https-name are required; without any name, the addresses that are listened on. This
/// machine's other names are welcome. So is the public URL's: the cluster's domain or a proxy may have its
/// certificate.
Result<Names> names_of(const interface::ServeOptions& options) {
  Names names;
  for (const std::string& text : options.https_names) {
    KADENZA_TRY(const std::string name, identity::web_name(text));
    add_once(names.required, name);
  }
  if (const auto host = public_host(options)) {
    KADENZA_TRY(const std::string name, identity::web_name(*host));
    add_once(names.welcome, name);
  }
  const bool named = !names.required.empty() || !names.welcome.empty();
  for (const auto& listen : options.http) {
    if (core::is_unspecified(listen.host)) continue;
    KADENZA_TRY(const std::string name, identity::web_name(listen.host));
    add_once(named ? names.welcome : names.required, name);
  }
  for (const char* name : {"localhost", "127.0.0.1", "::1"}) add_once(names.welcome, name);
  if (const auto machine = identity::web_name(enrolment::machine_name())) {
    add_once(names.welcome, *machine);
    add_once(names.welcome, *machine + ".local");
  }
  return names;
}

/// A certificate that lacks one of these is renewed early: the public URL's host, and the private addresses
/// that a listener on all addresses answers at now, unless they are a container's.
std::vector<std::string> changing_names(const interface::ServeOptions& options) {
  std::vector<std::string> addresses;
  if (const auto name = identity::web_name(public_host(options).value_or(""))) addresses.push_back(*name);
  if (has_only_container_addresses()) return addresses;
  for (const auto& listen : options.http) {
    if (!core::is_unspecified(listen.host)) continue;
    for (const auto& one : net::machine_addresses(listen.host.contains(':'))) {
      if (!distributed::connectivity::is_public(distributed::rpc::from_asio({one, 1})))
        add_once(addresses, one.to_string());
    }
  }
  return addresses;
}

core::Message direct_root_warning() {
  return core::message(
      "web_authority_unconstrained",
      "The web authority signs with its root key, so Android and Java do not limit it to private names. Run "
      "“kadenza cluster ca --rotate” on the issuer, then replace the certificate on each device.");
}

json::object describe_root(const identity::Certificate& root) {
  return {{"pem", root.pem()},
          {"fingerprint", written(root.fingerprint())},
          {"expires", written(root.not_after())},
          {"expires_ms", root.not_after().time_since_epoch().count()}};
}

std::unexpected<core::Error> no_web_authority() {
  return core::fail(
      Errc::kNotFound,
      core::message("web_certificate_missing",
                    "This node has no certificate from the cluster's web authority. Start it with --https."));
}

bool may_pass(const core::Error& error) {
  return error.code == Errc::kUnavailable || error.code == Errc::kDeadlineExceeded;
}

}  // namespace

Result<std::vector<std::string>> web_domains(const interface::ServeOptions& options) {
  std::vector<std::string> domains;
  for (const std::string& text : options.https_domains) {
    KADENZA_TRY(std::string domain, identity::web_name(text));
    domains.push_back(std::move(domain));
  }
  return domains;
}

Https::Https(Options options) : options_(std::move(options)), loops_(asio::make_strand(options_.io)) {}

Result<std::unique_ptr<Https>> Https::open(Options options) {
  std::unique_ptr<Https> made(new Https(std::move(options)));
  if (made->options_.serve.https) KADENZA_TRY_VOID(made->set_up_own());
  return made;
}

Result<void> Https::set_up_own() {
  const enrolment::IdentityFiles files(options_.serve.data);
  KADENZA_TRY(auto names, names_of(options_.serve));
  auto sources = options_.sources;
  if (!sources) {
    KADENZA_TRY(auto domains, web_domains(options_.serve));
    // A node alone has no id; its authority needs none to be told from others, having a key of its own.
    alone_ = std::make_unique<enrolment::WebIssuer>(enrolment::WebIssuer::Options{
        .self = {},
        .file = files.web_authority,
        .domains = std::move(domains),
        .check_issuer = []() -> Task<Result<void>> { co_return Result<void>(); },
        .blocking = options_.blocking,
        .clock = options_.clock});
    KADENZA_TRY_VOID(alone_->load());
    sources = [this] { return std::vector{enrolment::own_source({}, *alone_)}; };
    options_.rotate = [this] { return alone_->rotate(); };
  }
  own_ = std::make_unique<enrolment::WebCertificates>(
      enrolment::WebCertificates::Options{.files = files,
                                          .required = std::move(names.required),
                                          .welcome = std::move(names.welcome),
                                          .sources = std::move(sources),
                                          .blocking = options_.blocking,
                                          .clock = options_.clock,
                                          .addresses = [this] { return changing_names(options_.serve); }});
  return {};
}

Task<Result<void>> Https::prepare() {
  if (!own_) co_return Result<void>();
  asio::steady_timer timer(co_await asio::this_coro::executor);
  const auto deadline = std::chrono::steady_clock::now() + kIssuerPatience;
  auto refreshed = co_await own_->refresh();
  while (!refreshed && may_pass(refreshed.error()) && !own_->current() &&
         std::chrono::steady_clock::now() < deadline) {
    timer.expires_after(kRetry);
    co_await timer.async_wait(asio::use_awaitable);
    refreshed = co_await own_->refresh();
  }
  const auto held = own_->current();
  if (!refreshed && (!held || !may_pass(refreshed.error()))) {
    co_return core::fail(refreshed.error().code,
                         core::message("https_certificate_unavailable",
                                       "There is no certificate for --https: {}.", refreshed.error().detail));
  }
  if (!refreshed) core::log::warn("cannot renew the HTTPS certificate: {}", refreshed.error().detail);
  if (!held->has_intermediate()) core::log::warn("{}", direct_root_warning());
  if (const auto name = identity::web_name(public_host(options_.serve).value_or(""));
      name && options_.serve.trusted_proxies.empty() &&
      std::ranges::count(identity::names_of(held->certificate), *name) == 0)
    core::log::warn(
        "the private certificate does not cover {}; public-url needs the cluster's domain or a reverse proxy",
        *name);
  core::log::info("the HTTPS certificate for {} is valid until {}",
                  fmt::join(identity::names_of(held->certificate), ", "),
                  written(held->certificate.not_after()));
  co_return Result<void>();
}

std::optional<views::TlsFiles> Https::files() const {
  const auto& serve = options_.serve;
  if (own_) {
    const enrolment::IdentityFiles files(serve.data);
    return views::TlsFiles{files.web_certificate, files.web_key};
  }
  if (!serve.tls_certificate) return std::nullopt;
  return views::TlsFiles{*serve.tls_certificate, *serve.tls_key};
}

std::string Https::authority() const {
  const auto held = own_ ? own_->current() : std::nullopt;
  return held ? held->root.pem() : std::string();
}

Result<json::value> Https::describe() const {
  const auto held = own_ ? own_->current() : std::nullopt;
  if (!held) return no_web_authority();
  json::array names;
  for (const std::string& name : identity::names_of(held->certificate)) names.emplace_back(name);
  json::object answer = describe_root(held->root);
  answer["certificate"] = {{"names", std::move(names)},
                           {"fingerprint", written(held->certificate.fingerprint())},
                           {"expires", written(held->certificate.not_after())},
                           {"expires_ms", held->certificate.not_after().time_since_epoch().count()}};
  auto& warnings = answer["warnings"].emplace_array();
  if (!held->has_intermediate())
    warnings.push_back(core::with_message({{"code", "direct_root"}}, direct_root_warning()));
  return answer;
}

Task<Result<json::value>> Https::rotate() {
  if (!options_.rotate) co_return no_web_authority();
  auto root = co_await options_.rotate();
  if (!root) co_return std::unexpected(std::move(root).error());
  co_return describe_root(*root);
}

/// Differs when the files do, also behind links that point elsewhere now.
std::string Https::state_of_files() const {
  std::string state;
  const auto now_used = files();
  for (const auto& file : {now_used->certificate, now_used->key}) {
    std::error_code gone;
    const auto changed = std::filesystem::last_write_time(file, gone);
    const auto real = std::filesystem::canonical(file, gone);
    state += fmt::format("{} {}\n", real.string(), changed.time_since_epoch().count());
  }
  return state;
}

void Https::keep(std::function<Result<void>()> reload) {
  if (!files()) return;
  loops_.spawn([this, reload = std::move(reload)] { return watch(reload); });
  if (own_) loops_.spawn([this] { return renew(); });
}

Task<void> Https::watch(std::function<Result<void>()> reload) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  const auto look = [this] { return state_of_files(); };
  std::string seen = co_await core::run_on(options_.blocking, look);
  while (true) {
    timer.expires_after(kWatchEvery);
    co_await timer.async_wait(asio::use_awaitable);
    std::string state = co_await core::run_on(options_.blocking, look);
    if (state == seen) continue;
    seen = std::move(state);
    auto reloaded = co_await core::run_on(options_.blocking, reload);
    if (reloaded) {
      core::log::info("the certificate has changed and was reloaded");
    } else {
      core::log::warn("the certificate has changed, the old one stays in use: {}", reloaded.error().detail);
    }
  }
}

Task<void> Https::renew() {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  std::optional<core::WallTime> failed_at;  // by the wall clock, so that a correction ends the back-off
  core::Duration back_off{};
  std::string logged;
  while (true) {
    timer.expires_after(kWatchEvery);
    co_await timer.async_wait(asio::use_awaitable);
    const core::WallTime now = options_.clock->wall_now();
    if (failed_at && std::chrono::abs(now - *failed_at) < back_off) continue;
    auto refreshed = co_await own_->refresh();
    failed_at = refreshed ? std::nullopt : std::optional(now);
    back_off = refreshed ? core::Duration() : kRenewalBackoff.next(back_off);
    const std::string error = refreshed ? "" : refreshed.error().detail;
    if (std::exchange(logged, error) != error && !refreshed)
      core::log::warn("cannot renew the HTTPS certificate: {}", error);
  }
}

Task<void> Https::stop() {
  return loops_.stop();
}

}  // namespace kadenza::operations
