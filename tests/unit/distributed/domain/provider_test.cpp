// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/provider.hpp"

#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "fixture.hpp"

namespace kadenza::distributed::domain {
namespace {

class DnsProviders : public ::testing::Test {
 protected:
  /// Runs `action` on a provider that gets `replies` in order. Returns the error's id, or "".
  template <class Action>
  std::string run(const char* provider, const std::vector<std::string>& replies, Action action) {
    Config config = attic();
    config.set_provider(provider);
    calls.clear();
    const auto dns = make_provider(config, [&](HttpCall call) -> core::Task<Outcome<std::string>> {
      calls.push_back(std::move(call));
      co_return replies.at(calls.size() - 1);
    });
    std::string error;
    boost::asio::io_context io;
    auto done = core::spawn_future(io.get_executor(), [&]() -> core::Task<void> {
      const auto outcome = co_await action(*dns);
      if (!outcome) error = outcome.error().detail.id();
    });
    io.run();
    done.get();
    return error;
  }

  std::vector<HttpCall> calls;
};

core::Task<Outcome<>> publish_ipv6(DnsProvider& dns) {
  return dns.replace(RecordType::kAaaa, {{"", {"2001:db8::1"}}});
}

TEST_F(DnsProviders, DesecKeepsTheOtherFamily) {
  EXPECT_EQ(run("desec", {"good", R"([{"subname":"","records":["2001:DB8:0::1"]}])"}, publish_ipv6), "");
  EXPECT_TRUE(calls[0].target.contains("myipv4=preserve"));
  EXPECT_EQ(run("desec", {"good", "[]"}, [](DnsProvider& dns) { return dns.detect_address(); }),
            "domain_record_not_stored");
  EXPECT_TRUE(calls[0].ipv4_only && calls[0].target.contains("myipv6=preserve"));
}

TEST_F(DnsProviders, AWriteThatLeftNoRecordFails) {
  const std::string none = R"({"result":[]})";
  EXPECT_EQ(run("desec", {"good", "[]"}, publish_ipv6), "domain_record_not_stored");
  EXPECT_EQ(run("cloudflare", {none, "{}", none}, publish_ipv6), "domain_record_not_stored");
  EXPECT_EQ(run("duckdns", {"OK\n11.0.0.1\n\nNOCHANGE"}, publish_ipv6), "domain_record_not_stored");
  EXPECT_EQ(run("duckdns", {"OK\n\n2001:db8::1\nUPDATED"}, publish_ipv6), "");
}

TEST_F(DnsProviders, CloudflareReplacesAProxiedRecordAndLeavesOtherNames) {
  const std::string before = R"({"result":[
      {"id":"1","name":"attic.dedyn.io","content":"2001:db8::1","proxied":true},
      {"id":"2","name":"myattic.dedyn.io","content":"2001:db8::2"},
      {"id":"3","name":"www.attic.dedyn.io","content":"2001:db8::3"}]})";
  const std::string after = R"({"result":[{"name":"attic.dedyn.io","content":"2001:db8::1"}]})";
  EXPECT_EQ(run("cloudflare", {before, "{}", after}, publish_ipv6), "");
  EXPECT_TRUE(calls[1].json.starts_with(R"({"deletes":[{"id":"1"}],)")) << calls[1].json;
  EXPECT_TRUE(calls[1].json.contains(R"("proxied":false)"));
}

}  // namespace
}  // namespace kadenza::distributed::domain
