// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/json_getters.hpp"
#include "core/spawn.hpp"
#include "services/accounts/file_book.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "services/scrobbling/json.hpp"
#include "services/scrobbling/scrobbler.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"
#include "support/manual_clock.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::services::scrobbling {
namespace {

using namespace std::chrono_literals;
using core::Result;
using State = core::ScrobbleStatus::State;
using Titles = std::vector<std::string>;

constexpr auto kNever = core::Deadline::max();
constexpr Service kBrainz = Service::kListenBrainz;

/// A ListenBrainz in memory, unless a reply is scripted.
struct FakeWeb final : Web {
  explicit FakeWeb(const core::Clock& time) : clock(time) {}

  core::Task<Result<HttpReply>> send(HttpCall call) override { co_return answer(call); }
  Result<void> check_url(std::string_view) const override { return {}; }

  Result<HttpReply> answer(const HttpCall& call) {
    calls.push_back(call);
    times.push_back(clock.now());
    if (down) return core::fail(core::Errc::kUnavailable, "down");
    if (!scripted.empty()) {
      HttpReply reply = scripted.front();
      scripted.pop_front();
      return reply;
    }
    if (call.body.empty()) return HttpReply{200, R"({"valid":true,"user_name":"remote"})"};
    if (call.authorization == "Token broken") return HttpReply{500, "{}"};
    if (call.body.contains("invalid")) return HttpReply{400, "{}"};
    if (!poison.empty() && call.body.contains(poison)) return HttpReply{500, R"({"error":"Database error"})"};
    const auto body = parse_json(call.body);
    for (const auto& listen : core::json_member(body, "payload").as_array()) {
      if (one_per_second && !taken.insert(number_of(listen, "listened_at")).second)
        return HttpReply{409, "{}"};
      (core::json_text(body, "listen_type") == "playing_now" ? playing : listens)
          .push_back(core::json_text(core::json_member(listen, "track_metadata"), "track_name"));
    }
    return HttpReply{200, R"({"status":"ok"})"};
  }

  const core::Clock& clock;
  bool down = false;
  bool one_per_second = false;
  std::set<std::int64_t> taken;
  std::string poison;
  std::deque<HttpReply> scripted;
  std::vector<HttpCall> calls;
  std::vector<core::Instant> times;
  Titles listens, playing;
};

class Scrobbling : public ::testing::Test {
 protected:
  Scrobbling() {
    for (const char* name : {"ana", "bo"}) EXPECT_TRUE(book->add_user({name, "hash"}));
    node = start("one.db");
    connect(ana, "ana-token");
  }

  template <class T>
  T run(core::Task<T> task) {
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.restart();
    io.run();
    return result.get();
  }

  std::unique_ptr<Scrobbler> start(const char* file, QueueLimits limits = {}) {
    return std::make_unique<Scrobbler>(Scrobbler::Parts{history, library, *book, web, clock,
                                                        io.get_executor(), folder.path() / file, limits});
  }

  void connect(const core::Principal& who, const char* token) {
    EXPECT_TRUE(run(node->connect(who, kBrainz, token, "")));
    web.calls.clear();
    web.times.clear();
  }

  void connect_lastfm() {
    EXPECT_TRUE(run(node->disconnect(ana, kBrainz)));
    EXPECT_TRUE(run(node->configure(ana, Service::kLastFm, {.api_key = "key", .api_secret = "secret"})));
    web.scripted.push_back({200, R"({"session":{"name":"remote","key":"session"}})"});
    EXPECT_TRUE(run(node->connect(ana, Service::kLastFm, "approved", "")));
    web.calls.clear();
  }

  core::SongId song(const std::string& title, std::chrono::seconds duration = 200s) {
    auto made = testing::make_song(title, "Artist", "Album", title);
    made.properties.duration = duration;
    return library.add(made, title);
  }

  /// Plays them one after the other, ending now.
  std::vector<core::Play> plays_of(const Titles& titles) {
    std::vector<core::Play> plays;
    for (const auto& title : titles) {
      const auto left = static_cast<std::int64_t>(titles.size() - plays.size() - 1);
      plays.push_back({song(title), clock.wall_now() - 200s * left});
    }
    return plays;
  }
  void play(const core::Principal& who, const Titles& titles) {
    EXPECT_TRUE(run(node->add_plays(who, plays_of(titles), 0ms, kNever)));
  }

  void pass(core::Duration time, Service service = kBrainz) {
    const core::Instant end = clock.now() + time;
    while (clock.now() < end) {
      const core::Instant next = run(node->sender(service).step());
      if (next > clock.now()) clock.elapsed = next.time_since_epoch();
    }
  }

  core::ScrobbleStatus status(Service service = kBrainz) { return node->status(ana, service); }
  std::string content_of(const char* file) {
    std::ifstream in(folder.path() / file, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  const core::Principal ana{"ana"}, bo{"bo"};
  boost::asio::io_context io;
  testing::TemporaryFolder folder;
  testing::ManualClock clock;
  FakeWeb web{clock};
  testing::FakeLibrary library;
  sim::MemoryDocumentStore documents;
  listeners::LocalStore store{documents, clock, 1};
  core::SeededRandom random{1};
  listeners::StoredListeners history{
      {store, library, clock, random,
       [](std::string_view user) -> Result<core::Principal> { return core::Principal{std::string(user)}; }}};
  std::shared_ptr<accounts::FileBook> book =
      accounts::FileBook::open(folder.path() / "accounts", clock).value().book;
  std::unique_ptr<Scrobbler> node;
};

TEST_F(Scrobbling, BacksOffInAnOutageAndDeliversAfterARestart) {
  web.down = true;
  play(ana, {"a", "b"});
  pass(800s);
  std::vector<std::int64_t> waits;
  for (std::size_t i = 1; i < web.times.size(); ++i) waits.push_back((web.times[i] - web.times[i - 1]) / 1s);
  EXPECT_EQ(waits, (std::vector<std::int64_t>{5, 10, 20, 40, 80, 160, 240, 240}));
  EXPECT_EQ(status().waiting, 2U);
  EXPECT_EQ(status().problem.value().id(), "scrobble_unreachable");
  EXPECT_GT(status().retry_at, clock.wall_now());

  node.reset();
  node = start("one.db");
  web.down = false;
  pass(2s);
  EXPECT_EQ(web.listens, (Titles{"a", "b"}));
  EXPECT_EQ(status().waiting, 0U);
  EXPECT_FALSE(status().problem);
}

TEST_F(Scrobbling, ARepeatedPlayIsSentOnceThroughAnyNode) {
  const auto plays = plays_of({"a"});
  ASSERT_TRUE(run(node->add_plays(ana, plays, 0ms, kNever)));
  pass(2s);
  ASSERT_TRUE(run(node->add_plays(ana, plays, 0ms, kNever)));
  pass(2s);
  node = start("other.db");
  ASSERT_TRUE(run(node->add_plays(ana, plays, 0ms, kNever)));
  play(ana, {"a"});  // without its time
  pass(200s);
  EXPECT_EQ(web.listens, Titles{"a"});
  play(ana, {"a"});
  pass(2s);
  EXPECT_EQ(web.listens, (Titles{"a", "a"}));
}

TEST_F(Scrobbling, ASongListedTwiceInARequestWithoutTimesIsSentTwice) {
  web.one_per_second = true;
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto now = clock.wall_now();
    const std::vector<core::Play> plays{{song("a"), now - 2ms}, {song("b"), now - 1ms}, {song("a"), now}};
    ASSERT_TRUE(run(node->add_plays(ana, plays, 0ms, kNever)));
    pass(5s);
    EXPECT_EQ(web.listens, (Titles{"a", "b", "a"}));
  }
}

TEST_F(Scrobbling, ImportedAndInvalidPlaysAndThoseOfOthersAreNotSent) {
  ASSERT_TRUE(run(history.add_plays(ana, plays_of({"imported"}), kNever)));
  EXPECT_FALSE(run(node->add_plays(ana, {{song("ancient"), core::WallTime(1s)}}, 0ms, kNever)));
  play(bo, {"not connected"});
  pass(2s);
  EXPECT_TRUE(web.calls.empty());
  EXPECT_FALSE(exists(folder.path() / "one.db"));
}

TEST_F(Scrobbling, WaitsForTheRateLimitToReset) {
  connect(bo, "bo-token");
  web.scripted.push_back({.status = 429, .rate_reset_in = "90"});
  web.scripted.push_back(
      {.status = 200, .body = R"({"status":"ok"})", .rate_remaining = "0", .rate_reset_in = "7"});
  play(ana, {"a"});
  play(bo, {"b"});
  pass(10s);
  EXPECT_EQ(status().problem.value().id(), "scrobble_rate_limited");
  EXPECT_EQ(run(node->connect(bo, kBrainz, "again", "")).error().code, core::Errc::kTooManyRequests);
  pass(100s);
  ASSERT_EQ(web.times.size(), 3U);
  EXPECT_EQ((web.times[1] - web.times[0]) / 1s, 90);
  EXPECT_EQ((web.times[2] - web.times[1]) / 1s, 7);
  EXPECT_EQ(node->counts(kBrainz).sent, 2U);
}

TEST_F(Scrobbling, OneInvalidPlayCostsNoOther) {
  play(ana, {"a", "invalid", "c"});
  pass(5s);
  EXPECT_EQ(web.listens, (Titles{"a", "c"}));
  EXPECT_EQ(status().discarded, 1U);
  EXPECT_EQ(status().waiting, 0U);
}

TEST_F(Scrobbling, ACaptivePortalCostsNoPlay) {
  for (const unsigned code : {200U, 400U, 401U, 302U}) web.scripted.push_back({code, "<html>"});
  play(ana, {"a"});
  pass(100s);
  EXPECT_EQ(web.listens, Titles{"a"});
}

TEST_F(Scrobbling, OneFailingAccountDelaysNoOther) {
  connect(ana, "broken");
  connect(bo, "bo-token");
  play(ana, {"a"});
  play(bo, {"b"});
  pass(1s);
  EXPECT_EQ(web.listens, Titles{"b"});
}

TEST_F(Scrobbling, ARevokedTokenPausesEveryNodeUntilTheUserConnectsAgain) {
  web.scripted.push_back({401, "{}"});
  play(ana, {"a"});
  pass(300s);
  play(ana, {"b"});
  pass(2s);
  EXPECT_EQ(web.calls.size(), 1U);
  EXPECT_EQ(start("other.db")->status(ana, kBrainz).state, State::kNeedsReconnect);
  connect(ana, "new-token");
  pass(2s);
  EXPECT_EQ(web.listens, (Titles{"a", "b"}));
}

TEST_F(Scrobbling, AChangedUrlGetsNoOldToken) {
  const std::string old_url = status().url;
  play(ana, {"a"});
  ASSERT_TRUE(run(node->configure(bo, kBrainz, {.url = "https://other.invalid/"})));
  ASSERT_TRUE(run(node->report_playing(ana, {"", "app", song("b")}, kNever)));
  EXPECT_FALSE(run(node->connect(ana, kBrainz, "ana-token", old_url)));
  pass(60s);
  EXPECT_TRUE(web.calls.empty());
  EXPECT_EQ(status().problem.value().id(), "scrobble_service_changed");
  connect(ana, "other-token");
  pass(2s);
  ASSERT_EQ(web.calls.size(), 1U);
  EXPECT_EQ(web.calls[0].base_url, "https://other.invalid");
  EXPECT_EQ(web.calls[0].authorization, "Token other-token");
}

TEST_F(Scrobbling, TakesTokensAndUrlsAsPeopleCopyThem) {
  ASSERT_TRUE(run(node->configure(bo, kBrainz, {.url = "https://other.invalid/apis/listenbrainz/1/"})));
  EXPECT_EQ(status().url, "https://other.invalid/apis/listenbrainz");
  EXPECT_FALSE(run(node->connect(ana, kBrainz, " \r\n", "")));
  ASSERT_TRUE(run(node->connect(ana, kBrainz, " copied\r\n", "")));
  ASSERT_EQ(web.calls.size(), 1U);
  EXPECT_EQ(web.calls[0].authorization, "Token copied");
  EXPECT_TRUE(run(node->configure(bo, Service::kLastFm, {.api_key = "key ", .api_secret = "secret\r"})));
}

TEST_F(Scrobbling, PlaysFromBeforeADisconnectionDoNotReachTheNextAccount) {
  play(ana, {"a"});
  ASSERT_TRUE(run(node->disconnect(ana, kBrainz)));
  connect(ana, "another-account");
  play(ana, {"b"});
  pass(2s);
  EXPECT_EQ(web.listens, Titles{"b"});
}

TEST_F(Scrobbling, RemovingTheAccountErasesItsTokenAndPlays) {
  play(ana, {"a private title"});
  EXPECT_TRUE(content_of("one.db").contains("a private title"));
  EXPECT_FALSE(content_of("accounts").contains("ana-token"));
  ASSERT_TRUE(book->remove_user("ana"));
  pass(2s);
  EXPECT_TRUE(web.calls.empty());
  EXPECT_FALSE(content_of("one.db").contains("a private title"));
  EXPECT_FALSE(content_of("accounts").contains("listenbrainz"));
}

TEST_F(Scrobbling, WithoutTheKeyPlaysWaitForANewToken) {
  node.reset();
  std::filesystem::remove(folder.path() / "accounts.key");
  book = accounts::FileBook::open(folder.path() / "accounts", clock).value().book;
  node = start("one.db");
  play(ana, {"a"});
  pass(2s);
  EXPECT_EQ(status().state, State::kNeedsReconnect);
  connect(ana, "ana-token");
  pass(2s);
  EXPECT_EQ(web.listens, Titles{"a"});
}

TEST_F(Scrobbling, AKeyOfTheWrongSizeIsKeptAndReported) {
  node.reset();
  const auto file = folder.path() / "accounts.key";
  const std::string key = content_of("accounts.key");
  for (const std::string& damaged : {std::string(), key.substr(1), key + '\n'}) {
    std::ofstream(file, std::ios::binary) << damaged;
    const auto opened = accounts::FileBook::open(folder.path() / "accounts", clock);
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().detail.id(), "accounts_key_corrupt");
    EXPECT_TRUE(opened.error().detail.contains(file.string())) << opened.error().detail;
    EXPECT_EQ(content_of("accounts.key"), damaged);
  }
  std::ofstream(file, std::ios::binary) << key;
  book = accounts::FileBook::open(folder.path() / "accounts", clock).value().book;
  node = start("one.db");
  EXPECT_EQ(status().state, State::kConnected);
}

TEST_F(Scrobbling, AFullQueueDropsTheOldestPlaysOfTheLongest) {
  node = start("one.db", {.per_user = 3, .total = 4});
  connect(bo, "bo-token");
  play(ana, {"a", "b", "c", "d"});
  EXPECT_EQ(status().waiting, 3U);
  play(bo, {"x", "y"});
  pass(2s);
  EXPECT_EQ(web.listens, (Titles{"c", "d", "x", "y"}));
  EXPECT_EQ(status().discarded, 2U);
}

TEST_F(Scrobbling, ACorruptQueueIsSetAside) {
  std::ofstream(folder.path() / "bad.db") << std::string(5000, 'x');
  node = start("bad.db");
  play(ana, {"a"});
  pass(2s);
  EXPECT_EQ(web.listens, Titles{"a"});
  EXPECT_EQ(content_of("bad.db.corrupt").size(), 5000U);
}

TEST_F(Scrobbling, NowPlayingIsSentOnceAndNeverRetried) {
  for (int report = 0; report < 3; ++report) {
    ASSERT_TRUE(run(node->report_playing(ana, {"", "app", song("a")}, kNever)));
    pass(10s);
  }
  web.scripted.push_back({503, ""});
  ASSERT_TRUE(run(node->report_playing(ana, {"", "app", song("b")}, kNever)));
  pass(60s);
  EXPECT_EQ(web.playing, Titles{"a"});
  EXPECT_EQ(web.calls.size(), 2U);
}

TEST_F(Scrobbling, LastFmKeepsWhatIsOverTheDailyLimitAndSkipsShortSongs) {
  connect_lastfm();
  ASSERT_TRUE(run(node->add_plays(ana, {{song("jingle", 30s), clock.wall_now()}}, 0ms, kNever)));
  play(ana, {"taken", "too-old", "tomorrow"});
  web.scripted.push_back({200, R"({"error":16})"});
  web.scripted.push_back({200, R"({"scrobbles":{"scrobble":[{"ignoredMessage":{"code":"0"}},
      {"ignoredMessage":{"code":"3"}},{"ignoredMessage":{"code":"5"}}]}})"});
  web.scripted.push_back({200, R"({"scrobbles":{"scrobble":{"ignoredMessage":{"code":"0"}}}})"});
  pass(60s, Service::kLastFm);
  EXPECT_EQ(status(Service::kLastFm).problem.value().id(), "scrobble_daily_limit");
  clock.elapsed += 1h;
  pass(2s, Service::kLastFm);
  ASSERT_EQ(web.calls.size(), 3U);
  EXPECT_FALSE(web.calls[0].body.contains("jingle"));
  EXPECT_TRUE(web.calls[2].body.contains("track%5B0%5D=tomorrow"));
  EXPECT_EQ(node->counts(Service::kLastFm).sent, 2U);
  EXPECT_EQ(node->counts(Service::kLastFm).refused, 1U);
}

TEST_F(Scrobbling, APlayThatKeepsFailingIsSetAsideAndSentLater) {
  web.poison = "cursed";
  play(ana, {"a", "cursed", "c"});
  pass(120s);
  EXPECT_EQ(web.listens, (Titles{"a", "c"}));
  EXPECT_EQ(status().waiting, 0U);
  EXPECT_EQ(status().set_aside, 1U);
  const auto failure = status().failures.at(0);
  EXPECT_TRUE(failure.contains("cursed") && failure.contains("Database error")) << failure;
  web.calls.clear();
  clock.elapsed += 1h;
  pass(60s);
  EXPECT_EQ(web.calls.size(), 1U);
  web.poison.clear();
  clock.elapsed += 1h;
  pass(2s);
  EXPECT_EQ(web.listens, (Titles{"a", "c", "cursed"}));
  EXPECT_TRUE(status().failures.empty());
}

TEST_F(Scrobbling, ManyPlaysWithOneTimeAllFindAFreeSecond) {
  web.one_per_second = true;
  ASSERT_TRUE(run(node->configure(ana, kBrainz, {.url = "http://maloja.invalid"})));
  connect(ana, "ana-token");
  for (int i = 0; i < 150; ++i) play(ana, {std::to_string(i)});
  pass(400s);
  EXPECT_EQ(web.listens.size(), 150U);
}

TEST_F(Scrobbling, EveryNodeShowsTheServicesReasonWithoutTheToken) {
  web.scripted.push_back({401, R"({"error":"Verify the email of ana-token"})"});
  play(ana, {"a"});
  pass(2s);
  const auto problem = start("other.db")->status(ana, kBrainz).problem.value();
  EXPECT_TRUE(problem.contains("Verify the email of ***")) << problem;
}

TEST_F(Scrobbling, LastFmsLimitForOneAccountDelaysNoOther) {
  connect_lastfm();
  web.scripted = {
      {200, R"({"session":{"key":"other"}})"}, {429, R"({"error":29})"}, {200, R"({"scrobbles":{}})"}};
  ASSERT_TRUE(run(node->connect(bo, Service::kLastFm, "approved", "")));
  play(ana, {"a"});
  play(bo, {"b"});
  pass(30s, Service::kLastFm);
  EXPECT_EQ(node->counts(Service::kLastFm).sent, 1U);
  EXPECT_EQ(status(Service::kLastFm).waiting, 1U);
}

TEST(ScrobbleTrack, NamesItsArtistsAsEachServiceExpects) {
  const std::string first = "0f8a5c2e-1b3d-4e6f-8a9b-0c1d2e3f4a5b", second = "1" + first.substr(1);
  core::Song song;
  song.tags.title = "Pier";
  song.tags.artist = "Heron; Otter";
  song.tags.musicbrainz_artist = first + "; " + second;
  const Track track = Track::decode(Track::of(song).encode()).value();
  EXPECT_TRUE(lastfm().now_playing({}, "", track).body.contains("artist=Heron&"));
  EXPECT_TRUE(listenbrainz().now_playing({}, "", track).body.contains(first + "\",\"" + second));
  song.tags.artist = "Unknown Artist";
  EXPECT_FALSE(listenbrainz().takes(Track::of(song)));
}

TEST(ScrobbleProblem, AnUntrustedCertificateHasARemedyForNodes) {
  const core::Error cause{core::Errc::kUnavailable, core::Message("pass --ca", "server_certificate_untrusted",
                                                                  {"https://a.invalid", "expired"})};
  const core::Message problem = unreachable(kBrainz, cause);
  EXPECT_TRUE(problem.contains("https://a.invalid: expired")) << problem;
  EXPECT_FALSE(problem.contains("--ca"));
}

TEST(ScrobbleTrack, StaysWithinWhatTheServicesAccept) {
  core::Song song;
  song.tags.title = std::string(999, 'a') + "ñ";
  song.tags.musicbrainz_recording = "not an id";
  song.tags.musicbrainz_release = "0f8a5c2e-1b3d-4e6f-8a9b-0c1d2e3f4a5b";
  const Track track = Track::of(song);
  EXPECT_EQ(track.title, std::string(999, 'a'));
  EXPECT_EQ(track.recording_mbid, "");
  EXPECT_EQ(track.release_mbid, song.tags.musicbrainz_release);
  EXPECT_EQ(Track::decode(track.encode()), track);
}

}  // namespace
}  // namespace kadenza::services::scrobbling
