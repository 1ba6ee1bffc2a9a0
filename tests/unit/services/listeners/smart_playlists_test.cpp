// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "rules/smart/nsp.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"
#include "support/manual_clock.hpp"

namespace kadenza::services::listeners {
namespace {

using namespace std::chrono_literals;

class SmartPlaylistsTest : public ::testing::Test {
 protected:
  static constexpr auto kNoDeadline = core::Deadline::max();

  /// Has a catalogue of its own.
  struct Node {
    Node(SmartPlaylistsTest& test, crdt::Writer writer)
        : store(test.disk, test.clock, writer),
          random(writer),
          listeners({store, library, test.clock, random, nullptr}) {}

    testing::FakeLibrary library;
    LocalStore store;
    core::SeededRandom random;
    StoredListeners listeners;
  };

  template <class T>
  T await(core::Task<T> task) {
    clock.elapsed += 1ms;
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }

  /// Four songs with the titles A to D, which the two nodes get in opposite orders.
  SmartPlaylistsTest() {
    a.tags.year = 1985;
    a.tags.genres = {"Rock", "Pop"};
    a.tags.track = 2;
    a.owner = ana.key();
    b.tags.year = 1989;
    b.tags.genres = {"Hard Rock"};
    b.tags.track = 1;
    b.tags.replay_gain.track_gain = 0;
    b.owner = "ana another-account";
    c.tags.year = 2001;
    c.tags.artists = {"Ángel", "Zoe"};
    c.tags.original_date = "1970-05";
    c.first_stored = clock.wall_now() - 72h;
    c.owner = ben.key();
    d.tags.performers = {"Teo Lind (violin)"};
    for (const auto* song : {&a, &b, &c, &d}) one.library.add(*song, {});
    for (const auto* song : {&d, &c, &b, &a}) other.library.add(*song, {});
  }

  /// The titles, or the id of the error.
  static std::string shown(const core::Result<core::Playlist>& playlist) {
    if (!playlist) return std::string(playlist.error().detail.id());
    std::string text;
    for (const auto& entry : playlist->entries) text += entry.song.tags.title;
    return text;
  }
  static std::string all(const std::string& rules, const std::string& more = "") {
    return R"({"all":[)" + rules + "]" + more + "}";
  }
  static std::string in(const core::PlaylistId& id) {
    return R"({"inPlaylist":{"id":")" + id.text() + "\"}}";
  }

  std::string preview(const std::string& rules, const std::string& more = "") {
    return shown(await(one.listeners.preview_playlist(ana, all(rules, more), 100, kNoDeadline)));
  }
  core::Result<core::Playlist> create(const core::Principal& who, const std::string& rules,
                                      core::Visibility visibility = core::Visibility::kPrivate) {
    core::PlaylistEdit content;
    content.name = "Smart";
    content.visibility = visibility;
    content.rules = rules;
    return await(one.listeners.create_playlist(who, content, kNoDeadline));
  }
  core::PlaylistId ordinary(const core::Principal& who, const core::Song& song) {
    core::PlaylistEdit content;
    content.name = "Mix";
    content.add = {song.id};
    return await(one.listeners.create_playlist(who, content, kNoDeadline)).value().info.id;
  }
  std::string edited(const core::Principal& who, const core::PlaylistId& id, const core::PlaylistEdit& edit) {
    return shown(await(other.listeners.edit_playlist(who, id, edit, kNoDeadline)));
  }
  std::string read(Node& node, const core::Principal& who, const core::PlaylistId& id) {
    return shown(await(node.listeners.playlist(who, id, kNoDeadline)));
  }
  void love(const core::Principal& who, const core::Song& song, std::uint8_t rating = 0) {
    const core::Mark mark{core::ItemRef::of(song.id), true, rating, {}};
    ASSERT_TRUE(await(one.listeners.mark(who, {mark}, kNoDeadline)));
  }
  void play(const core::Song& song, std::chrono::days ago) {
    const core::Play played{song.id, clock.wall_now() - ago};
    ASSERT_TRUE(await(one.listeners.add_plays(ana, {played}, kNoDeadline)));
  }

  const core::Principal ana{"ana", core::Role::kListener, "id1"}, ben{"ben"};
  testing::ManualClock clock;
  sim::MemoryDocumentStore disk;
  Node one{*this, 1}, other{*this, 2};
  core::Song a = testing::make_song("A", "The Gulls", "Studio", "1");
  core::Song b = testing::make_song("B", "The Gulls", "Studio", "22");
  core::Song c = testing::make_song("C", "Ángel feat. Zoe", "It’s 100% Live", "333");
  core::Song d = testing::make_song("D", "Them", "", "4444");
};

TEST_F(SmartPlaylistsTest, TagRules) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "ABCD"},
      {R"({"is":{"genre":"rock"}})", "A"},
      {R"({"isNot":{"genre":"Pop"}})", "BCD"},
      {R"({"contains":{"genre":"ROCK"}})", "AB"},
      {R"({"notContains":{"genre":"rock"}})", "CD"},
      {R"({"contains":{"genre":"rock\npop"}})", ""},
      {R"({"startsWith":{"artist":"The "}})", "AB"},
      {R"({"endsWith":{"genre":"op"}})", "A"},
      {R"({"is":{"artist":"ÁNGEL"}})", "C"},
      {R"({"is":{"performer":"Teo Lind"}})", "D"},
      {R"({"contains":{"album":"it's 100%"}})", "C"},
      {R"({"contains":{"album":"_"}})", ""},
      {R"({"is":{"album":""}})", "D"},
      {R"({"isMissing":{"genre":true}})", "CD"},
      {R"({"isMissing":{"year":false}})", "ABC"},
      {R"({"isPresent":{"rgtrackgain":true}})", "B"},
      {R"({"inTheRange":{"year":[1985,"1989"]}})", "AB"},
      {R"({"inTheRange":{"year":[1989,1989]}})", "B"},
      {R"({"inTheRange":{"year":[1989,1985]}})", "smart_range_reversed"},
      {R"({"inTheRange":{"dateadded":["2027-01-12","2027-01-11"]}})", "smart_range_reversed"},
      {R"({"gt":{"year":1985}},{"lt":{"year":2001}})", "B"},
      {R"({"any":[{"is":{"year":2001}},{"all":[{"gt":{"size":1}},{"is":{"album":"Studio"}}]}]})", "BC"},
      {R"({"before":{"originaldate":"1970-05-02"}})", "C"},
      {R"({"is":{"dateadded":"2027-01-12"}})", "C"},
      {R"({"inTheRange":{"dateadded":["2027-01-01","2027-01-12"]}})", "C"},
      {R"({"inTheLast":{"dateadded":3}})", "C"},
      {R"({"inTheLast":{"dateadded":2}})", ""},
      {R"({"is":{"addedbyme":true}})", "A"},
      {R"({"is":{"addedby":"ana"}})", "AB"},
      {R"({"is":{"albumsongcount":2}},{"is":{"albumsize":3}})", "AB"},
  };
  for (const auto& [rules, titles] : cases) EXPECT_EQ(preview(rules), titles) << rules;
}

TEST_F(SmartPlaylistsTest, RulesOnStarsRatingsAndPlays) {
  love(ana, a, 5);
  love(ben, d, 5);
  play(b, std::chrono::days(400));
  play(b, std::chrono::days(500));
  play(c, std::chrono::days(1));
  EXPECT_EQ(preview(R"({"is":{"loved":"true"}})"), "A");
  EXPECT_EQ(preview(R"({"lt":{"rating":1}})"), "BCD");
  EXPECT_EQ(preview(R"({"notInTheLast":{"lastplayed":"365"}})"), "ABD");
  EXPECT_EQ(preview(R"({"before":{"lastplayed":"2026-06-01"}})"), "B");
  EXPECT_EQ(preview(R"({"is":{"albumplaycount":2}})"), "AB");
  EXPECT_EQ(preview(R"({"inTheLast":{"artistlastplayed":7}})"), "C");
  EXPECT_EQ(preview("", R"(,"sort":"-playcount,title")"), "BCAD");
  EXPECT_EQ(preview("", R"(,"sort":"lastplayed,title")"), "ADBC");
}

TEST_F(SmartPlaylistsTest, EachOfManySongsHasItsOwnRating) {
  EXPECT_EQ(preview(R"({"gt":{"rating":0}})"), "");
  std::vector<core::Mark> marks;
  std::vector<std::string> titles(6);
  for (std::size_t i = 100; i < 400; ++i) {
    const auto title = std::to_string(i);
    const auto rating = static_cast<std::uint8_t>(i % titles.size());
    marks.push_back({core::ItemRef::of(one.library.add(title, {})), std::nullopt, rating, {}});
    titles[rating] += title;
  }
  ASSERT_TRUE(await(one.listeners.mark(ana, marks, kNoDeadline)));
  titles[0] += "ABCD";
  for (std::size_t rating = 0; rating < titles.size(); ++rating)
    EXPECT_EQ(preview(R"({"is":{"rating":)" + std::to_string(rating) + "}}"), titles[rating]);
}

TEST_F(SmartPlaylistsTest, SortLimitAndOffset) {
  EXPECT_EQ(preview("", R"(,"sort":"artist")"), "CBAD")
      << "accents do not count, and an album keeps its order";
  EXPECT_EQ(preview("", R"(,"sort":"-year","order":"desc")"), "DABC");
  EXPECT_EQ(preview("", R"(,"offset":1,"limit":2)"), "BC");
  EXPECT_EQ(preview("", R"(,"offset":9)"), "");
  EXPECT_EQ(preview("", R"(,"limitPercent":50)"), "AB");
  EXPECT_EQ(preview("", R"(,"limitPercent":1)"), "A");
  EXPECT_EQ(preview("", R"(,"limitPercent":1,"limit":3)"), "ABC");
  const auto first = await(one.listeners.preview_playlist(ana, all("", R"(,"limit":3)"), 1, kNoDeadline));
  EXPECT_EQ(shown(first), "A");
  EXPECT_EQ(first->info.song_count, 3U);
  EXPECT_EQ(first->matched, 4U);
}

TEST_F(SmartPlaylistsTest, FollowsTheCatalogueAndLeavesOutMissingSongs) {
  const auto id = create(ana, all(R"({"lt":{"year":1990}})")).value().info.id;
  EXPECT_EQ(read(one, ana, id), "ABD");
  a.tags.year = 1995;
  d.missing = true;
  for (const auto* song : {&a, &d}) one.library.add(*song, {});
  one.library.add("E", {});
  EXPECT_EQ(read(one, ana, id), "BE");
  EXPECT_EQ(await(other.listeners.playlists(ana, kNoDeadline)).value().at(0).song_count, 2U);
  EXPECT_EQ(preview(R"({"is":{"missing":true}})"), "D");
  EXPECT_EQ(preview(R"({"is":{"albumsongcount":2}})"), "AB");
}

TEST_F(SmartPlaylistsTest, ARandomOrderIsTheSameOnEveryNodeAndLastsADay) {
  for (int i = 0; i < 30; ++i) {
    one.library.add(std::to_string(i) + " ", {});
    other.library.add(std::to_string(29 - i) + " ", {});
  }
  const std::string settings = R"(,"sort":"random","limit":10)";
  const auto id = create(ana, all("", settings), core::Visibility::kShared).value().info.id;
  const auto today = read(one, ana, id);
  EXPECT_EQ(preview("", settings), today);
  clock.elapsed += 15h;
  EXPECT_EQ(read(other, ben, id), today);
  clock.elapsed += 2h;
  EXPECT_NE(read(one, ana, id), today);
  EXPECT_EQ(read(one, ana, id), read(other, ben, id));
  const auto hourly = preview("", settings + R"(,"refreshDelay":"1h")");
  clock.elapsed += 1h;
  EXPECT_NE(preview("", settings + R"(,"refreshDelay":"1h")"), hourly);
}

TEST_F(SmartPlaylistsTest, UsesItsOwnersDataAndTakesNoSongs) {
  love(ana, a);
  love(ben, b);
  const auto info =
      create(ana, all(R"({"is":{"loved":true}})"), core::Visibility::kCollaborative).value().info;
  EXPECT_EQ(info.visibility, core::Visibility::kShared);
  EXPECT_FALSE(info.editable);
  EXPECT_EQ(read(other, ben, info.id), "A");
  love(ana, c);
  EXPECT_EQ(read(other, ben, info.id), "AC");

  core::PlaylistEdit songs, rules, hide;
  songs.add = {d.id};
  rules.rules = all(R"({"is":{"loved":false}})");
  hide.visibility = core::Visibility::kPrivate;
  EXPECT_EQ(edited(ana, info.id, songs), "smart_playlist_read_only");
  EXPECT_EQ(edited(ben, info.id, rules), "smart_playlist_read_only");
  EXPECT_EQ(edited(ana, info.id, rules), "BD");
  EXPECT_EQ(edited(ana, info.id, hide), "BD");
  EXPECT_EQ(read(one, ben, info.id), "playlist_not_found");
  const auto listed = await(one.listeners.playlists(ana, kNoDeadline)).value().at(0);
  EXPECT_TRUE(listed.smart);
  EXPECT_EQ(listed.song_count, 2U);
  EXPECT_EQ(edited(ana, ordinary(ana, a), rules), "playlist_not_smart");
}

TEST_F(SmartPlaylistsTest, RefersOnlyToPlaylistsThatItsOwnerCanRead) {
  love(ben, c);
  const auto bens = create(ben, all(R"({"is":{"loved":true}})"), core::Visibility::kShared).value().info.id;
  const auto last = create(ana, all("", R"(,"sort":"-title","limit":1)")).value().info.id;
  EXPECT_EQ(preview(in(ordinary(ana, b))), "B");
  EXPECT_EQ(preview(in(ordinary(ben, b))), "");
  EXPECT_EQ(preview(in(bens)), "C");
  EXPECT_EQ(preview(R"({"notInPlaylist":{"id":")" + last.text() + "\"}}"), "ABC");
  ASSERT_TRUE(await(one.listeners.remove_playlist(ana, last, kNoDeadline)));
  EXPECT_EQ(preview(in(last)), "");
}

TEST_F(SmartPlaylistsTest, CyclesAndLongChainsAreRefusedButEndWhenStored) {
  const std::string is_a = R"({"is":{"title":"A"}})";
  const auto first = create(ana, all(is_a)).value().info.id;
  std::vector chain{first};
  for (std::size_t i = 0; i < rules::smart::kPlaylistDepthMax; ++i)
    chain.push_back(create(ana, all(in(chain.back()))).value().info.id);
  EXPECT_EQ(read(other, ana, chain.back()), "A");
  EXPECT_EQ(shown(create(ana, all(in(chain.back())))), "smart_references_too_many");

  core::PlaylistEdit cycle;
  cycle.rules = R"({"any":[)" + is_a + "," + in(chain[1]) + "]}";
  EXPECT_EQ(edited(ana, first, cycle), "smart_playlist_cycle");
  // As a concurrent edit through another node would.
  const Store::Change change = [&](Document& document, const NextStamp& next) {
    document.fields.put("rules", *cycle.rules, next());
    return core::Result<void>();
  };
  ASSERT_TRUE(await(other.store.edit(playlist_document(first), change, kNoDeadline)));
  EXPECT_EQ(read(one, ana, first), "A");
  EXPECT_EQ(read(one, ana, chain[1]), "A");
}

TEST(Nsp, IsReadAsPeopleWriteItAndWrittenInOneForm) {
  std::vector<core::PlaylistInfo> known(1);
  known[0].name = "Road Trip";
  const auto file = rules::smart::parse_nsp(
      "\xef\xbb\xbf"
      R"({"Name":"80s","public":1, /* why */ "ANY":[
        {"IS":{"Loved":"true"}}, {"is":{"album":1989}}, {"lt":{"rgtrackgain":-1.25}}, {"isPresent":{"bpm":0}},
        {"all":[{"inTheRange":{"lastPlayed":["2020","2021-02-03"]}}, {"inPlaylist":{"path":"..\\road trip.m3u"}}]},
      ],"sort":" +Year, -title","order":"DESC","limit":"25","refreshDelay":"1h30m"} // end)",
      known);
  ASSERT_TRUE(file) << file.error().detail;
  EXPECT_EQ(file->name, "80s");
  EXPECT_TRUE(file->is_public);
  const auto expected =
      R"({"any":[{"is":{"loved":true}},{"is":{"album":"1989"}},{"lt":{"rgtrackgain":-1.25}},)"
      R"({"isMissing":{"bpm":true}},{"all":[{"inTheRange":{"lastplayed":["2020-01-01","2021-02-03"]}},)"
      R"({"inPlaylist":{"id":")" +
      known[0].id.text() + R"("}}]}],"sort":"-year,title","limit":25,"refreshDelay":"90m"})";
  EXPECT_EQ(rules::smart::to_json(file->rules), expected);
  EXPECT_EQ(rules::smart::canonical_rules(rules::smart::write_nsp(*file)).value(), expected);
}

TEST(Nsp, RefusesWhatItCannotKeepByName) {
  std::string deep = R"({"is":{"year":1}})";
  for (std::size_t i = 0; i <= rules::smart::kGroupDepthMax; ++i) deep.insert(0, R"({"all":[)").append("]}");
  std::string many = R"({"any":[)";
  for (std::size_t i = 0; i <= rules::smart::kRulesMax; ++i) many += R"({"is":{"year":1}},)";
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"({"all":[{"contains":{"filepath":"x"}}]})", "no field “filepath”"},
      {R"({"all":[],"sort":"title; DROP TABLE songs"})", "no field “title; DROP TABLE songs”"},
      {R"({"all":[{"like":{"title":"x"}}]})", "no operator “like”"},
      {R"({"all":[{"contains":{"year":"19"}}]})", "“contains” does not apply to the field “year”"},
      {R"({"all":[{"is":{"year":1,"bpm":2}}]})", "one operator and one field"},
      {R"({"all":[{"gt":{"rating":"nan"}}]})", "“rating” has an invalid value"},
      {R"({"all":[{"after":{"dateadded":"2023-02-30"}}]})", "“dateadded” has an invalid value"},
      {R"({"all":[{"inPlaylist":{"id":"dVX0hgcj4JJFjTs66xpEqI"}}]})", "“dVX0hgcj4JJFjTs66xpEqI”"},
      {R"({"all":[],"limt":5})", "no setting “limt”"},
      {R"({"all":[],"limitPercent":101})", "“limitPercent”"},
      {R"({"all":[],"refreshDelay":"soon"})", "“refreshDelay”"},
      {R"({"any":[]})", "“any” has an invalid value"},
      {R"({"name":"x"})", "exactly one list"},
      {"#EXTM3U", "not a JSON object"},
      {"{\n\"all\":[]\n\"limit\":1\n}\n", "near line 3."},
      {deep, "limits"},
      {many + "]}", "limits"},
      {std::string(50'000, '['), "limits"},
  };
  for (const auto& [text, error] : cases) {
    const auto file = rules::smart::canonical_rules(text);
    ASSERT_FALSE(file) << text;
    EXPECT_THAT(std::string(file.error().detail), ::testing::HasSubstr(error));
  }
}

}  // namespace
}  // namespace kadenza::services::listeners
