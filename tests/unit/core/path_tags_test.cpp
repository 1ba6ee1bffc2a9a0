// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/path_tags.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

struct Told {
  std::string path, title, artist, album;
  int track = 0;
};

TEST(TagsFromPath, TellsWhatPeopleWriteThere) {
  const std::vector<Told> cases{
      {"Tren.mp3", "Tren"},
      {"Ana - Tren.mp3", "Tren", "Ana"},
      {"07 - Ana - Tren.mp3", "Tren", "Ana", "", 7},
      {"Ana - 07 - Tren.mp3", "Tren", "Ana", "", 7},
      {"Ana - Tren - En vivo.flac", "Tren - En vivo", "Ana"},
      {"Ana_-_Tren_azul.ogg", "Tren azul", "Ana"},
      {"07. Tren.mp3", "Tren", "", "", 7},
      {"Ana/Uno/07 Tren.mp3", "Tren", "Ana", "Uno", 7},
      {"Ana/Uno/Tren - En vivo.mp3", "Tren - En vivo", "Ana", "Uno"},
      {"Ana/Uno/07 - Ana - Tren.mp3", "Tren", "Ana", "Uno", 7},
      {"Ana/Uno/ANA - Uno - 07 - Tren.mp3", "Tren", "Ana", "Uno", 7},
      {"Ana/Uno/1-07 Tren.mp3", "Tren", "Ana", "Uno", 7},
      {"Music/Ana/Uno/CD 2/07 Tren.mp3", "Tren", "Ana", "Uno", 7},
      {"Uno/07 Tren.mp3", "Tren", "", "", 7},
      {"/Ana//Uno/Tren.mp3", "Tren", "Ana", "Uno"},
      {"AC-DC - T.N.T..mp3", "T.N.T.", "AC-DC"},
  };
  for (const auto& told : cases) {
    const auto tags = tags_from_path(told.path);
    EXPECT_EQ(tags.title, told.title) << told.path;
    EXPECT_EQ(tags.artist, told.artist) << told.path;
    EXPECT_EQ(tags.album, told.album) << told.path;
    EXPECT_EQ(tags.track, told.track) << told.path;
  }
}

TEST(TagsFromPath, ReadsYearsDiscsAndSides) {
  // artist|album|year|disc|track|title
  const std::vector<std::pair<const char*, const char*>> cases{
      {"Ana/1998 - Uno/01 - Tren.mp3", "Ana|Uno|1998|0|1|Tren"},
      {"Ana/[1998] Uno [FLAC]/01.Tren.mp3", "Ana|Uno|1998|0|1|Tren"},
      {"Ana/Uno - 1998/12-Tren.mp3", "Ana|Uno|1998|0|12|Tren"},
      {"Ana/1998 - Uno - Dos/01-1979.mp3", "Ana|Uno - Dos|1998|0|1|1979"},
      {"Cumbia/Ana - Uno (2004)/01 - Tren.mp3", "Ana|Uno|2004|0|1|Tren"},
      {"Cumbia/Ana – 2004 – Uno/01 – Tren.mp3", "Ana|Uno|2004|0|1|Tren"},
      {"Cumbia/Ana - Uno/01 Ana - Tren.mp3", "Ana|Uno|0|0|1|Tren"},
      {"Jazz/Ana - Uno/Tren.mp3", "Ana|Uno|0|0|0|Tren"},
      {"Ana_-_Uno_(2004)/01_Tren.mp3", "Ana|Uno|2004|0|1|Tren"},
      {"Ana - Uno/01 Tren - Live.mp3", "Ana|Uno|0|0|1|Tren - Live"},
      {"Party - Summer/Ana - Tren.mp3", "Ana||0|0|0|Tren"},
      {"1998 - Uno/01-Tren.mp3", "|Uno|1998|0|1|Tren"},
      {"Ana/Ana - 1999/Tren.mp3", "Ana|1999|0|0|0|Tren"},
      {"Ana/Uno - Dos/Tren.mp3", "Ana|Uno - Dos|0|0|0|Tren"},
      {"Ana/Uno - Live (2004)/Tren.mp3", "Ana|Uno - Live|2004|0|0|Tren"},
      {"Ana/1984/7-Up.mp3", "Ana|1984|0|0|0|7-Up"},
      {"Ana/1962-1966/19-2000.mp3", "Ana|1962-1966|0|0|0|19-2000"},
      {"Ana/2001 Nights (Demos)/01 ...Tren.mp3", "Ana|2001 Nights (Demos)|0|0|1|...Tren"},
      {"Ana/Disco 2000/Tren.mp3", "Ana|Disco 2000|0|0|0|Tren"},
      {"Ana/Italo Disco 2/Tren.mp3", "Ana|Italo Disco 2|0|0|0|Tren"},
      {"disk1/Ana/Uno/Tren.mp3", "Ana|Uno|0|0|0|Tren"},
      {"Ana/Uno/CD2/07 Tren.mp3", "Ana|Uno|0|2|7|Tren"},
      {"Ana/Uno/Disc 2 - Live/07 Tren.mp3", "Ana|Uno|0|2|7|Tren"},
      {"Ana/Uno (2004) (Disc 2 of 3)/07 Tren.mp3", "Ana|Uno|2004|2|7|Tren"},
      {"Ana/Uno - CD 2/07 Tren.mp3", "Ana|Uno|0|2|7|Tren"},
      {"Ana/Uno/2-07 Tren.mp3", "Ana|Uno|0|2|7|Tren"},
      {"Ana/Uno/Side B/01 Tren.mp3", "Ana|Uno|0|2|1|Tren"},
      {"Ana/Uno/A2 Tren.mp3", "Ana|Uno|0|1|2|Tren"},
      {"Ana/Uno/b1-Tren.mp3", "Ana|Uno|0|2|1|Tren"},
      {"B9/Uno/B9 - Tren.mp3", "B9|Uno|0|0|0|Tren"},
      {"B9 - Tren.mp3", "B9||0|0|0|Tren"},
      {"VA - Uno (2004)/03 Ana - Tren.mp3", "Ana|Uno|2004|0|3|Tren"},
  };
  for (const auto& [path, expected] : cases) {
    const auto tags = tags_from_path(path);
    EXPECT_EQ(fmt::format("{}|{}|{}|{}|{}|{}", tags.artist, tags.album, tags.year, tags.disc, tags.track,
                          tags.title),
              expected)
        << path;
  }
  EXPECT_EQ(tags_from_path("Various/Uno/Ana - Tren.mp3").album_artist, "Various Artists");
}

TEST(TagsFromPath, LeavesNumbersThatBelongToTheTitle) {
  for (const auto* title :
       {"99 Luftballons", "7", "1979", "19-2000", "10,000 Days", "50 Ways to Leave Your Lover"}) {
    const auto tags = tags_from_path(std::string(title) + ".mp3");
    EXPECT_EQ(tags.title, title);
    EXPECT_EQ(tags.track, 0) << title;
  }
}

TEST(TagsFromPath, TakesAnything) {
  for (const std::string_view path :
       {"", "/", ".", ".mp3", " - .mp3", "a/b/", "07", "07 - ", "a/b/07 .x", "\xff/\xfe/\xfd"})
    (void)tags_from_path(path);
}

}  // namespace
}  // namespace kadenza::core
