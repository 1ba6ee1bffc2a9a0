// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/web_client.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <openssl/ssl.h>

#include "core/await_tuple.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "distributed/domain/publishing.hpp"
#include "distributed/identity/certificate.hpp"
#include "distributed/rpc/route.hpp"
#include "net/fetch.hpp"

namespace kadenza::operations {
namespace {

constexpr std::chrono::seconds kServiceTimeout{20};
constexpr std::chrono::seconds kHandshakeTimeout{5};
/// deSEC also limits requests per second. Such a wait is not worth an error.
constexpr std::chrono::seconds kShortRetryAfter{10};
constexpr int kProviderAttempts = 3;

bool is_cluster_certificate(const X509* shown, const domain::State& state) {
  return shown != nullptr && std::ranges::any_of(state.certificates, [shown](const auto& entry) {
           const auto chain = distributed::identity::certificates_from_pem(entry.second.chain());
           return chain && X509_cmp(chain->front().handle(), shown) == 0;
         });
}

}  // namespace

core::Task<core::Result<std::optional<std::filesystem::path>>> DomainWebClient::roots_file(
    domain::Config config) {
  if (config.trusted_roots().empty()) co_return std::nullopt;
  const auto file = store_.folder / (core::sha256(config.trusted_roots()).text() + ".pem");
  // Not on the pool: replace_file() allows one caller at a time, and this happens once.
  std::error_code error;
  std::filesystem::create_directories(store_.folder, error);
  if (!exists(file, error)) KADENZA_CO_TRY_VOID(core::replace_file(file, config.trusted_roots(), 0600));
  co_return file;
}

core::Task<core::Result<domain::HttpReply>> DomainWebClient::send(domain::Config config,
                                                                  domain::HttpCall call) {
  namespace http = boost::beast::http;
  KADENZA_CO_TRY(auto endpoint, net::parse_endpoint(call.base_url));
  KADENZA_CO_TRY(auto roots, co_await roots_file(config));
  const std::string target = std::exchange(endpoint.prefix, {}) + call.target;
  net::HttpClient client({std::move(roots), {.connect = kServiceTimeout, .idle = kServiceTimeout}});
  endpoint.ipv4_only = call.ipv4_only;
  const net::Call request{.method = http::string_to_verb(call.method),
                          .target = target,
                          .user_agent = "Kadenza/" KADENZA_VERSION,
                          .authorization = call.authorization,
                          .content_type = "application/json",
                          .body = call.json};
  auto response = co_await net::fetch(client, endpoint, request);
  if (!response) {
    co_return core::fail(core::Errc::kUnavailable,
                         core::message("domain_service_unreachable",
                                       "{} Check this machine's internet connection, or try again later.",
                                       response.error().detail));
  }
  domain::HttpReply reply{.status = response->status,
                          .retry_after = response->header("Retry-After"),
                          .date = response->header("Date")};
  KADENZA_CO_TRY(reply.body, std::move(response->body));
  co_return reply;
}

core::Task<domain::Outcome<std::string>> DomainWebClient::call_provider(domain::Config config,
                                                                        domain::HttpCall call) {
  const auto state = store_.state();
  const bool in_use = state->config && state->config->name() == config.name();
  const auto hold = domain::provider_hold(*state, store_.clock.wall_now());
  if (in_use && hold) co_return std::unexpected(domain::provider_busy(*hold));
  for (int attempt = 1;; ++attempt) {
    KADENZA_CO_TRY(domain::HttpReply reply, co_await send(config, call));
    const core::WallTime now = store_.clock.wall_now();
    auto checked = domain::check_reply(config, reply, now);
    if (checked) co_return std::move(reply.body);
    const core::WallTime retry_at = checked.error().retry_at;
    if (retry_at >= now && retry_at <= now + kShortRetryAfter && attempt < kProviderAttempts) {
      co_await store_.sleep_for(retry_at - now);
      continue;
    }
    if (in_use && retry_at > now) {
      const std::function<void(domain::Ledger&)> note = [retry_at](domain::Ledger& ledger) {
        ledger.set_provider_retry_at_ms(domain::to_ms(retry_at));
      };
      (void)co_await store_.change_ledger(note);
    }
    co_return std::unexpected(std::move(checked).error());
  }
}

std::unique_ptr<domain::DnsProvider> DomainWebClient::provider(const domain::Config& config) {
  return domain::make_provider(
      config, [this, config](domain::HttpCall call) { return call_provider(config, std::move(call)); });
}

core::Task<domain::Outcome<std::string>> DomainWebClient::fetch_terms(domain::Config config) {
  const domain::HttpCall call{config.acme_directory(), ""};
  KADENZA_CO_TRY(const domain::HttpReply reply, co_await send(config, call));
  co_return domain::parse_directory(reply, config.acme_directory(), store_.clock.wall_now());
}

core::Task<bool> DomainWebClient::probe(distributed::kademlia::Endpoint endpoint) {
  namespace rpc = distributed::rpc;
  namespace ssl = boost::asio::ssl;
  const auto state = store_.state();
  if (!state->config) co_return false;
  const domain::Config& config = *state->config;
  if (!probing_ || probing_roots_ != config.trusted_roots()) {
    const auto roots = co_await roots_file(config);
    probing_ = net::make_tls_context(roots.value_or(std::nullopt)).value_or(nullptr);
    probing_roots_ = config.trusted_roots();
  }
  const auto context = probing_;
  const auto deadline = std::chrono::steady_clock::now() + kHandshakeTimeout;
  auto socket = co_await rpc::connect_to(endpoint, deadline);
  if (!socket || !context) co_return false;
  ssl::stream<rpc::Socket> stream(std::move(*socket), *context);
  const rpc::SocketDeadline closer(stream.next_layer(), deadline);
  // Verified below: the issuing root of a private authority need not be among the trusted ones, and the
  // other side of a partition may have a certificate that this node has not seen.
  stream.set_verify_mode(ssl::verify_none);
  SSL* const session = stream.native_handle();
  SSL_set_tlsext_host_name(session, config.name().c_str());
  SSL_set1_host(session, config.name().c_str());
  const auto [error] = co_await stream.async_handshake(ssl::stream_base::client, core::kAwaitTuple);
  co_return !error && (SSL_get_verify_result(session) == X509_V_OK ||
                       is_cluster_certificate(SSL_get0_peer_certificate(session), *state));
}

}  // namespace kadenza::operations
