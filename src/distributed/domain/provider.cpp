// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/provider.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <arpa/inet.h>
#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/domain/provider_apis.hpp"

namespace kadenza::distributed::domain {
namespace {

/// Cloudflare's first error with its cause, deSEC's detail, or else the body, unless that is a web page.
std::string provider_reason(const Config& config, const HttpReply& reply, const boost::json::value& json) {
  std::string reason = string_at(json, "/errors/0/message") + string_at(json, "/detail");
  if (const std::string cause = string_at(json, "/errors/0/error_chain/0/message"); !cause.empty())
    reason += ": " + cause;
  if (reason.empty() && !reply.body.starts_with('<')) reason = reply.body;
  for (std::size_t at = 0;
       !config.token().empty() && (at = reason.find(config.token(), at)) != std::string::npos; at += 3)
    reason.replace(at, config.token().size(), "***");
  return reason.empty() ? fmt::format("HTTP {}", reply.status) : excerpt(reason);
}

/// Cloudflare's code for "Invalid request headers". The token is the only header that a user can get wrong.
bool is_malformed_token(const boost::json::value& json) {
  return core::json_number(core::json_at(json, "/errors/0/code")) == 6003;
}

core::Error refusal_of(const Config& config, const HttpReply& reply) {
  boost::system::error_code error;
  const auto json = boost::json::parse(reply.body, error);
  const std::string reason = provider_reason(config, reply, json);
  const unsigned status = reply.status;
  const bool desec = config.provider() == "desec";
  const bool denied = status == 401 || status == 403;
  if (desec && denied) {
    return {core::Errc::kInvalidArgument,
            core::message("domain_token_refused",
                          "deSEC refused the token. Create one at desec.io that may change all records of "
                          "{}, then set the domain again. Its reply: {}",
                          config.name(), reason)};
  }
  if (desec && status == 404) {
    return {core::Errc::kInvalidArgument, core::message("domain_not_owned",
                                                        "{} is not a domain of this deSEC account. Create it "
                                                        "at desec.io, or check its spelling. Its reply: {}",
                                                        config.name(), reason)};
  }
  if (config.provider() == "cloudflare" && is_malformed_token(json)) {
    return {
        core::Errc::kInvalidArgument,
        core::message("domain_cloudflare_token_malformed",
                      "This is not a Cloudflare API token: it may be cut short, or be the Global API Key. "
                      "Create a token from the template “Edit zone DNS” for the zone of {}, copy all of "
                      "it, then set the domain again. Its reply: {}",
                      config.name(), reason)};
  }
  if (config.provider() == "cloudflare" && denied) {
    return {core::Errc::kInvalidArgument,
            core::message("domain_cloudflare_refused",
                          "Cloudflare refused the token. Create one from the template “Edit zone DNS” for "
                          "the zone of {}, then set the domain again. Its reply: {}",
                          config.name(), reason)};
  }
  if (status == 400)
    return {core::Errc::kInvalidArgument,
            core::message("domain_request_refused", "The DNS provider refused the request. Its reply: {}",
                          reason)};
  return {
      core::Errc::kUnavailable,
      core::message("domain_provider_failed",
                    "The DNS provider sent an unexpected response (HTTP {}). Try again later. Its reply: {}",
                    status, reason)};
}

}  // namespace

std::string_view type_name(RecordType type) {
  return type == RecordType::kA ? "A" : type == RecordType::kAaaa ? "AAAA" : "TXT";
}

std::string string_at(const boost::json::value& json, std::string_view pointer) {
  return core::json_text(core::json_at(json, pointer));
}

core::Result<void> add_value(RecordValues& values, RecordType type, std::string text) {
  if (type == RecordType::kTxt) {
    std::erase(text, '"');
  } else {
    const int family = type == RecordType::kA ? AF_INET : AF_INET6;
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> canonical{};
    if (::inet_pton(family, text.c_str(), &address) != 1) return unreadable_records();
    text = ::inet_ntop(family, &address, canonical.data(), canonical.size());
  }
  values.insert(std::ranges::lower_bound(values, text), text);
  return {};
}

std::string presentation(RecordType type, const std::string& value) {
  return type == RecordType::kTxt ? fmt::format("\"{}\"", value) : value;
}

std::unexpected<core::Error> unreadable_records() {
  return core::fail(core::Errc::kUnavailable,
                    core::message("domain_records_unreadable",
                                  "The DNS provider's list of records cannot be read. Try again later."));
}

std::unexpected<core::Error> DnsProvider::not_stored(RecordType type) const {
  return core::fail(core::Errc::kUnavailable,
                    core::message("domain_record_not_stored",
                                  "The DNS provider accepted the {} record of {}, but now has another. Check "
                                  "that no router or other program updates this name.",
                                  type_name(type), config.name()));
}

core::Task<Outcome<>> DnsProvider::replace(RecordType type, AddressRecords records) {
  KADENZA_CO_TRY(AddressRecords stored, co_await write(type, records));
  for (const auto& [label, values] : records) {
    if (stored[label] != values) co_return not_stored(type);
  }
  co_return Outcome<>();
}

// Dynamic DNS names often have an address from the day that they were registered.
core::Task<Outcome<>> DnsProvider::check_unused() {
  co_return Outcome<>();
}

core::Task<Outcome<>> DnsProvider::set_challenge(const std::string& value) {
  return replace(RecordType::kTxt, {{"_acme-challenge", RecordValues(value.empty() ? 0 : 1, value)}});
}

std::unique_ptr<DnsProvider> make_provider(const Config& config, DnsProvider::Send send) {
  if (config.provider() == "cloudflare") return make_cloudflare(config, std::move(send));
  if (config.provider() == "desec") return make_desec(config, std::move(send));
  return make_duckdns(config, std::move(send));
}

Failure provider_busy(core::WallTime until) {
  return {{core::Errc::kTooManyRequests,
           core::message("domain_provider_busy", "The DNS provider accepts no requests until {}.",
                         time_text(until))},
          until};
}

Outcome<> check_reply(const Config& config, const HttpReply& reply, core::WallTime now) {
  const bool duck = !has_record_sets(config);
  const bool success = reply.status / 100 == 2;
  if (success && (!duck || reply.body.starts_with("OK"))) return {};
  if (duck && success && reply.body.starts_with("KO")) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("domain_duckdns_refused",
                                    "DuckDNS refused: the token is wrong, or {} is not in its account. Check "
                                    "both at duckdns.org, then set the domain again.",
                                    config.name()));
  }
  auto retry_at = parse_retry_after(reply.retry_after, now);
  if (!retry_at && reply.status == 429) retry_at = now + std::chrono::minutes(5);
  if (retry_at) return std::unexpected(provider_busy(*retry_at));
  return std::unexpected(refusal_of(config, reply));
}

}  // namespace kadenza::distributed::domain
