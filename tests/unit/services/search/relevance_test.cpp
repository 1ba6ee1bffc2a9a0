// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <cstdint>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/services/search/search_fixture.hpp"

namespace kadenza::services::search {
namespace {

struct LabelledSong {
  const char *title, *artist, *album, *genre, *composer;
  std::uint16_t year;
  const char* queries;  ///< separated by "|"
};

/// Invented songs, each with model-labelled queries that should find it.
constexpr LabelledSong kLabelledSongs[] = {
    {"Nightjar", "Copper Finch", "Low Meadows", "Folk", "", 1994,
     "nightjar|nightj|nihgtjar|night jar|nightjar by copper finch|nightjar (2011 remaster)|the "
     "nightjar|nightjar acoustic|nightjar 1994|copperfinch nightjar|night jar copperfinch|nig cop fin"},
    {"Paper Harbour", "The Tin Lanterns", "Paper Harbour", "Rock", "", 2003,
     "paper harbour|paper harbor|paperharbour|paperharb|pap har|paper harbour official video|paper harbour "
     "[live at the docks]|paper harbour demo|tinlanterns paper harbour|the paper harbuor"},
    {"Prelude No. 4", "Mira Oakden", "Evening Pieces", "Classical", "Anselm Quarrie", 1978,
     "quarrie|quarrie prelude|anselm quar|quarie prelude|prelude no4|prelude number four|prelude "
     "iv|preludeno4|prelude by quarrie|oakden quarrie"},
    {"Sonata Op. 27", "Ilse Varga", "Late Sonatas", "Classical", "Bohumír Dvorský", 1965,
     "dvorsky|bohumir sonata|sonata opus 27|sonata op27|classical sonata 1965|son var"},
    {"Crossing, Pt. III", "Heron404", "Ferries", "Skiffle", "", 1989,
     "crossing part 3|crossing pt 3|crossing pt3|crossing part three|heron 404 crossing|heron-404 "
     "crossing|skiffle crossing|crossing 1989|crossing parte tres"},
    {"Letters Volume 2", "Unit 19", "Postbox", "Dub", "", 2015,
     "letters vol ii|letters vol. 2|letters vol2|unit19 letters|dub letters"},
    {"St. Elmo Road", "Dr. Juniper", "Mister Weather", "Blues", "", 1971,
     "saint elmo road|st elmo rd|doctor juniper elmo|mr weather elmo|stelmo road"},
    {"Cañón del Olvido", "Los Faroleros", "Madrugada", "Bolero", "Eulalia Benavente", 1958,
     "canon del olvido|el cañón del olvido|cañon del olvido de los faroleros|canon olvido "
     "letra|benavente|bolero olvido|can olv|canondelolvido"},
    {"Mediodía", "Trío Albahaca", "Patio", "Tango", "", 1982,
     "mediodia|medio dia|mediodia por trio albahaca|tango mediodia 1982|mediodia directo"},
    {"Don't Wake the River", "Pell & Marrow", "Thaw", "Country", "", 2009,
     "dont wake the river|don't wake river|pell and marrow wake|dont wake up the river|dontwaketheriver|wak "
     "riv"},
    {"Cant Sleep", "KLM3", "Static", "Hip-Hop", "", 2020,
     "can't sleep|klm 3 sleep|k l m 3 sleep|hiphop sleep|hip hop sleep|cant sleep feat nobody"},
    {"Синица", "Жёлтый Трамвай", "Окраина", "Rock", "Пётр Щукарёв", 1991,
     "синица|sinitsa|sinica|sinits|zholtyy tramvay sinitsa|tramvai sinitsa|щукарев|shchukaryov|синица песня"},
    {"Чёрная река", "Юля Хмелёва", "Январь", "Pop", "", 2001,
     "черная река|chornaya reka|chernaya reka|yulya reka|чер рек|чернаярека"},
    {"Вітер і поле", "Ярина Лісова", "Стежки", "Folk", "", 2012, "viter i pole|yarina viter|вітер"},
    {"Θάλασσα του Βορρά", "Νίκη Φωτεινού", "Νησιά", "Laiko", "", 1976,
     "θαλασσα|thalassa|thalassa tou vorra|niki thalassa"},
    {"봄바람이부는거리", "푸른새벽합창단", "두번째여행", "Ballad", "", 2018,
     "봄바람|바람|거리|부는|합창단 거리|새벽 바람|봄바람이 부는 거리|bombaram"},
    {"하얀 겨울 노래", "은하수밴드", "눈꽃", "Ballad", "", 2016,
     "하얀겨울노래|겨울노래|밴드 겨울|hayan gyeoul norae"},
    {"紅燈籠下的約定", "劉雲飛揚", "舊時光", "Mandopop", "", 1999,
     "紅燈籠|红灯笼|约定|刘云飞扬 约定|红燈笼|hong deng long|denglong|紅燈籠 歌詞"},
    {"远方的龙门", "赵晓兰亭", "归乡", "Mandopop", "", 2007, "远方|遠方的龍門|龍門|趙曉蘭亭 遠方|yuan fang"},
    {"雨のカナリア", "ほたるび", "水曜日", "City Pop", "", 1985,
     "カナリア|かなりあ|kanaria|hotarubi kanaria|citypop カナリア"},
    {"ゆうやけ", "森川すずめ", "放課後", "Pop", "", 1997, "yuuyake|yuyake|suzume yuyake"},
    {"सपना", "मीरा तारा", "नदी", "Filmi", "", 1969, "सपना|sapana|sapna"},
    {"Sommerregen", "Die Küstenfüchse", "Größenwahn", "Pop", "", 2005,
     "sommer regen|sommerregen von kustenfuchse|kusten fuchse sommerregen|der sommerregen"},
    {"Seven Bridges", "Oriel", "5th Season", "Jazz", "", 1973,
     "7 bridges|fifth season bridges|sevenbridges|seven bridges love|jazz bridges"},
};

/// The labelled songs are the oldest, so they lose every tie: against the other tracks of their albums, and
/// against songs that share their words, genres and years.
std::vector<core::Tags> relevance_library() {
  std::vector<core::Tags> library;
  library.reserve(std::size(kLabelledSongs));
  for (const auto& song : kLabelledSongs)
    library.push_back({.title = song.title,
                       .artist = song.artist,
                       .album = song.album,
                       .year = song.year,
                       .genres = {song.genre},
                       .composers = {song.composer}});
  std::istringstream text(
      "Night Paper River Road Love The Copper Tin Prelude Seven Summer Regen Part No. 2 3 Wake Up Live Demo "
      "Light Stone Blue Rain Día Medio Del El Harvest Sleeper Cross Bridge Letter Saint Песня Зима 노래 "
      "時光");
  std::vector<std::string> words;
  for (std::string word; text >> word;) words.push_back(word);
  std::mt19937 random(1);
  const auto name = [&] {
    const auto& first = words[random() % words.size()];
    return fmt::format("{} {}", first, words[random() % words.size()]);
  };
  for (const auto& song : kLabelledSongs) {
    for (int i = 0; i < 30; ++i) {
      const bool same_album = i < 6;
      library.push_back({.title = name(),
                         .artist = same_album ? song.artist : name(),
                         .album = same_album ? song.album : name(),
                         .year = song.year,
                         .genres = {song.genre}});
    }
  }
  return library;
}

TEST_F(SearchTest, NinetyFivePercentOfLabelledQueriesHitTheTopThree) {
  put(relevance_library());
  int total = 0, hits = 0;
  for (const auto& song : kLabelledSongs) {
    std::istringstream queries(song.queries);
    for (std::string typed; std::getline(queries, typed, '|'); ++total) {
      const auto top = index->search({.query = typed, .songs = 3}).value().songs;
      if (std::ranges::any_of(top, [&](const auto& hit) {
            return hit.item.tags.title == song.title && hit.item.tags.artist == song.artist;
          })) {
        ++hits;
      } else {
        fmt::print("missed: {}\n", typed);
      }
    }
  }
  fmt::print("{} of {} in the top three\n", hits, total);
  EXPECT_GE(hits * 100, total * 95);
}

}  // namespace
}  // namespace kadenza::services::search
