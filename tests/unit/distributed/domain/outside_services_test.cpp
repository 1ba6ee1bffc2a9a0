// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <string>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "distributed/domain/config.hpp"
#include "distributed/domain/lego_output.hpp"
#include "distributed/domain/provider_apis.hpp"
#include "fixture.hpp"

namespace kadenza::distributed::domain {
namespace {

using namespace std::chrono_literals;

TEST(DomainConfig, KeepsEarlierSettingsAndRefusesWhatCouldChangeARequest) {
  const boost::json::object good{{"name", "Attic.DuckDNS.org."}, {"provider", "duckdns"}, {"token", "a-1"}};
  Config first = parse_config(good, std::nullopt).value();
  EXPECT_EQ(first.name(), "attic.duckdns.org");
  first.set_acme_directory("https://ca.example/dir");
  EXPECT_EQ(parse_config(good, first)->acme_directory(), "https://ca.example/dir");
  const boost::json::array bad{{{"name", "a.b.duckdns.org"}},
                               {{"name", "11.0.0.1"}},
                               {{"name", "../x.duckdns.org"}},
                               {{"token", "a\r\nHost: b"}},
                               {{"token", 5}},
                               {{"provider", "other"}},
                               {{"provider_url", "http://a.b"}},
                               {{"trusted_roots", "x"}},
                               {{"propagation_seconds", 0}},
                               {{"port", 65536}}};
  for (const auto& change : bad) {
    boost::json::object params = good;
    for (const auto& [key, value] : change.as_object()) params[key] = value;
    EXPECT_FALSE(parse_config(params, std::nullopt)) << change;
  }
}

TEST(DomainReplies, RetryAfterIsSecondsOrADateWithinALimit) {
  EXPECT_EQ(parse_retry_after("120", kStart), kStart + 2min);
  EXPECT_EQ(parse_retry_after("Fri, 01 Jan 2027 03:00:00 GMT", kStart), kStart + 3h);
  EXPECT_EQ(parse_retry_after("18446744073709551615", kStart), kStart + 192h);
  EXPECT_EQ(parse_retry_after("-1", kStart), std::nullopt);
  EXPECT_EQ(check_reply(attic(), {.status = 429, .retry_after = "60"}, kStart).error().retry_at,
            kStart + 1min);
  EXPECT_EQ(parse_directory({.status = 503, .retry_after = "60"}, "u", kStart).error().retry_at,
            kStart + 1min);
}

TEST(DomainReplies, TheDirectoryGivesTheTermsAndExposesAWrongClock) {
  const HttpReply reply{.status = 200,
                        .body = R"({"newOrder":"o","meta":{"termsOfService":"https://terms"}})",
                        .date = "Fri, 01 Jan 2027 00:00:00 GMT"};
  EXPECT_EQ(parse_directory(reply, "u", kStart).value(), "https://terms");
  EXPECT_EQ(parse_directory(reply, "u", kStart + 500h).error().detail.id(), "domain_clock_wrong");
}

TEST(DomainReplies, RecordsHoldOnlyAddresses) {
  EXPECT_EQ(parse_records(R"([{"subname":"","records":["11.0.0.2","11.0.0.1"]}])").value(),
            (AddressRecords{{"", {"11.0.0.1", "11.0.0.2"}}}));
  for (const char* body : {"", "{}", "[1]", R"([{"subname":"","records":["1.1.1.1&x=y"]}])"})
    EXPECT_FALSE(parse_records(body)) << body;
}

TEST(LegoOutput, AChallengeIsForTheDomainOnly) {
  const std::string value(43, 'x');
  const std::string line = "2027/01/01 00:00:00 present _acme-challenge.a.example. " + value + "\n";
  EXPECT_EQ(parse_challenge(line, "a.example"), value);
  EXPECT_EQ(parse_challenge(line, "b.example"), std::nullopt);
  EXPECT_EQ(parse_challenge("cleanup _acme-challenge.a.example. " + value, "a.example"), std::nullopt);
}

TEST(LegoOutput, ARateLimitLastsUntilItsStatedTimeOrADay) {
  const std::string refusal =
      "acme: error: 429 :: POST :: urn:ietf:params:acme:error:rateLimited :: too many";
  EXPECT_EQ(parse_lego_failure(refusal + ", retry after 2027-01-02 10:00:00 UTC: see", kStart).retry_at,
            kStart + 34h);
  EXPECT_EQ(parse_lego_failure(refusal + ", retry after 2027-01-01T05:00:00Z", kStart).retry_at, kStart + 5h);
  EXPECT_EQ(parse_lego_failure(refusal, kStart).retry_at, kStart + 24h);
  const Failure other = parse_lego_failure("[INFO] start\nno TXT \x1b record\n", kStart);
  EXPECT_EQ(other.retry_at, core::WallTime());
  EXPECT_TRUE(other.detail.contains("(no TXT   record)"));
}

TEST(LegoOutput, AnOverloadedAuthorityIsNotAQuota) {
  const Failure busy = parse_lego_failure(
      "acme: error: 503 :: POST :: urn:ietf:params:acme:error:rateLimited :: Service busy; retry later.",
      kStart);
  EXPECT_EQ(busy.retry_at, kStart + 5min);
  EXPECT_TRUE(is_authority_busy(busy));
}

TEST(LegoOutput, AVersionWithoutGlobalFlagsIsRefused) {
  EXPECT_TRUE(check_lego_flags("--domains value\n--dns.disable-cp\n--user-agent value"));
  EXPECT_FALSE(check_lego_flags("COMMANDS:\n run\n certificates\nGLOBAL OPTIONS:\n --help"));
}

TEST(LegoOutput, AFailedDeactivationIsOnlyInTheLog) {
  const std::string start = "[INFO] Deactivating auth: https://ca.example/1\n";
  EXPECT_FALSE(has_failed_deactivation(start));
  EXPECT_TRUE(has_failed_deactivation(start + "[INFO] Unable to deactivate the authorization: URL\n"));
  EXPECT_TRUE(has_failed_deactivation(start + "[INFO] Unable to get the authorization for: URL\n"));
}

TEST(DomainReplies, CloudflareRefusesAMalformedTokenWith400) {
  Config config = attic();
  config.set_provider("cloudflare");
  const auto refusal = [&](const char* body) {
    return check_reply(config, {400, body}, kStart).error().detail;
  };
  const auto malformed = refusal(R"({"errors":[{"code":6003,"message":"Invalid request headers",
      "error_chain":[{"code":6111,"message":"Invalid format of secret-token"}]}]})");
  EXPECT_EQ(malformed.id(), "domain_cloudflare_token_malformed");
  EXPECT_TRUE(malformed.ends_with("Invalid request headers: Invalid format of ***"));
  const auto other = refusal(R"({"errors":[{"code":1004,"message":"DNS Validation Error",
      "error_chain":[{"code":9021,"message":"Invalid TTL"}]}]})");
  EXPECT_EQ(other.id(), "domain_request_refused");
  EXPECT_TRUE(other.ends_with("DNS Validation Error: Invalid TTL"));
}

TEST(DomainReplies, ARefusalHasTheProvidersReasonButNotTheToken) {
  for (const char* body : {R"({"detail":"blocked: secret-token"})",
                           R"({"errors":[{"message":"blocked: secret-token"}]})", "blocked:\x1bsecret-token"})
    EXPECT_TRUE(check_reply(attic(), {400, body}, kStart).error().detail.ends_with("reply: blocked: ***"))
        << body;
}

}  // namespace
}  // namespace kadenza::distributed::domain
