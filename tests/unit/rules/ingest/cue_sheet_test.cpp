// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/cue_sheet.hpp"

#include <gtest/gtest.h>

namespace kadenza::rules::ingest {
namespace {

TEST(CueSheet, TracksCoverTheFileWithoutGaps) {
  const auto files = parse_cue_sheet(
      "rem date 12.03.1987\nperformer The Band\nTITLE \"A \"Live\" Night\"\nFILE my image.wav WAVE\n"
      "\tTRACK 1 AUDIO\n TITLE One\n INDEX 00 00:00:00\n INDEX 01 00:00:33\n"
      "TRACK 02 AUDIO\nPERFORMER \"Guest\"\nINDEX 00 100:00:00\nINDEX 01 100:02:74\n"
      "TRACK 03 MODE1/2352\nINDEX 01 101:00:00");
  ASSERT_TRUE(files) << files.error().detail;
  const CueFile& file = files->at(0);
  EXPECT_EQ(file.name, "my image.wav");
  ASSERT_EQ(file.tracks.size(), 2U);
  EXPECT_EQ(file.tracks[0].range, (CueRange{0, 450'224}));
  EXPECT_EQ(file.tracks[1].range, (CueRange{450'224, 0}));
  const core::Tags& second = file.tracks[1].tags;
  EXPECT_EQ(std::tie(second.artist, second.album_artist, second.album),
            std::tuple("Guest", "The Band", "A \"Live\" Night"));
  EXPECT_EQ(std::tie(second.track, second.track_total, second.year), std::tuple(2, 2, 1987));
}

TEST(CueSheet, ErrorsNameTheLine) {
  for (const auto& [text, line] : std::initializer_list<std::pair<const char*, const char*>>{
           {"TRACK 01 AUDIO", "line 1"},
           {"FILE a WAVE\nINDEX 01 00:00:00", "line 2"},
           {"FILE a WAVE\nTRACK 01 AUDIO\nINDEX 01 00:00:75", "line 3"},
           {"FILE a WAVE\nTRACK 01 AUDIO\nINDEX 01 0.5", "line 3"},
           {"FILE a WAVE\nTRACK 01 AUDIO\nTRACK 02 AUDIO", "no INDEX 01"},
           {"", "no audio track"}}) {
    const auto files = parse_cue_sheet(text);
    ASSERT_FALSE(files) << text;
    EXPECT_TRUE(files.error().detail.contains(line)) << files.error().detail;
  }
}

}  // namespace
}  // namespace kadenza::rules::ingest
