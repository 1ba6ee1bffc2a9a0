// SPDX-License-Identifier: AGPL-3.0-or-later
// The budgets that bound memory across requests.
#include <atomic>
#include <list>

#include <boost/asio/steady_timer.hpp>
#include <poll.h>

#include "core/await_tuple.hpp"
#include "core/semaphore.hpp"
#include "unit/views/server_fixture.hpp"

namespace kadenza::views {
namespace {

class Admission : public ServerFixture {
 protected:
  Admission() {
    library->refuse = [this](std::string_view call) {
      if (call == "cover" || call == "songs") ++calls;
      return std::optional<core::Error>();
    };
  }

  std::string add_cover(const std::string& name) {
    auto song = testing::make_song(name, "Artist", "Album", name);
    song.cover = core::sha256(name);
    return std::string("/api/v1/songs/").append(library->add(song, name).text()).append("/cover");
  }

  testing::HttpClient& send(const std::string& text) {
    auto& client = clients.emplace_back(port(), testing::HttpClient::Options{.receive_buffer = 64 * 1024});
    client.send(text);
    return client;
  }

  /// Holds the first counted library call, and no other, until `held` is cleared.
  core::Task<void> hold_first_call() {
    if (calls == 0 || entered.exchange(true)) co_return;
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
    while (held) {
      timer.expires_after(std::chrono::milliseconds(1));
      co_await timer.async_wait(core::kAwaitTuple);
    }
  }

  void expect_one_at_a_time(const std::string& first, const std::string& second) {
    options.timeouts.call = std::chrono::milliseconds(50);
    library->delay = [this] { return hold_first_call(); };
    start();
    auto& running = send(request("GET", first));
    EXPECT_TRUE(eventually([&] { return entered.load(); }));
    EXPECT_EQ(get(second).result_int(), 503U);
    EXPECT_EQ(calls, 1);
    held = false;
    EXPECT_EQ(running.read_response()->result_int(), 200U);
    EXPECT_EQ(get(second).result_int(), 200U);
  }

  std::atomic<int> calls{0};
  std::atomic<bool> entered{false}, held{true};
  std::list<testing::HttpClient> clients;
};

TEST_F(Admission, CoverLoadsAreLimited) {
  options.limits.cover_loads = 1;
  expect_one_at_a_time(add_cover("a"), add_cover("b"));
}

TEST_F(Admission, QueriesAreLimited) {
  options.limits.queries = 1;
  expect_one_at_a_time("/api/v1/songs", "/api/v1/songs");
}

TEST_F(Admission, ReadersShareACoverAndOtherCoversWaitForItsMemory) {
  library->image.bytes.resize(6'000'000);
  options.limits.unread_bytes = 12'000'000;
  const auto first = add_cover("a"), second = add_cover("b");
  start();
  auto& stalled = send(request("GET", first));
  stalled.receive();
  EXPECT_EQ(get(first).body().size(), 6'000'000U);
  EXPECT_EQ(calls, 1);

  auto& waiting = send(request("GET", second));
  ASSERT_TRUE(eventually([&] { return calls == 2; }));
  pollfd readable{waiting.fd(), POLLIN, 0};
  EXPECT_EQ(::poll(&readable, 1, 100), 0);
  EXPECT_EQ(get("/api/v1/albums").result_int(), 200U);
  stalled.reset();
  EXPECT_EQ(waiting.read_response()->body().size(), 6'000'000U);
}

TEST_F(Admission, UnreadListsAreLimited) {
  options.limits.unread_bytes = 9'000'000;
  library->add(std::string(4'000'000, 't'), "a");
  start();
  auto& stalled = send(request("GET", "/api/v1/songs"));
  stalled.receive();
  EXPECT_EQ(get("/api/v1/songs").result_int(), 503U);
  stalled.reset();
  EXPECT_TRUE(eventually([&] { return get("/api/v1/songs").result_int() == 200; }));
}

TEST_F(Admission, LargeBodiesAreLimitedAndDoNotBlockSmallOnes) {
  options.limits.large_json_bodies = 1;
  options.timeouts.call = std::chrono::milliseconds(50);
  start();
  send(request("POST", "/api/v1/session", "Content-Length: 60000\r\nExpect: 100-continue\r\n")).receive();
  EXPECT_EQ(post("/api/v1/session", std::string(60'000, ' ')).result_int(), 503U);
  EXPECT_EQ(post("/api/v1/session", R"({"user":"a","password":"b"})").result_int(), 401U);
}

TEST_F(Admission, FieldsAndParametersAreCounted) {
  start();
  std::string fields;
  for (int i = 0; i < 200; ++i) fields += "a:\r\n";
  EXPECT_EQ(get("/healthz", fields).result_int(), 431U);
  EXPECT_EQ(get(std::string("/healthz?").append(200, '&')).result_int(), 400U);
}

TEST_F(Admission, AnUploadHasTimeToReplicateOverASlowSharedLink) {
  start();
  std::string body = "SONG\nTitle\nArtist\nAlbum\n";
  body.resize(4'000'000);
  const auto began = clock.now();
  ASSERT_EQ(post("/api/v1/songs", body).result_int(), 201U);
  const std::chrono::seconds two_copies_of_every_upload(2 * options.limits.uploads * body.size() / 62'500);
  EXPECT_TRUE(library->finish_deadline.load() > began + two_copies_of_every_upload);
}

core::Task<void> acquire_and_record(core::Semaphore& semaphore, std::size_t units,
                                    std::vector<std::size_t>& order) {
  const auto permit = co_await semaphore.acquire(std::chrono::hours(1), units);
  order.push_back(permit ? units : 0);
}

TEST(SemaphoreTest, SmallRequestsDoNotOvertakeALargeOne) {
  boost::asio::io_context io;
  core::Semaphore semaphore(4);
  std::vector<std::size_t> order;
  auto held = semaphore.try_acquire(2);
  auto large = core::spawn_future(io.get_executor(), acquire_and_record(semaphore, 4, order));
  auto small = core::spawn_future(io.get_executor(), acquire_and_record(semaphore, 1, order));
  io.poll();
  EXPECT_TRUE(order.empty());
  held.reset();
  io.run();
  large.get();
  small.get();
  EXPECT_EQ(order, (std::vector<std::size_t>{4, 1}));
  EXPECT_TRUE(semaphore.try_acquire(4));
}

}  // namespace
}  // namespace kadenza::views
