// SPDX-License-Identifier: AGPL-3.0-or-later
// Responses with personal data that would not fit in memory at the limits.
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/thread_pool.hpp>

#include "server_fixture.hpp"
#include "services/accounts/local_accounts.hpp"
#include "services/accounts/user_manager.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_network.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::views {
namespace {

class LargeLists : public ServerFixture {
 protected:
  void SetUp() override {
    book =
        services::accounts::LocalAccounts::open({folder.path(), pool.get_executor(), &clock, {1, 8U << 10}})
            .value();
    manager = std::make_unique<services::accounts::UserManager>(
        *book,
        services::accounts::UserManager::Config{folder.path(), [] { return std::vector<std::string>(); }});
    ASSERT_TRUE(run(manager->add("ana", "account password", core::Role::kListener)));
    key = run(manager->add_app_password("ana", "phone")).value().password;
    ana = book->principal_of("ana").value();
    users = manager.get();
    listeners = &stored;
  }
  void TearDown() override {
    if (server) stop().get();
    work.clear();
    for (auto& thread : std::exchange(threads, {})) thread.join();
    server.reset();
    pool.join();
  }

  template <class T>
  T run(core::Task<T> task) {
    return core::spawn_future(pool.get_executor(), std::move(task)).get();
  }
  Response subsonic(const std::string& call) {
    return get("/rest/" + call + "&v=1.16.1&c=DSub&apiKey=" + key);
  }
  static std::size_t occurrences(std::string_view text, std::string_view part) {
    std::size_t count = 0;
    for (auto at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++count;
    return count;
  }

  static constexpr auto kNever = core::Deadline::max();
  testing::TemporaryFolder folder;
  boost::asio::thread_pool pool{1};
  std::unique_ptr<services::accounts::LocalAccounts> book;
  std::unique_ptr<services::accounts::UserManager> manager;
  std::string key;
  core::Principal ana;
  sim::MemoryDocumentStore disk;
  services::listeners::LocalStore store{disk, clock, 1};
  core::SeededRandom random{1};
  services::listeners::StoredListeners stored{
      {store, *library, clock, random, [this](std::string_view name) { return book->principal_of(name); }}};
};

TEST_F(LargeLists, StarredSongsAndTheExportAreStreamedWhole) {
  constexpr std::size_t kListedSongs = core::kPlaylistSongsMax + 1;
  std::vector<core::Mark> marks;
  marks.reserve(kListedSongs);
  for (std::size_t i = 0; i < kListedSongs; ++i)
    marks.push_back(
        {core::ItemRef::of(library->add(std::to_string(i) + std::string(800, 't'), {})), true, {}, {}});
  const core::Principal rest_user{"listener"};
  for (const auto& who : {ana, rest_user}) ASSERT_TRUE(run(stored.mark(who, marks, kNever)));
  start();

  const auto xml = subsonic("getStarred2?f=xml");
  EXPECT_TRUE(xml.chunked());
  EXPECT_EQ(occurrences(xml.body(), "<song "), kListedSongs);
  EXPECT_EQ(occurrences(xml.body(), "<starred2><song "), 1U);
  EXPECT_TRUE(xml.body().ends_with("/></starred2></subsonic-response>"));

  const auto jsonp = subsonic("getStarred2?f=jsonp&callback=f");
  const std::string_view text = jsonp.body();
  ASSERT_TRUE(text.starts_with("f(") && text.ends_with(");"));
  const auto starred = boost::json::parse(text.substr(2, text.size() - 4));
  EXPECT_EQ(starred.at_pointer("/subsonic-response/starred2/song").as_array().size(), kListedSongs);

  const auto exported = get("/api/v1/me/export", "", "listener");
  EXPECT_TRUE(exported.chunked());
  EXPECT_EQ(object(exported).at("songs").as_array().size(), kListedSongs);
}

TEST_F(LargeLists, LinksToALongPlaylistAreAllListedWithALimitedNumberOfSongs) {
  core::PlaylistEdit content;
  content.name = "Long";
  content.add.assign(2'500, library->add("Song", {}));
  const auto item = core::ItemRef::of(run(stored.create_playlist(ana, content, kNever)).value().info.id);
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(run(stored.create_share(ana, {item}, {}, kNever)));
  start();

  const auto answer = boost::json::parse(subsonic("getShares?f=json").body());
  std::vector<std::size_t> sizes;
  for (const auto& share : answer.at_pointer("/subsonic-response/shares/share").as_array())
    sizes.push_back(share.at("entry").as_array().size());
  EXPECT_EQ(sizes, (std::vector<std::size_t>{2'500, 2'500, 2'500, 2'500, 2'500, 2'500, 2'500, 2'490, 10}));
}

class CutOffWrites : public LargeLists {
 protected:
  CutOffWrites() { network = &cluster; }

  testing::FakeNetwork cluster;
  const std::string known = library->add("Known", {}).text();
  const std::string unknown = core::sha256("unknown").text();
};

TEST_F(CutOffWrites, AQuorumThatReturnsDuringTheRequestProvesNoAbsence) {
  library->refuse = [this](std::string_view) {
    cluster.quorum = true;
    return std::optional<core::Error>();
  };
  start();
  const auto plays = R"({"plays":[{"song":")" + known + R"("},{"song":")" + unknown + R"("}]})";
  cluster.quorum = false;
  EXPECT_EQ(post("/api/v1/me/plays", plays).result_int(), 503U);
  ASSERT_TRUE(cluster.quorum);
  EXPECT_EQ(post("/api/v1/me/plays", plays).result_int(), 204U);
  cluster.quorum = false;
  EXPECT_EQ(subsonic("star?id=" + known + "&id=" + unknown).result_int(), 503U);
  EXPECT_TRUE(subsonic("star?id=" + unknown).body().contains(R"(code="70")"));
}

using ShareFlood = LargeLists;

TEST_F(ShareFlood, OfOneAddressLeavesRoomForOtherVisitorsAndUsers) {
  options.limits.share_requests_per_address = 2;
  const auto song = library->add("Long", std::string(8'000'000, 'a'));
  const auto share = run(stored.create_share(ana, {core::ItemRef::of(song)}, {}, kNever)).value();
  start();
  std::list<testing::HttpClient> stalled;
  for (int i = 0; i < 2; ++i) {
    auto& client = stalled.emplace_back(port(), testing::HttpClient::Options{.receive_buffer = 8192});
    client.send(
        request("GET", "/api/v1/shared/songs/" + song.text() + "/audio?token=" + share.token, "", ""));
    client.receive();
  }
  const auto list = "/api/v1/shared?token=" + share.token;
  EXPECT_EQ(get(list, "", "").result_int(), 429U);
  EXPECT_EQ(get(list, "X-Forwarded-For: 203.0.113.1\r\n", "").result_int(), 200U);
  EXPECT_EQ(get("/api/v1/songs/" + song.text()).result_int(), 200U);
  stalled.back().reset();
  EXPECT_TRUE(eventually([&] { return get(list, "", "").result_int() == 200; }));
}

}  // namespace
}  // namespace kadenza::views
