// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/ignore_rules.hpp"

#include <gtest/gtest.h>

namespace kadenza::rules::ingest {
namespace {

TEST(IgnoreRules, AFileWithoutPatternsIgnoresEverything) {
  for (const auto* text : {"", "\r\n", "# private\n", "\xEF\xBB\xBF \n"})
    EXPECT_TRUE(IgnoreRules().with_file("a", text).ignores_everything()) << text;
  EXPECT_FALSE(IgnoreRules().with_file("a", "x").ignores_everything());
}

TEST(IgnoreRules, PatternsAreThoseOfGit) {
  const auto rules = IgnoreRules().with_file("m", "*.wav\n!keep.wav\n/top\nout/\na/**/z\nin/**\nv[12]\n\\#x");
  for (const auto* path : {"m/x.wav", "m/d/x.wav", "m/top", "m/a/z", "m/a/b/c/z", "m/in/x", "m/v2", "m/#x"})
    EXPECT_TRUE(rules.ignores(path, false)) << path;
  for (const auto* path : {"m/d/keep.wav", "m/d/top", "m/out", "m/b/a/z", "m/in", "m/v3", "m/x.wave"})
    EXPECT_FALSE(rules.ignores(path, false)) << path;
  EXPECT_TRUE(rules.ignores("m/d/out", true));
}

TEST(IgnoreRules, PatternsMayBeWrittenAsPeopleDo) {
  const auto rules = IgnoreRules().with_file(
      "",
      "Live [FLAC]*\r\n  diary \rTapes\\Old\\\n./Demos\nCanci\xC3\xB3n\n\"My Voice\"\nMa\xF1"
      "ana de sol\n");
  for (const auto* path :
       {"Live [FLAC] 2", "x/Diary", "Tapes/Old", "Demos", "Cancio\xCC\x81n", "My Voice", "Mañana de sol"})
    EXPECT_TRUE(rules.ignores(path, true)) << path;
}

TEST(IgnoreRules, AnInnerFileOverridesAnOuterOneButNoExclusion) {
  const auto rules = IgnoreRules().with_exclusion("*.aif").with_file("", "*.wav").with_file("a", "!*");
  EXPECT_FALSE(rules.ignores("a/x.wav", false));
  EXPECT_TRUE(rules.ignores("a/x.aif", false));
}

}  // namespace
}  // namespace kadenza::rules::ingest
