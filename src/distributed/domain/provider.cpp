// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/provider.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "distributed/domain/config.hpp"
#include "distributed/kademlia/endpoint.hpp"

namespace kadenza::distributed::domain {
namespace {

namespace json = boost::json;

constexpr int kRecordTtl = 3600;  ///< deSEC's minimum outside its dynamic DNS service

HttpCall duckdns_call(const Config& config, std::string_view parameters) {
  const std::string label = config.name().substr(0, config.name().find('.'));
  return {config.provider_url(),
          fmt::format("/update?domains={}&token={}&{}", label, config.token(), parameters)};
}

HttpCall desec_call(const Config& config, std::string_view path, std::string body = {}) {
  return {config.provider_url(), fmt::format("/api/v1/domains/{}/{}", config.name(), path),
          "Token " + config.token(), std::move(body)};
}

json::object record_set(std::string_view label, std::string_view type,
                        const std::vector<std::string>& values) {
  json::object set{{"subname", label}, {"type", type}, {"ttl", kRecordTtl}};
  set["records"] = json::array(values.begin(), values.end());
  return set;
}

bool is_ipv4(const json::value& value) {
  if (!value.is_string()) return false;
  const std::string text = std::string(value.get_string()) + ":1";
  const auto endpoint = kademlia::Endpoint::parse(text);
  return endpoint && endpoint->is_v4() && endpoint->text() == text;
}

}  // namespace

HttpCall check_token_call(const Config& config) {
  return has_record_sets(config) ? desec_call(config, "") : challenge_call(config, "");
}

HttpCall challenge_call(const Config& config, std::string_view value) {
  if (!has_record_sets(config))
    return duckdns_call(config, value.empty() ? "txt=&clear=true" : fmt::format("txt={}", value));
  std::vector<std::string> values;
  if (!value.empty()) values.push_back(fmt::format("\"{}\"", value));
  json::array sets;
  sets.emplace_back(record_set("_acme-challenge", "TXT", values));
  return desec_call(config, "rrsets/", json::serialize(sets));
}

HttpCall addresses_call(const Config& config, const std::vector<std::string>& addresses) {
  const std::string list = fmt::format("{}", fmt::join(addresses, ","));
  if (!has_record_sets(config)) return duckdns_call(config, "ip=" + list);
  return {
      config.update_url(),
      fmt::format("/?hostname={}&myipv6=preserve{}{}", config.name(), list.empty() ? "" : "&myipv4=", list),
      "Token " + config.token()};
}

HttpCall clear_call(const Config& config) {
  return duckdns_call(config, "clear=true");
}

HttpCall list_records_call(const Config& config) {
  return desec_call(config, "rrsets/?type=A");
}

HttpCall put_records_call(const Config& config, const AddressRecords& records) {
  json::array sets;
  for (const auto& [label, addresses] : records) sets.emplace_back(record_set(label, "A", addresses));
  return desec_call(config, "rrsets/", json::serialize(sets));
}

Failure provider_busy(core::WallTime until) {
  return {{core::Errc::kTooManyRequests,
           core::message("domain_provider_busy", "The DNS provider accepts no requests until {}.",
                         time_text(until))},
          until};
}

Outcome<> check_reply(const Config& config, const HttpReply& reply, core::WallTime now) {
  const bool desec = has_record_sets(config);
  const bool success = reply.status / 100 == 2;
  if (success && (desec || reply.body.starts_with("OK"))) return {};
  if (!desec && success && reply.body.starts_with("KO")) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("domain_duckdns_refused",
                                    "DuckDNS refused: the token is wrong, or {} is not in its account. Check "
                                    "both at duckdns.org, then set the domain again.",
                                    config.name()));
  }
  if (desec && (reply.status == 401 || reply.status == 403)) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("domain_token_refused",
                                    "deSEC refused the token. Create one at desec.io that may change all "
                                    "records of {}, then set the domain again.",
                                    config.name()));
  }
  if (desec && reply.status == 404) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("domain_not_owned",
                                    "{} is not a domain of this deSEC account. Create it at desec.io, or "
                                    "check its spelling.",
                                    config.name()));
  }
  auto retry_at = parse_retry_after(reply.retry_after, now);
  if (!retry_at && reply.status == 429) retry_at = now + std::chrono::minutes(5);
  if (retry_at) return std::unexpected(provider_busy(*retry_at));
  return core::fail(core::Errc::kUnavailable,
                    core::message("domain_provider_failed",
                                  "The DNS provider sent an unexpected response (HTTP {}). Try again later.",
                                  reply.status));
}

core::Result<AddressRecords> parse_records(std::string_view body) {
  const auto unreadable = [] {
    return core::fail(core::Errc::kUnavailable,
                      core::message("domain_records_unreadable",
                                    "The DNS provider's list of records cannot be read. Try again later."));
  };
  json::error_code error;
  const json::value sets = json::parse(body, error);
  if (!sets.is_array()) return unreadable();
  AddressRecords records;
  for (const json::value& set : sets.get_array()) {
    const auto* label = set.find_pointer("/subname", error);
    const auto* values = set.find_pointer("/records", error);
    if (label == nullptr || !label->is_string() || values == nullptr || !values->is_array() ||
        !std::ranges::all_of(values->get_array(), is_ipv4))
      return unreadable();
    auto& addresses = records[std::string(label->get_string())];
    for (const json::value& value : values->get_array()) addresses.emplace_back(value.get_string());
    std::ranges::sort(addresses);
  }
  return records;
}

}  // namespace kadenza::distributed::domain
