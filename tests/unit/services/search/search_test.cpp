// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <csignal>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include "services/search/posting_lists.hpp"
#include "services/search/query_plan.hpp"
#include "services/search/scoring.hpp"
#include "services/search/seen_rows.hpp"
#include "services/search/terms.hpp"
#include "unit/services/search/search_fixture.hpp"

namespace kadenza::services::search {
namespace {

using core::Errc;
using core::SearchRequest;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

TEST_F(SearchTest, FindsSongsAlbumsAndArtistsSeparately) {
  put({{.title = "Yesterday", .artist = "The Beatles", .album = "Help!"}});
  EXPECT_THAT(songs("help"), ElementsAre("Yesterday"));
  EXPECT_THAT(albums("help"), ElementsAre("Help!"));
  EXPECT_THAT(artists("help"), IsEmpty());
  EXPECT_THAT(artists("beatles"), ElementsAre("The Beatles"));
  EXPECT_THAT(albums("beatles"), ElementsAre("Help!"));
}

TEST_F(SearchTest, FindsEveryWordInAnyField) {
  put({{.title = "Yesterday", .artist = "The Beatles", .album = "Help!"},
       {.title = "Yesterday", .artist = "Boyz II Men", .album = "II"}});
  EXPECT_EQ(search("help yesterday beat").songs.size(), 1);
  EXPECT_EQ(search("yesterday").songs.size(), 2);
  EXPECT_EQ(tier_in(search("yesterday polka").songs.at(0).score)->rewrite, Rewrite::kWordDropped);
  EXPECT_THAT(songs("yesterday polka waltz"), IsEmpty());
}

TEST_F(SearchTest, FindsTheSameWordInSongsThatCameAfterASearch) {
  put({{.title = "Yesterday", .artist = "The Beatles", .album = "Help!"}});
  EXPECT_THAT(songs("help"), ElementsAre("Yesterday"));
  put({{.title = "Ticket to Ride", .artist = "The Beatles", .album = "Help!"}});
  EXPECT_THAT(songs("help"), ElementsAre("Ticket to Ride", "Yesterday"));
  EXPECT_THAT(songs("ticket"), ElementsAre("Ticket to Ride"));
}

TEST_F(SearchTest, ShowsAnAlbumAsItIsAfterTheLastWrite) {
  put({{.title = "Yesterday", .artist = "The Beatles", .album = "Help!"}});
  EXPECT_EQ(search("help").albums.at(0).item.song_count, 1);
  put({{.title = "Ticket to Ride", .artist = "The Beatles", .album = "Help!"}});
  EXPECT_EQ(search("help").albums.at(0).item.song_count, 2);
}

TEST_F(SearchTest, KeepsTheOrderOfRowsOfWhichItHasReadSomeBefore) {
  put({{.title = "Help one"}, {.title = "Help two"}, {.title = "Help three"}, {.title = "Help four"}});
  EXPECT_THAT(songs("two"), ElementsAre("Help two"));
  EXPECT_THAT(songs("four"), ElementsAre("Help four"));
  EXPECT_THAT(songs("help"), ElementsAre("Help four", "Help three", "Help two", "Help one"));
}

TEST_F(SearchTest, RemembersFewRowsWithLongNames) {
  std::string name;
  for (int i = 0; i < 10'000; ++i) name += "la ";
  std::vector<core::Song> by_many;
  for (int i = 0; i < 8; ++i)
    by_many.push_back(sample_song({.title = "Song", .artist = name + std::to_string(i)}));
  add(by_many);
  const auto changes = rows.changes(0, 100).value();
  std::vector<catalogue::Position> positions;
  for (const auto& row : changes.artists) positions.push_back(row.position);

  SeenRows seen(rows);
  const std::weak_ptr first = seen.at({}, {}, positions).value().artists.front();
  EXPECT_TRUE(first.expired());
}

TEST(PostingLists, WhatWasALongListInTheCommitBeforeMayBeGone) {
  const Xapian::WritableDatabase empty("", Xapian::DB_BACKEND_INMEMORY);
  KeptLists kept(PostingLists::kKeptDocumentsMax);
  kept.put("love", nullptr);
  EXPECT_FALSE(PostingLists(empty, kept).open("love"));
}

TEST_F(SearchTest, FindsWhileTyping) {
  put({{.title = "Bohemian Rhapsody", .artist = "Queen", .album = "A Night at the Opera"}});
  const std::string typed = "bohemian rhapsody queen";
  for (std::size_t length = 1; length <= typed.size(); ++length)
    EXPECT_THAT(songs(typed.substr(0, length)), ElementsAre("Bohemian Rhapsody")) << typed.substr(0, length);
  EXPECT_EQ(tier_in(search("boh rhapsody").songs.at(0).score)->rewrite, Rewrite::kAllPrefixes);
}

TEST_F(SearchTest, IgnoresAccentsAndCaseInAllScripts) {
  put({{.title = "Corazón Espinado", .artist = "Maná"},
       {.title = "Группа крови", .artist = "Кино"},
       {.title = "Тёмная ночь", .artist = "Бернес"},
       {.title = "Ζορμπάς", .artist = "Θεοδωράκης"},
       {.title = "東京ナイト", .artist = "山下達郎"},
       {.title = "Straßenbande", .artist = "Größe"},
       {.title = "강남스타일", .artist = "싸이"}});
  EXPECT_THAT(songs("corazon"), ElementsAre("Corazón Espinado"));
  EXPECT_THAT(songs("CORAZÓN MANA"), ElementsAre("Corazón Espinado"));
  EXPECT_THAT(songs("группа КИНО"), ElementsAre("Группа крови"));
  EXPECT_THAT(songs("темная"), ElementsAre("Тёмная ночь"));
  EXPECT_THAT(songs("ζορμπας"), ElementsAre("Ζορμπάς"));
  EXPECT_THAT(songs("京"), ElementsAre("東京ナイト"));
  EXPECT_THAT(songs("東京ないと"), ElementsAre("東京ナイト"));
  EXPECT_THAT(songs("ﾅｲﾄ 達郎"), ElementsAre("東京ナイト"));
  EXPECT_THAT(songs("strassenb"), ElementsAre("Straßenbande"));
  EXPECT_THAT(songs("강남"), ElementsAre("강남스타일"));
}

TEST_F(SearchTest, FindsWrittenWithOrWithoutPunctuation) {
  put({{.title = "Thunderstruck", .artist = "AC/DC"},
       {.title = "L'amour toujours", .artist = "Gigi D'Agostino"}});
  EXPECT_THAT(songs("acdc"), ElementsAre("Thunderstruck"));
  EXPECT_THAT(songs("ac/dc"), ElementsAre("Thunderstruck"));
  EXPECT_THAT(songs("amour"), ElementsAre("L'amour toujours"));
}

TEST_F(SearchTest, AWordForTheSymbolFindsTheSymbol) {
  put({{.title = "The Boxer", .artist = "Simon & Garfunkel"},
       {.title = "Rock & Roll", .artist = "Led Zeppelin"},
       {.title = "Rock and Roll", .artist = "The Velvet Underground"},
       {.title = "Rock", .artist = "Andy"}});
  for (const auto* typed :
       {"simon and garfunkel", "simon y garfunkel", "simon & garfunkel", "simon und garf"})
    EXPECT_THAT(songs(typed), ElementsAre("The Boxer")) << typed;
  EXPECT_THAT(songs("rock and roll"), ElementsAre("Rock and Roll", "Rock & Roll")) << "as typed first";
  EXPECT_THAT(songs("rock & roll"), ElementsAre("Rock & Roll", "Rock and Roll"));
  EXPECT_THAT(songs("rock n roll"), UnorderedElementsAre("Rock & Roll", "Rock and Roll"));
  EXPECT_THAT(songs("rock and"), UnorderedElementsAre("Rock and Roll", "Rock")) << "still being typed";
  EXPECT_THAT(songs("and"), UnorderedElementsAre("Rock and Roll", "Rock"));
}

TEST_F(SearchTest, ForgivesOneErrorFromFourLettersAndTwoFromEight) {
  put({{.title = "Yesterday", .artist = "Beatles"},
       {.title = "Moon", .artist = "Sufjan"},
       {.title = "Sky", .artist = "X"}});
  EXPECT_THAT(songs("baetles"), ElementsAre("Yesterday"));
  EXPECT_THAT(songs("beetles"), ElementsAre("Yesterday"));
  EXPECT_THAT(songs("beettles yesterday"), ElementsAre("Yesterday"));
  EXPECT_THAT(songs("bxxtles"), IsEmpty());
  EXPECT_THAT(songs("yestreday"), ElementsAre("Yesterday"));
  EXPECT_THAT(songs("yxsterdxy"), ElementsAre("Yesterday"));
  EXPECT_THAT(songs("yxstxrdxy"), IsEmpty());
  EXPECT_THAT(songs("mooon"), ElementsAre("Moon"));
  EXPECT_THAT(songs("sku"), IsEmpty());
  EXPECT_THAT(songs("yestird"), ElementsAre("Yesterday")) << "errors in a word that is still being typed";
  EXPECT_THAT(artists("baetles"), ElementsAre("Beatles"));
}

TEST_F(SearchTest, OrdersByTierThenFieldThenNewest) {
  put({{.title = "Alpha", .artist = "A", .album = "Beat"},
       {.title = "Alpha", .artist = "Beat", .album = "C"},
       {.title = "Old Beat", .artist = "A", .album = "C"},
       {.title = "New Beat", .artist = "A", .album = "C"},
       {.title = "Beat", .artist = "A", .album = "C"},
       {.title = "Beatles", .artist = "A", .album = "C"},
       {.title = "Gamma", .artist = "Beaten", .album = "C"},
       {.title = "Bear", .artist = "A", .album = "C"}});
  const auto found = search("beat").songs;
  std::vector<std::string> order;
  for (const auto& match : found) order.push_back(match.item.tags.title + "/" + match.item.tags.artist);
  EXPECT_THAT(order, ElementsAre("Beat/A", "New Beat/A", "Old Beat/A", "Alpha/Beat", "Alpha/A", "Beatles/A",
                                 "Gamma/Beaten", "Bear/A"));
  EXPECT_TRUE(std::ranges::is_sorted(found, std::greater{}, &core::Match<core::Song>::score));
}

TEST_F(SearchTest, MarksWhatMatchedInTheOriginalText) {
  put({{.title = "Corazón Loco", .artist = "Straße & Ａｂｃ", .album = "Cora\u0301zon"}});
  EXPECT_THAT(marked("loco coraz"), ElementsAre("Coraz", "Loco", "Cora\u0301z"));
  EXPECT_THAT(marked("strasse"), ElementsAre("Straße"));
  EXPECT_THAT(marked("strass"), ElementsAre("Straß"));
  EXPECT_THAT(marked("ab"), ElementsAre("Ａｂ"));
  EXPECT_THAT(marked("corazonn"), ElementsAre("Corazón", "Cora\u0301zon"));
  const auto artist = search("abc").artists.at(0);
  ASSERT_EQ(artist.highlights.size(), 1);
  EXPECT_EQ(artist.highlights[0].field, core::Highlight::Field::kTitle);
  EXPECT_EQ(artist.item.name.substr(artist.highlights[0].offset, artist.highlights[0].length), "Ａｂｃ");
}

TEST_F(SearchTest, RefusesWhatNobodyTypes) {
  EXPECT_EQ(index->search({.query = std::string(257, 'a')}).error().code, Errc::kInvalidArgument);
  EXPECT_EQ(index->search({.query = "a", .songs = 501}).error().code, Errc::kInvalidArgument);
  EXPECT_EQ(index->search({.query = "a", .cursor = "nonsense"}).error().code, Errc::kInvalidArgument);
  EXPECT_THAT(songs(" \n"), IsEmpty());
}

// ---- against a plain search through all rows

std::vector<core::Song> random_songs(std::mt19937& random, std::size_t count) {
  const std::vector<std::string> vocabulary{
      "love",  "lover",  "lovely",  "glove", "Corazón", "corazones", "beat", "Beatles",
      "night", "nights", "light",   "1999",  "a",       "the",       "東京", "京都",
      "Жук",   "жуки",   "l'amour", "AC/DC", "tonight", "delight",   "ß",    "rhapsody"};
  const auto text = [&](std::size_t most) {
    std::string words;
    for (std::size_t i = 0, n = 1 + random() % most; i < n; ++i)
      words += (i == 0 ? "" : " ") + vocabulary[random() % vocabulary.size()];
    return words;
  };
  std::vector<core::Song> songs;
  std::set<core::SongId> ids;
  while (songs.size() < count) {
    core::Tags tags{.title = text(3), .artist = text(2), .album = text(2)};
    if (random() % 5 == 0) tags.album_artist = text(1);
    auto song = sample_song(std::move(tags), static_cast<std::int64_t>(random() % 100'000'000));
    if (ids.insert(song.id).second) songs.push_back(std::move(song));
  }
  return songs;
}

struct Scored {
  std::uint64_t score;
  core::SongId id;
  friend bool operator==(const Scored&, const Scored&) = default;
};

std::vector<Scored> plain_search(const std::vector<core::Song>& songs, const std::string& typed) {
  Vocabulary::NewWords words;
  for (const auto& song : songs) document(RowKind::kSong, searched(song), words);
  Vocabulary vocabulary;
  vocabulary.add(words);
  std::vector<Scored> found;
  for (unsigned pass = 0; pass < kPasses && found.empty(); ++pass) {
    const QueryPlan plan(typed, pass, vocabulary.snapshot());
    for (const auto& song : songs) {
      const auto row = searched(song);
      const auto* best = std::ranges::find_if(
          kTiers, [&](const Tier& tier) { return match(plan.queries(tier), row, tier).has_value(); });
      if (best != kTiers.end()) found.push_back({score(*best, song.first_stored), song.id});
    }
  }
  std::ranges::sort(found, [](const auto& a, const auto& b) {
    return a.score != b.score ? a.score > b.score : a.id < b.id;
  });
  return found;
}

const std::vector<std::string> kQueries{
    "love",   "lov",   "l",       "lovr",         "the love", "love the", "corazon beat",
    "beatls", "nigth", "light n", "1999",         "東京",     "東京 a",   "жук",
    "acdc",   "amour", "a",       "rapsody love", "京",       "nothing",  "strange words"};

TEST_F(SearchTest, FindsWhatAPlainSearchFindsInTheSameOrder) {
  std::mt19937 random(1);
  const auto all = random_songs(random, 600);
  for (std::size_t i = 0; i < all.size(); i += 100) {
    add({all.begin() + static_cast<std::ptrdiff_t>(i), all.begin() + static_cast<std::ptrdiff_t>(i + 100)});
    ASSERT_TRUE(index->flush());
  }
  auto queries = kQueries;
  queries.insert(queries.end(), {"zhuk", "zhukk beat", "东京", "to night", "glovebeat", "rha cor",
                                 "glove qqq beat", "rapsody by glove"});
  for (const auto& typed : queries) {
    const auto expected = plain_search(all, typed);
    for (const std::uint32_t limit : {1U, 7U, 500U}) {
      std::vector<Scored> found;
      SearchRequest request{.query = typed, .songs = limit};
      do {
        const auto page = index->search(request).value();
        for (const auto& match : page.songs) found.push_back({match.score, match.item.id});
        EXPECT_LE(page.songs.size(), limit);
        request.cursor = page.next;
      } while (!request.cursor.empty());
      ASSERT_EQ(found.size(), expected.size()) << typed;
      EXPECT_EQ(found, expected) << typed << " by " << limit;
    }
  }
}

TEST_F(SearchTest, ScoresTheSameRowAlikeInAnotherIndex) {
  std::mt19937 random(2);
  const auto all = random_songs(random, 300);
  add(all);
  ASSERT_TRUE(index->flush());
  kadenza::testing::TemporaryFolder elsewhere;
  const auto other_database = catalogue::Database::open(elsewhere.path()).value();
  catalogue::Catalogue other_rows(*other_database);
  std::vector<core::Song> few(all.rbegin(), all.rbegin() + 60);
  ASSERT_TRUE(other_rows.merge(few));
  const auto other = SearchIndex::open(elsewhere.path() / "search", other_rows).value();
  ASSERT_TRUE(other->flush());
  for (const auto& typed : kQueries) {
    std::map<core::SongId, std::uint64_t> scores;
    const auto here = index->search({.query = typed, .songs = 500}).value();
    for (const auto& match : here.songs) scores[match.item.id] = match.score;
    const auto there = other->search({.query = typed, .songs = 500}).value();
    for (const auto& match : there.songs) EXPECT_EQ(match.score, scores.at(match.item.id)) << typed;
  }
}

TEST_F(SearchTest, PagesStayAsTheyAreWhileSongsAreAdded) {
  std::mt19937 random(3);
  const auto all = random_songs(random, 300);
  add(all);
  ASSERT_TRUE(index->flush());
  const auto expected = plain_search(all, "love");
  std::set<core::SongId> old;
  for (const auto& one : expected) old.insert(one.id);
  std::vector<Scored> found;
  SearchRequest request{.query = "love", .songs = 5};
  time = 200'000'000;
  do {
    const auto page = index->search(request).value();
    for (const auto& match : page.songs) {
      if (old.contains(match.item.id)) found.push_back({match.score, match.item.id});
    }
    request.cursor = page.next;
    put({{.title = fmt::format("love {}", time), .artist = "new"}});
  } while (!request.cursor.empty() && found.size() <= expected.size());
  EXPECT_EQ(found, expected);
}

// ---- healing

class SearchHealing : public SearchTest {
 protected:
  SearchHealing() { put({{.title = "First", .artist = "A", .album = "B"}}); }

  void expect_healed() {
    ASSERT_TRUE(index->flush());
    EXPECT_THAT(songs("first"), ElementsAre("First"));
    EXPECT_THAT(albums("b"), ElementsAre("B"));
    EXPECT_THAT(artists("a"), ElementsAre("A"));
    EXPECT_FALSE(search("first").partial);
  }
};

/// Files grow no further than this, as on a full disk.
class SmallFiles {
 public:
  explicit SmallFiles(rlim_t bytes) {
    std::signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit small{bytes, before_.rlim_max};
    setrlimit(RLIMIT_FSIZE, &small);
  }
  ~SmallFiles() { setrlimit(RLIMIT_FSIZE, &before_); }

 private:
  rlimit before_{};
};

TEST_F(SearchHealing, KeepsWhatItHasWhileTheDiskIsFull) {
  std::vector<core::Song> songs_to_come;
  for (int i = 0; i < 3000; ++i) {
    const auto number = std::to_string(i);
    songs_to_come.push_back(sample_song({.title = "Title" + number, .artist = "Singer" + number}, ++time));
  }
  add(songs_to_come);
  {
    const SmallFiles full(64 << 10);
    for (int tries = 0; tries < 2; ++tries) {
      const auto updated = index->update();
      ASSERT_FALSE(updated);
      EXPECT_EQ(updated.error().code, core::Errc::kNoSpace) << updated.error().detail;
      EXPECT_THAT(songs("first"), ElementsAre("First"));
    }
  }
  expect_healed();
  EXPECT_THAT(songs("title2999"), Contains("Title2999"));
}

TEST_F(SearchHealing, OpensWhatIsThereWithoutIndexingAnew) {
  reopen();
  EXPECT_FALSE(index->update().value());
  expect_healed();
}

TEST_F(SearchHealing, CatchesUpWithSongsAddedBehindItsBack) {
  index.reset();
  add({sample_song({.title = "Second", .artist = "A"}, 100)});
  reopen();
  EXPECT_TRUE(search("first").partial);
  EXPECT_THAT(songs("second"), IsEmpty());
  expect_healed();
  EXPECT_THAT(songs("second"), ElementsAre("Second"));
}

TEST_F(SearchHealing, BuildsALostIndexAnew) {
  index.reset();
  std::filesystem::remove_all(index_folder());
  reopen();
  expect_healed();
}

TEST_F(SearchHealing, BuildsADamagedIndexAnew) {
  for (const auto* name : {"iamglass", "postlist.glass"}) {
    index.reset();
    std::filesystem::resize_file(index_folder() / name, 5);
    reopen();
    expect_healed();
  }
  index.reset();
  std::filesystem::remove(index_folder() / "postlist.glass");
  reopen();
  expect_healed();
}

TEST_F(SearchHealing, NoticesDamageWhileRunning) {
  for (int i = 0; i < 30; ++i) {
    std::vector<core::Tags> tags;
    for (int j = 0; j < 100; ++j) tags.push_back({.title = fmt::format("first {}x{}", i, j), .artist = "A"});
    put(std::move(tags));
  }
  const auto size = std::filesystem::file_size(index_folder() / "postlist.glass");
  {
    std::fstream file(index_folder() / "postlist.glass", std::ios::in | std::ios::out | std::ios::binary);
    const std::string zeros(size, '\xff');
    file.write(zeros.data(), static_cast<std::streamsize>(zeros.size()));
  }
  core::Result<core::SearchResults> found;
  for (int i = 0; i < 50 && found; ++i) found = index->search({.query = fmt::format("first {}x", i)});
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code, Errc::kUnavailable);
  ASSERT_TRUE(index->flush());
  EXPECT_EQ(search("first 7x7").songs.size(), 11);
}

TEST_F(SearchHealing, DoesNotTakeTheIndexOfAnotherCatalogue) {
  kadenza::testing::TemporaryFolder elsewhere;
  const auto other_database = catalogue::Database::open(elsewhere.path()).value();
  catalogue::Catalogue other_rows(*other_database);
  ASSERT_TRUE(other_rows.merge(std::vector{sample_song({.title = "Other", .artist = "Z"})}));
  index.reset();
  {
    const auto other = SearchIndex::open(index_folder(), other_rows).value();
    ASSERT_TRUE(other->flush());
  }
  reopen();
  EXPECT_THAT(songs("other"), IsEmpty());
  expect_healed();
}

TEST_F(SearchHealing, StartsAnewWhenTheIndexIsAheadOfTheCatalogue) {
  index.reset();
  database.reset();
  std::filesystem::copy(folder.path() / "library.db", folder.path() / "backup.db");
  database = catalogue::Database::open(folder.path()).value();
  {
    catalogue::Catalogue newer(*database);
    ASSERT_TRUE(newer.merge(std::vector{sample_song({.title = "Lost", .artist = "L"}, 500)}));
    ASSERT_TRUE(SearchIndex::open(index_folder(), newer).value()->flush());
  }
  database.reset();
  std::filesystem::remove(folder.path() / "library.db-wal");
  std::filesystem::rename(folder.path() / "backup.db", folder.path() / "library.db");
  database = catalogue::Database::open(folder.path()).value();
  catalogue::Catalogue restored(*database);
  index = SearchIndex::open(index_folder(), restored).value();
  ASSERT_TRUE(index->flush());
  EXPECT_THAT(songs("lost"), IsEmpty());
  EXPECT_THAT(songs("first"), ElementsAre("First"));
  index.reset();
}

}  // namespace
}  // namespace kadenza::services::search
