// SPDX-License-Identifier: AGPL-3.0-or-later
// Calls between nodes that get along.
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/write.hpp>

#include "core/features.hpp"
#include "core/spawn.hpp"
#include "distributed/rpc/json_call.hpp"
#include "distributed/rpc/tls/tls_engine.hpp"
#include "two_nodes.hpp"

namespace kadenza::distributed::rpc {
namespace {

using namespace testing;
namespace asio = boost::asio;

class Calls : public ::testing::Test {
 protected:
  TestAuthority authority_;
  ServingNode there_{authority_};
  CallingNode here_{authority_};
};

TEST_F(Calls, CarryARequestAndItsReply) {
  EXPECT_EQ(here_.call(there_.contact(), "/test/Echo", "salut"), "salut");
  EXPECT_EQ(here_.call(there_.contact(), "/test/Echo", ""), "");
}

TEST_F(Calls, TellWhoCallsAndHowLongItWaits) {
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "connect"));
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "x", 7min));
  EXPECT_EQ(there_.last_caller, here_.key.id());
  EXPECT_GT(there_.last_patience.load(), 6min);
  EXPECT_LE(there_.last_patience.load(), 7min + 1ms);
}

TEST_F(Calls, AreRefusedBelowTheClustersFeatureLevel) {
  there_.who->require_level(core::kFeatureLevel);
  EXPECT_EQ(here_.call(there_.contact(), "/test/Echo", "x"), "x");
  there_.who->require_level(core::kFeatureLevel + 1);
  const auto refused = here_.call(there_.contact(), "/test/Echo", "x");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().detail.contains("Upgrade Kadenza")) << refused.error().detail;
}

TEST_F(Calls, AreNotSentToANodeBelowTheClustersFeatureLevel) {
  here_.who->require_level(core::kFeatureLevel + 1);
  const auto refused = here_.call(there_.contact(), "/test/Echo", "x");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().detail.contains("too old")) << refused.error().detail;
}

TEST(PeerVersions, AreComparedAsNumbers) {
  for (const char* version : {"0.9.0", "0.9.3", "0.10.0", "1.0.0"})
    EXPECT_TRUE(is_supported_version(version)) << version;
  for (const char* version : {"0.8.0", "0.8.12", "0.1.0", "", "9", "x.9"})
    EXPECT_FALSE(is_supported_version(version)) << version;
}

TEST_F(Calls, AreSentToANodeThatAnnouncesNoVersionOnlyIfItDescribesASupportedOne) {
  ServingNode old(authority_, {}, ServingNode::quick_times(), 0, "");
  const auto describe_as = [&old](const char* version) {
    const std::lock_guard lock(old.mutex);
    old.described_version = version;
  };
  describe_as("0.8.0");
  const auto refused = here_.call(old.contact(), "/test/Echo", "x");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().detail.contains("too old")) << refused.error().detail;
  EXPECT_EQ(old.server->snapshot().calls, 1u);
  EXPECT_EQ(here_.who->versions().refused().at(old.key.id()), "0.8.0");

  describe_as("0.9.0");
  CallingNode other(authority_);
  EXPECT_EQ(other.call(old.contact(), "/test/Echo", "first"), "first");
  ASSERT_TRUE(here_.call(old.contact(), std::string(kDescribePath), ""));
  EXPECT_EQ(here_.call(old.contact(), "/test/Echo", "x"), "x");
}

TEST_F(Calls, OfANodeThatAnnouncesNoVersionAreServedOnlyOnceItHasShownASupportedOne) {
  const auto call_as = [this](const char* version) {
    {
      const std::lock_guard lock(there_.mutex);
      there_.callers_version = version;
    }
    return CallingNode(authority_, CallingNode::patient_times(), "")
        .call(there_.contact(), "/test/Echo", "x");
  };
  const auto unknown = call_as("");
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, Errc::kUnavailable);
  const auto refused = call_as("0.8.0");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().detail.contains("Upgrade Kadenza")) << refused.error().detail;
  EXPECT_EQ(there_.last_caller, core::NodeId());
  EXPECT_EQ(call_as("0.9.0"), "x");
}

TEST_F(Calls, AreServedAgainWhenARefusedNodeAnnouncesANewVersion) {
  there_.who->versions().note(here_.key.id(), "0.8.0");
  EXPECT_EQ(here_.call(there_.contact(), "/test/Echo", "x"), "x");
  EXPECT_TRUE(there_.who->versions().refused().empty());
}

TEST_F(Calls, ShareOneConnectionAtOnce) {
  std::vector<std::future<peers::Answer>> calls;
  for (int i = 0; i < 300; ++i)
    calls.push_back(here_.begin(there_.contact(), "/test/Echo", std::to_string(i)));
  for (int i = 0; i < 300; ++i) EXPECT_EQ(calls[static_cast<std::size_t>(i)].get(), std::to_string(i));
  EXPECT_EQ(there_.server->snapshot().accepted, 1u);
  EXPECT_EQ(here_.peers.snapshot().connections, 1u);
}

TEST_F(Calls, CarryPiecesOfAudioManyAtATime) {
  std::vector<std::future<peers::Answer>> calls;
  for (int i = 0; i < 64; ++i)
    calls.push_back(here_.begin(there_.contact(), "/test/Big", std::to_string(peers::kPieceBytes + i)));
  for (int i = 0; i < 64; ++i) {
    const auto reply = calls[static_cast<std::size_t>(i)].get();
    ASSERT_TRUE(reply) << reply.error().detail;
    EXPECT_EQ(*reply, std::string(peers::kPieceBytes + static_cast<std::size_t>(i), 'b'));
  }
}

TEST_F(Calls, CarryTheLargestMessagesBothWays) {
  std::string largest(peers::kMessageBytesMax, 'a');
  largest.back() = 'z';
  std::vector<std::future<peers::Answer>> calls;
  for (int i = 0; i < 8; ++i) calls.push_back(here_.begin(there_.contact(), "/test/Echo", largest));
  for (auto& call : calls) EXPECT_EQ(call.get(), largest);
}

TEST_F(Calls, RefuseMessagesThatAreTooLong) {
  const auto request =
      here_.call(there_.contact(), "/test/Echo", std::string(peers::kMessageBytesMax + 1, 'a'));
  ASSERT_FALSE(request);
  EXPECT_EQ(request.error().code, Errc::kTooLarge);
  const auto reply = here_.call(there_.contact(), "/test/Big", std::to_string(peers::kMessageBytesMax + 1));
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::kInternal);
}

TEST_F(Calls, BringErrorsBackAsTheyWere) {
  for (int code = 0; code <= static_cast<int>(Errc::kInternal); ++code) {
    const core::Error error{static_cast<Errc>(code), "100 % señal\xf0\x9f\x8e\xb5"};
    const auto reply = here_.call(there_.contact(), "/test/Fail",
                                  std::string(core::to_string(error.code)) + ":" + error.detail);
    ASSERT_FALSE(reply);
    EXPECT_EQ(reply.error(), error);
    EXPECT_TRUE(reply.error().answered);
  }
}

TEST_F(Calls, CutLongExplanationsAndControlCharacters) {
  const auto reply =
      here_.call(there_.contact(), "/test/Fail", "internal:\x1b[2J\n" + std::string(5000, 'e'));
  ASSERT_FALSE(reply);
  EXPECT_TRUE(reply.error().detail.starts_with(" [2J e"));
  EXPECT_LE(reply.error().detail.size(), 1024u);
}

TEST_F(Calls, SurviveAHandlerThatThrows) {
  const auto reply = here_.call(there_.contact(), "/test/Throw", "");
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::kInternal);
  EXPECT_TRUE(here_.call(there_.contact(), "/test/Echo", "x"));
}

TEST_F(Calls, SayWhichMethodIsUnknown) {
  const auto reply = here_.call(there_.contact(), "/test/Nothing", "");
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::kUnavailable);
  EXPECT_NE(reply.error().detail.find("/test/Nothing"), std::string::npos);
}

TEST_F(Calls, EndAtTheirDeadlineOnBothSides) {
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "connect"));
  const auto begun = std::chrono::steady_clock::now();
  const auto reply = here_.call(there_.contact(), "/test/Wait", "", 1s);
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::kDeadlineExceeded);
  EXPECT_FALSE(reply.error().answered);
  EXPECT_GE(std::chrono::steady_clock::now() - begun, 1s);
  EXPECT_TRUE(eventually([&] { return there_.cancelled == 1 && there_.waiting == 0; }));
}

TEST_F(Calls, CancelledReachTheCoroutineThatServes) {
  asio::cancellation_signal signal;
  auto strand = asio::make_strand(here_.threads.io);
  auto work = [&]() -> Task<peers::Answer> {
    auto calling = here_.peers.call(there_.contact(), "/test/Wait", "", here_.clock.now() + 60s);
    co_return co_await std::move(calling);
  };
  auto reply = asio::co_spawn(strand, work, asio::bind_cancellation_slot(signal.slot(), asio::use_future));
  ASSERT_TRUE(eventually([&] { return there_.waiting == 1; }));
  asio::post(strand, [&] { signal.emit(asio::cancellation_type::terminal); });
  const auto answer = reply.get();
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::kCancelled);
  EXPECT_TRUE(eventually([&] { return there_.cancelled == 1; }));
  EXPECT_TRUE(here_.call(there_.contact(), "/test/Echo", "x")) << "the connection goes on";
  EXPECT_EQ(there_.server->snapshot().accepted, 1u);
}

TEST_F(Calls, ThatAreOverBeforeTheyBeginCostNothing) {
  const auto reply = here_.call(there_.contact(), "/test/Echo", "", -1s);
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::kDeadlineExceeded);
  EXPECT_EQ(there_.server->snapshot().accepted, 0u);
}

TEST_F(Calls, ByNewCredentialsAfterTheyWereReplaced) {
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "x"));
  const TestAuthority next;
  ASSERT_TRUE(here_.who->replace(next.credentials(here_.key)));
  EXPECT_TRUE(here_.call(there_.contact(), "/test/Echo", "x")) << "a connection that exists stays";
  here_.peers.drop(there_.key.id());
  EXPECT_TRUE(eventually([&] { return here_.peers.snapshot().connections == 0; }));
  EXPECT_FALSE(here_.call(there_.contact(), "/test/Echo", "x"));
  ASSERT_TRUE(there_.who->replace(next.credentials(there_.key)));
  EXPECT_TRUE(eventually([&] { return here_.call(there_.contact(), "/test/Echo", "x").has_value(); }));
}

TEST_F(Calls, InJson) {
  const auto ask = [&](std::string method, std::string json) {
    auto work =
        call_json(here_.peers, there_.contact(), std::move(method), std::move(json), here_.clock.now() + 20s);
    return core::spawn_future(here_.threads.io.get_executor(), std::move(work)).get();
  };
  for (const auto* name :
       {"Node.Describe", "/kadenza.v1.Node/Describe", "kadenza.v1.Node.Describe", "node.describe"}) {
    const auto reply = ask(name, "{}");
    ASSERT_TRUE(reply) << reply.error().detail;
    EXPECT_NE(reply->find("\"name\": \"attic\""), std::string::npos) << *reply;
    EXPECT_NE(reply->find("\"usedBytes\": \"0\""), std::string::npos) << *reply;
  }
  const auto unknown = ask("Node.Descibe", "");
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, Errc::kInvalidArgument);
  EXPECT_NE(unknown.error().detail.find("Node.Describe"), std::string::npos) << unknown.error().detail;
  for (const auto* wrong : {"{\"nmae\": 1}", "{", "[]", "nothing"}) {
    const auto reply = ask("Node.Describe", wrong);
    ASSERT_FALSE(reply) << wrong;
    EXPECT_EQ(reply.error().code, Errc::kInvalidArgument);
  }
  EXPECT_NE(ask("Node.Describe", "{\"nmae\": 1}").error().detail.find("nmae"), std::string::npos);
  const auto methods = list_methods();
  EXPECT_NE(std::ranges::find(methods, "Node.Describe"), methods.end());
}

TEST_F(Calls, OfThoseWhoWantToJoin) {
  const auto fingerprint = identity::Certificate::from_pem(authority_.pem())->fingerprint();
  const auto nobody = here_.join(there_, fingerprint, "/test/Echo");
  ASSERT_FALSE(nobody);
  EXPECT_EQ(nobody.error().code, Errc::kUnavailable);
  EXPECT_TRUE(eventually([&] { return there_.refused(Refusal::kNotJoining) == 1; }));

  const auto joining = std::make_shared<peers::Handlers>();
  joining->add<Echo>([](peers::Caller caller, Echo request) -> Task<Result<Echo>> {
    EXPECT_EQ(caller.id, core::NodeId{});
    co_return Echo{request.bytes + "?"};
  });
  joining->add<Wait>([this](peers::Caller, Wait request) -> Task<Result<Wait>> {
    asio::steady_timer timer(co_await asio::this_coro::executor, 60s);
    ++there_.waiting;
    co_await timer.async_wait(asio::use_awaitable);
    co_return request;
  });
  there_.server->set_joining(joining);
  EXPECT_EQ(here_.join(there_, fingerprint, "/test/Echo"), "let me in?");
  EXPECT_FALSE(here_.join(there_, fingerprint, "/test/Big")) << "only what is there for joining";
  const auto late = here_.join(there_, fingerprint, "/test/Wait", 1s);
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::kDeadlineExceeded);
  const auto other =
      here_.join(there_, identity::Certificate::from_pem(TestAuthority().pem())->fingerprint(), "/test/Echo");
  ASSERT_FALSE(other) << "another cluster";
  EXPECT_EQ(other.error().code, Errc::kForbidden);
  EXPECT_NE(other.error().detail.find("not issued by this cluster"), std::string::npos)
      << other.error().detail;
}

TEST_F(Calls, EndWhenTheServerStopsAndGoOnWhenItIsBack) {
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "x"));
  const auto contact = there_.contact();
  auto cut_off = here_.begin(contact, "/test/Wait", "");
  ASSERT_TRUE(eventually([&] { return there_.waiting == 1; }));
  there_.stop(10ms);
  const auto answer = cut_off.get();
  ASSERT_FALSE(answer);
  EXPECT_TRUE(answer.error().code == Errc::kUnavailable || answer.error().code == Errc::kCancelled);
  const auto refused = here_.call(contact, "/test/Echo", "x");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kUnavailable);

  RpcServer::Options options;
  options.listen = {{asio::ip::make_address("127.0.0.1"), contact.endpoint.port}};
  there_.server = std::make_unique<RpcServer>(there_.threads.io.get_executor(), there_.clock, there_.who,
                                              there_.handlers, options);
  // The port is ephemeral, so a test in another process can hold it for a moment.
  ASSERT_TRUE(eventually([&] { return there_.server->start().has_value(); }));
  EXPECT_TRUE(eventually([&] { return here_.call(contact, "/test/Echo", "x").has_value(); }));
}

/// Answers a client's handshake as `who`, and with the same bytes sends what breaks the connection.
void shake_hands_and_break_off(asio::ip::tcp::socket& client, const tls::TlsIdentity& who) {
  tls::TlsEngine engine(who.contexts()->server, tls::TlsEngine::Role::kServer);
  auto& answer = engine.outgoing();
  while (answer.empty()) {
    const auto space = engine.space();
    engine.received(client.read_some(asio::buffer(space.data(), space.size())));
    engine.handshake();
  }
  answer.resize(answer.size() + 100);
  asio::write(client, asio::buffer(answer));
}

TEST_F(Calls, ThatWaitForAConnectionWhichEndsAtOnceAreMadeElsewhere) {
  asio::io_context io;
  asio::ip::tcp::acceptor dying(io, asio::ip::tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0));
  auto contact = there_.contact();
  contact.endpoint.port = dying.local_endpoint().port();
  auto first = here_.begin(contact, "/test/Echo", "x");
  auto client = dying.accept();
  auto second = here_.begin(there_.contact(), "/test/Echo", "y");
  ASSERT_TRUE(eventually([&] { return here_.peers.snapshot().calls == 2; }));
  shake_hands_and_break_off(client, *there_.who);
  const auto cut_off = first.get();
  ASSERT_FALSE(cut_off);
  EXPECT_EQ(cut_off.error().code, Errc::kUnavailable);
  EXPECT_EQ(second.get(), "y");
}

TEST_F(Calls, UnderWayFinishWhenTheServerStops) {
  ASSERT_TRUE(here_.call(there_.contact(), "/test/Echo", "x"));
  std::vector<std::future<peers::Answer>> calls;
  for (int i = 0; i < 32; ++i) calls.push_back(here_.begin(there_.contact(), "/test/Big", "1000000"));
  ASSERT_TRUE(eventually([&] { return there_.server->snapshot().calls >= 2; }));
  const auto accepted = there_.server->snapshot().calls - 1;
  there_.stop(20s);
  std::uint64_t answered = 0;
  for (auto& call : calls) {
    const auto reply = call.get();
    if (!reply) continue;
    EXPECT_EQ(reply->size(), 1'000'000u);
    ++answered;
  }
  EXPECT_GE(answered, accepted);
}

/// Blocks both threads until the promise is set or destroyed.
std::promise<void> block(Threads& threads) {
  std::promise<void> wake;
  const auto woken = wake.get_future().share();
  const auto blocked = std::make_shared<std::atomic<int>>(0);
  for (int i = 0; i < 2; ++i) {
    asio::post(threads.io, [woken, blocked] {
      ++*blocked;
      woken.wait();
    });
  }
  EXPECT_TRUE(eventually([&] { return *blocked == 2; }));
  return wake;
}

/// Whether a server stops within `wait` while its client does not read.
bool stops_before_the_client_reads(std::chrono::milliseconds linger, std::chrono::milliseconds wait) {
  const TestAuthority authority;
  auto times = ServingNode::quick_times();
  times.linger = linger;
  ServingNode there(authority, {}, times);
  CallingNode here(authority);
  EXPECT_TRUE(here.call(there.contact(), "/test/Echo", "x"));
  auto wake = block(here.threads);
  auto stopped = core::spawn_future(there.threads.io.get_executor(), there.server->stop(1h));
  const bool early = stopped.wait_for(wait) == std::future_status::ready;
  wake.set_value();
  stopped.get();
  return early;
}

TEST(CallTimes, AStoppingServerWaitsForItsClientToCloseButNotForEver) {
  EXPECT_FALSE(stops_before_the_client_reads(1h, 200ms));
  EXPECT_TRUE(stops_before_the_client_reads(20ms, 20s));
}

TEST(CallTimes, CloseConnectionsThatNobodyUses) {
  const TestAuthority authority;
  ServingNode there(authority);
  PeerTimes times;
  times.idle = 30ms;
  times.tick = 10ms;
  CallingNode here(authority, times);
  ASSERT_TRUE(here.call(there.contact(), "/test/Echo", "x"));
  EXPECT_TRUE(eventually([&] { return here.peers.snapshot().connections == 0; }));
  EXPECT_TRUE(eventually([&] { return there.server->snapshot().connections == 0; }));
  EXPECT_TRUE(here.call(there.contact(), "/test/Echo", "x"));
}

/// As after SIGSTOP: the machine still acknowledges what is sent, and nobody reads it.
TEST(CallTimes, NoticeANodeThatHangs) {
  const TestAuthority authority;
  ServingNode there(authority);
  PeerTimes times;
  times.quiet = 50ms;
  times.answer = 100ms;
  times.connect = 1s;
  times.tick = 10ms;
  CallingNode here(authority, times);
  ASSERT_TRUE(here.call(there.contact(), "/test/Echo", "x"));
  const auto contact = there.contact();
  auto wake = block(there.threads);
  const auto hung = here.call(contact, "/test/Echo", "x");
  ASSERT_FALSE(hung);
  EXPECT_EQ(hung.error().code, Errc::kUnavailable);
  const auto again = here.call(contact, "/test/Echo", "x");
  ASSERT_FALSE(again) << "its machine accepts connections, it does not";
  EXPECT_EQ(again.error().code, Errc::kUnavailable);
  wake.set_value();
  EXPECT_TRUE(eventually([&] { return here.call(contact, "/test/Echo", "x").has_value(); }));
}

/// A long poll outlasts a pause of the other node that ends any other request.
TEST(CallTimes, DoNotPingQuicklyForALongPoll) {
  const TestAuthority authority;
  ServingNode there(authority);
  PeerTimes times;
  times.quiet = 10ms;
  times.answer = 10ms;
  times.tick = 5ms;
  CallingNode here(authority, times);
  ASSERT_TRUE(eventually([&] { return here.call(there.contact(), "/test/Echo", "x").has_value(); }));
  const auto contact = there.contact();
  auto wake = block(there.threads);
  const auto poll = here.call(contact, "/kadenza.v1.Catalogue/Changes", "x", 500ms);
  const auto request = here.call(contact, "/test/Echo", "x");
  wake.set_value();
  ASSERT_FALSE(poll || request);
  EXPECT_EQ(poll.error().code, Errc::kDeadlineExceeded);
  EXPECT_EQ(request.error().code, Errc::kUnavailable);
}

TEST(Routes, AreRacedUntilOneProvesTheNodesId) {
  const TestAuthority authority;
  ServingNode there(authority);
  ServingNode neighbour(authority);
  CallingNode here(authority, CallingNode::patient_times());
  const auto hangs = [](TimePoint) -> Task<Result<OpenLink>> {
    const auto executor = co_await asio::this_coro::executor;
    asio::steady_timer never(executor, TimePoint::max());
    co_await never.async_wait(asio::use_awaitable);
    co_return core::fail(Errc::kUnavailable);
  };
  here.peers.set_routes([&](const kademlia::Contact&) {
    return std::vector{Route{{}, hangs}, direct_route(neighbour.contact().endpoint, 1ms),
                       direct_route(there.contact().endpoint, 1h)};
  });
  EXPECT_EQ(here.call({.id = there.contact().id, .endpoint = {}}, "/test/Echo", "x"), "x");
  EXPECT_EQ(here.peers.status(there.contact().id).link->endpoint, there.contact().endpoint);
}

TEST(Routes, ReplaceARelayedConnectionOnceADirectOneExists) {
  const TestAuthority authority;
  ServingNode there(authority);
  std::atomic<std::uint64_t> version = 0;
  CallingNode here(authority, CallingNode::patient_times());
  const auto contact = there.contact();
  const auto relayed = [&](TimePoint deadline) -> Task<Result<OpenLink>> {
    auto socket = co_await connect_to(contact.endpoint, deadline);
    if (!socket) co_return std::unexpected(socket.error());
    OpenLink opened{std::move(*socket), {.kind = Link::Kind::kRelayed}};
    co_return opened;
  };
  here.peers.set_routes(
      [&](const kademlia::Contact&) {
        return std::vector{version == 0 ? Route{{}, relayed} : direct_route(contact.endpoint)};
      },
      [&](const core::NodeId&) { return version.load(); });
  const auto link = [&] { return here.peers.status(contact.id).link->kind; };
  for (int call = 0; call < 3; ++call) ASSERT_EQ(here.call(contact, "/test/Echo", "x"), "x");
  ASSERT_EQ(link(), Link::Kind::kRelayed);

  version = 1;
  ASSERT_EQ(here.call(contact, "/test/Echo", "x"), "x");
  EXPECT_TRUE(eventually([&] { return link() == Link::Kind::kDialled; }));
  EXPECT_EQ(here.call(contact, "/test/Echo", "x"), "x");
  EXPECT_EQ(there.server->snapshot().accepted, 2u);
}

TEST(PeerBackOff, PreventsASecondConnectionAttempt) {
  const TestAuthority authority;
  ServingNode there(authority);
  auto times = CallingNode::patient_times();
  times.back_off = times.back_off_max = 1h;
  CallingNode here(authority, times);
  const auto contact = there.contact();
  there.stop(2s);
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto reply = here.call(contact, "/test/Echo", "x");
    ASSERT_FALSE(reply);
    EXPECT_EQ(reply.error().code, Errc::kUnavailable);
    EXPECT_EQ(here.peers.snapshot().unreachable, 1u);
  }
}

TEST(PeerBackOff, EndsWhenThatMemberConnects) {
  const TestAuthority authority;
  auto times = CallingNode::patient_times();
  times.back_off = times.back_off_max = 1h;
  CallingNode here(authority, times), other(authority);
  ServingNode our_server(authority), their_server(authority);
  {
    const std::lock_guard lock(our_server.mutex);
    our_server.on_member = [&here](const core::NodeId& id) { here.peers.reset_back_off(id); };
  }
  auto contact = their_server.contact();
  contact.id = other.key.id();
  their_server.stop(2s);
  ASSERT_FALSE(here.call(contact, "/test/Echo", "x"));

  ASSERT_EQ(other.call(our_server.contact(), "/test/Echo", "x"), "x");

  EXPECT_FALSE(here.call(contact, "/test/Echo", "x"));
  EXPECT_EQ(here.peers.snapshot().unreachable, 2u);
}

}  // namespace
}  // namespace kadenza::distributed::rpc
