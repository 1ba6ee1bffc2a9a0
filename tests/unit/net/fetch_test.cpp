// SPDX-License-Identifier: AGPL-3.0-or-later
#include "net/fetch.hpp"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "support/scripted_server.hpp"
#include "unit/middleware/run_client.hpp"

namespace kadenza::net {
namespace {

class Fetch : public ::testing::Test {
 protected:
  core::Result<Reply> send(const std::string& url, Call call = {}) {
    return middleware::run(fetch(client_, parse_endpoint(url).value(), std::move(call)));
  }

  testing::ScriptedServer echo_{testing::answering([](const testing::SeenRequest& seen) {
    return testing::http_answer("200 OK", seen.head + seen.body);
  })};
  HttpClient client_{HttpClient::Config()};
};

TEST_F(Fetch, SendsFieldsAndBodyBelowThePrefix) {
  const Call call{.method = boost::beast::http::verb::put,
                  .target = "/records",
                  .user_agent = "Kadenza",
                  .authorization = "Token t",
                  .content_type = "application/json",
                  .body = "[]",
                  .keep_alive = false};
  const std::string seen = send(echo_.url() + "/api/", call).value().body.value();
  for (const char* part : {"PUT /api/records ", "User-Agent: Kadenza\r", "Authorization: Token t\r",
                           "Content-Type: application/json\r", "Connection: close\r", "\r\n\r\n[]"})
    EXPECT_TRUE(seen.contains(part)) << part;
}

TEST_F(Fetch, OmitsWhatIsEmpty) {
  EXPECT_EQ(send(echo_.url(), {.content_type = "text/plain"}).value().body.value(),
            "GET / HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(echo_.port()) + "\r\n\r\n");
}

TEST_F(Fetch, ReturnsARedirectWithoutFollowingIt) {
  const testing::ScriptedServer server(testing::answering([this](const testing::SeenRequest&) {
    return testing::http_answer("302 Found", "", "location: " + echo_.url() + "\r\n");
  }));
  const Reply reply = send(server.url()).value();
  EXPECT_EQ(reply.status, 302U);
  EXPECT_EQ(reply.header("Location"), echo_.url());
  EXPECT_EQ(reply.header("Retry-After"), "");
  EXPECT_EQ(echo_.connections(), 0);
}

TEST_F(Fetch, RepeatableCallsShareAConnection) {
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(send(echo_.url(), {.repeatable = true}));
  EXPECT_EQ(echo_.connections(), 1);
}

TEST_F(Fetch, LimitsTheReply) {
  const Reply reply = send(echo_.url(), {.reply_bytes_max = 10}).value();
  ASSERT_FALSE(reply.body);
  EXPECT_EQ(reply.body.error().code, core::Errc::kTooLarge);
}

TEST_F(Fetch, FailsWhenTheServerHangsUp) {
  const testing::ScriptedServer server([](testing::ScriptedServer::Socket&) {});
  const auto reply = send(server.url());
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, core::Errc::kUnavailable);
}

TEST(ServiceEndpoint, TheGivenPortAppliesOnlyToPlainHttpWithoutOne) {
  EXPECT_EQ(parse_endpoint("http://[::1]/api", kHttpPort).value().port, 80);
  EXPECT_EQ(parse_endpoint("http://[::1]:4747", kHttpPort).value().port, 4747);
  EXPECT_EQ(parse_endpoint("https://[::1]", kHttpPort).value().port, 443);
}

}  // namespace
}  // namespace kadenza::net
