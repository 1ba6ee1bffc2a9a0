// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/failover.hpp"

#include <thread>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <gtest/gtest.h>

#include "run_client.hpp"
#include "support/scripted_server.hpp"

namespace kadenza::middleware {
namespace {

namespace http = boost::beast::http;
using testing::answering;
using testing::dead_url;
using testing::http_answer;
using testing::ScriptedServer;
using testing::SeenRequest;

/// As a node under SIGSTOP: the system accepts for it, and nothing more happens.
void says_nothing(ScriptedServer::Socket& socket) {
  std::string rest;
  testing::read_request(socket, rest);
  testing::read_request(socket, rest);  // until the client gives up
}

HttpClient::Config patient() {
  HttpClient::Config config;
  config.timeouts = {std::chrono::milliseconds(2000), std::chrono::milliseconds(60'000)};
  return config;
}

/// "STATUS BODY" of whichever node answers, or the error's sentence.
core::Task<std::string> ask(Failover& nodes, Request& request, Failover::Wanted wanted = {}) {
  core::Result<Response> answer = co_await nodes.send(request, std::move(wanted));
  if (!answer) co_return answer.error().detail;
  const std::string status = std::to_string(answer->status());
  const core::Result<std::string> body = co_await answer->read_all(1000);
  co_return status + " " + body.value_or("?");
}

std::string get(Failover& nodes) {
  Request request(http::verb::get, "/x");
  return run(ask(nodes, request));
}

ScriptedServer::Script always(const std::string& status, const std::string& body) {
  return answering([=](const SeenRequest&) { return http_answer(status, body); });
}

TEST(FailoverTest, AnotherNodeIsAskedBesideOneThatSaysNothing) {
  ScriptedServer silent(says_nothing);
  ScriptedServer server(always("200 OK", "b"));
  auto config = patient();
  config.timeouts.idle = std::chrono::hours(24);  // only a hedged request can bring the answer
  Failover nodes(servers(silent.url() + "," + server.url()), config);
  EXPECT_EQ(get(nodes), "200 b");
}

TEST(FailoverTest, ThreeSilentNodesDoNotHideAFourth) {
  ScriptedServer first(says_nothing), second(says_nothing), third(says_nothing);
  ScriptedServer server(always("200 OK", "d"));
  auto config = patient();
  config.timeouts.idle = std::chrono::hours(24);
  Failover nodes(servers(first.url() + "," + second.url() + "," + third.url() + "," + server.url()), config);
  EXPECT_EQ(get(nodes), "200 d");
}

TEST(FailoverTest, AQuickNodeIsNotDoubted) {
  ScriptedServer first(always("200 OK", "a"));
  ScriptedServer second(always("200 OK", "b"));
  Failover nodes(servers(first.url() + "," + second.url()), patient());
  for (int i = 0; i < 5; ++i) EXPECT_EQ(get(nodes), "200 a");
  EXPECT_EQ(second.connections(), 0);
}

TEST(FailoverTest, ComesBackToANodeThatWasDeadForAMoment) {
  int asked = 0;
  ScriptedServer server([&](ScriptedServer::Socket& socket) {
    std::string rest;
    testing::read_request(socket, rest);
    if (++asked == 2) testing::send_text(socket, http_answer("200 OK", "back"));
  });
  Failover nodes(servers(server.url()), patient());
  EXPECT_EQ(get(nodes), "200 back");
}

TEST(FailoverTest, PassesTheLastWordOfOverloadedNodesOn) {
  ScriptedServer first(always("503 Service Unavailable", "a"));
  ScriptedServer second(always("503 Service Unavailable", "b"));
  Failover nodes(servers(first.url() + "," + second.url()), patient());
  EXPECT_EQ(get(nodes).substr(0, 4), "503 ");
}

TEST(FailoverTest, AWriteThatMayHaveTakenEffectIsNotRepeated) {
  for (const std::string status : {"502 Bad Gateway", "503 Service Unavailable", "504 Gateway Timeout"}) {
    ScriptedServer first(always(status, "a"));
    ScriptedServer second(always("200 OK", "b"));
    Failover nodes(servers(first.url() + "," + second.url()), patient());
    Request request(http::verb::patch, "/api/v1/playlists/x");
    EXPECT_EQ(run(ask(nodes, request)), status.substr(0, 3) + " a");
    EXPECT_EQ(first.connections(), 1);
    EXPECT_EQ(second.connections(), 0);
    Request next(http::verb::patch, "/api/v1/playlists/x");
    EXPECT_EQ(run(ask(nodes, next)), "200 b") << "the next write avoids that node";
  }
}

TEST(FailoverTest, ALogInThatANodeDoesNotKnowYetMayBeKnownElsewhere) {
  ScriptedServer first(always("401 Unauthorized", "a"));
  ScriptedServer second(always("200 OK", "b"));
  Failover nodes(servers(first.url() + "," + second.url()), patient());
  EXPECT_EQ(get(nodes), "401 a") << "its own log-in: nobody knows better";
  Request request(http::verb::get, "/x");
  request.has_own_login = true;
  EXPECT_EQ(run(ask(nodes, request)), "200 b");
}

TEST(FailoverTest, SomebodyElsesLogInDoesNotHideThatTheNodeIsDead) {
  ScriptedServer other(always("401 Unauthorized", "b"));
  const std::string dead = dead_url();
  Failover nodes(servers(dead), patient());
  ASSERT_TRUE(nodes.book().learn(*parse_endpoint(other.url()), 0));
  EXPECT_NE(get(nodes).find(dead), std::string::npos) << get(nodes);
}

TEST(FailoverTest, ADeadNodeDoesNotHideThatThereIsNoLogInAtAll) {
  ScriptedServer alive(always("401 Unauthorized", "log in"));
  auto known = servers(dead_url() + "," + alive.url());
  for (Server& server : known) server.token.clear();
  Failover nodes(std::move(known), patient());
  EXPECT_EQ(get(nodes), "401 log in");
}

TEST(FailoverTest, GoesOnUntilTheAnswerIsTheWantedOne) {
  ScriptedServer first(always("200 OK", "a"));
  ScriptedServer second(always("202 Accepted", "b"));
  Failover nodes(servers(first.url() + "," + second.url()), patient());
  Request request(http::verb::get, "/x");
  EXPECT_EQ(run(ask(nodes, request, [](const Response& answer) { return answer.status() == 202; })), "202 b");
  EXPECT_EQ(run(ask(nodes, request, [](const Response&) { return false; })).substr(0, 2), "20")
      << "when none is, one of them";
}

TEST(FailoverTest, AFarNodeShowsTheTokenOfTheOneThatNamedIt) {
  std::string head;
  ScriptedServer other(answering([&](const SeenRequest& request) {
    head = request.head;
    return http_answer("200 OK", "b");
  }));
  Failover nodes(servers(dead_url(), "of the first"), patient());
  ASSERT_TRUE(nodes.book().learn(*parse_endpoint(other.url()), 0));
  EXPECT_EQ(get(nodes), "200 b");
  EXPECT_NE(head.find("Authorization: Bearer of the first\r\n"), std::string::npos) << head;
}

class Sending : public RequestBody {
 public:
  std::uint64_t size() const override { return 4'000'000; }
  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> into) override { co_return into.size(); }
  core::Result<void> rewind() override { return {}; }
};

std::string upload(Failover& nodes) {
  Sending body;
  Request request(http::verb::post, "/api/v1/songs");
  request.body = &body;
  return run(ask(nodes, request));
}

TEST(FailoverTest, AnUploadWaitsPastTheIdleTimeoutWhileTheNodeCopiesIt) {
  ScriptedServer copying(answering([](const SeenRequest&) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1500));
    return http_answer("201 Created", "a");
  }));
  auto config = patient();
  config.timeouts.idle = std::chrono::seconds(1);
  Failover nodes(servers(copying.url()), config);
  EXPECT_EQ(upload(nodes), "201 a");
}

TEST(FailoverTest, AnUploadLeavesANodeThatStoppedAnsweringProbes) {
  ScriptedServer silent([](ScriptedServer::Socket& socket) {
    std::string some(100'000, '\0');
    boost::asio::read(socket, boost::asio::buffer(some));
    std::string rest;
    testing::read_request(socket, rest);  // the rest never ends: nothing is read beyond the system's buffers
    testing::read_request(socket, rest);
  });
  ScriptedServer server(always("201 Created", "b"));
  Failover nodes(servers(silent.url() + "," + server.url()), patient());
  EXPECT_EQ(upload(nodes), "201 b");
}

TEST(FailoverTest, AnUploadStaysWithANodeThatTakesItSlowly) {
  constexpr std::size_t kPiece = 60'000;
  ScriptedServer slow([](ScriptedServer::Socket& socket) {  // one connection at a time: probes wait, too
    socket.set_option(boost::asio::socket_base::receive_buffer_size(kPiece));
    std::string piece(kPiece, '\0');
    for (std::size_t left = Sending().size(); left > kPiece; left -= kPiece) {
      boost::asio::read(socket, boost::asio::buffer(piece));
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    testing::send_text(socket, http_answer("201 Created", "a"));
  });
  ScriptedServer server(always("201 Created", "b"));
  Failover nodes(servers(slow.url() + "," + server.url()), patient());
  EXPECT_EQ(upload(nodes), "201 a");
}

/// What other uploads to the same node learn, for as long as the test lasts.
core::Task<void> hear_of(std::shared_ptr<HttpClient> http, Endpoint endpoint) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  while (true) {
    http->note_alive(endpoint);
    timer.expires_after(std::chrono::milliseconds(300));
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

TEST(FailoverTest, AnUploadWaitsForANodeThatOthersHearOf) {
  ScriptedServer busy([](ScriptedServer::Socket& socket) {  // one connection at a time: probes wait
    std::string rest;
    const auto request = testing::read_request(socket, rest);
    if (request.body.empty()) return;
    std::this_thread::sleep_for(std::chrono::seconds(8));
    testing::send_text(socket, http_answer("201 Created", "a"));
  });
  ScriptedServer server(always("201 Created", "b"));
  Failover nodes(servers(busy.url() + "," + server.url()), patient());
  Request request(http::verb::post, "/api/v1/songs");
  Sending body;
  request.body = &body;
  const auto both = [&]() -> core::Task<std::string> {
    using boost::asio::experimental::awaitable_operators::operator||;
    const auto first = co_await (ask(nodes, request) || hear_of(nodes.http(), *parse_endpoint(busy.url())));
    co_return std::get<0>(first);
  };
  EXPECT_EQ(run(both()), "201 a");
}

}  // namespace
}  // namespace kadenza::middleware
