// SPDX-License-Identifier: AGPL-3.0-or-later
#include <gtest/gtest.h>

#include "services/library/editing/maintenance.hpp"
#include "sim/library_corrections.hpp"
#include "support/sweep.hpp"

namespace kadenza {
namespace {

TEST(SimulatedCorrections, ConvergeAndLoseNoTrack) {
  std::map<std::string, std::uint64_t> happened;
  // --gtest_repeat=N --gtest_shuffle runs further seeds.
  const auto first = GTEST_FLAG_GET(shuffle)
                         ? static_cast<std::uint64_t>(::testing::UnitTest::GetInstance()->random_seed()) * 3
                         : 1;
  for (auto seed = first; seed < first + kadenza::testing::sweep(3); ++seed) {
    const auto report = sim::run_corrections(seed);
    EXPECT_EQ(report.violations, std::vector<std::string>()) << "seed " << seed;
    for (const auto& [what, count] : report.happened) happened[what] += count;
  }
  for (const auto* what :
       {"uploads", "edits", "removals", "restores", "replacements", "restores from the file"}) {
    EXPECT_GT(happened[what], 0U) << what;
  }
}

using core::TagValues;
using services::library::reread_values;

TEST(Reread, FillsGapsAndCorrectsWhatTheOldReaderGarbled) {
  EXPECT_EQ(
      reread_values({.title = "CanciÃ³n", .artist = "Lyra; Lyra", .album = "Çèìà", .year = 23},
                    {.title = "Canción", .artist = "Lyra", .album = "Зима", .track = 2, .year = 1997}),
      (TagValues{
          {"title", "Canción"}, {"artist", "Lyra"}, {"album", "Зима"}, {"track", "2"}, {"year", "1997"}}));
  EXPECT_EQ(reread_values({.title = "C ur Vif"}, {.title = "Cœur Vif"}), (TagValues{{"title", "Cœur Vif"}}));
}

TEST(Reread, KeepsWhatTheUploaderGave) {
  const core::Tags given{
      .title = "Canción", .artist = "Winter Road Band", .track = 5, .year = 1991, .genres = {"Folk"}};
  const core::Tags file{.title = "Песня",
                        .artist = "雪",
                        .track = 2,
                        .year = 1990,
                        .genres = {"Pop"},
                        .artists = {"A", "B"},
                        .artist_sort = "Yuki"};
  EXPECT_EQ(reread_values(given, file), TagValues());
}

}  // namespace
}  // namespace kadenza
