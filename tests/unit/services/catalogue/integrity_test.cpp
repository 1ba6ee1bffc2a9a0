// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/integrity.hpp"

#include <gtest/gtest.h>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/shard_reader.hpp"
#include "unit/services/catalogue/catalogue_fixture.hpp"

namespace kadenza::services::catalogue {
namespace {

using Integrity = CatalogueTest;

TEST_F(Integrity, ACorruptRowWithoutALocalCopyIsLeftToAntiEntropy) {
  const auto songs = many_songs(20, 1);
  add(songs);
  const ShardReader shards(*database);
  const auto digests = shards.digests().value();
  Connection other(folder.path() / "library.db", Connection::Mode::kReadWrite, 64);
  Query(other, "UPDATE songs SET song = x'00' WHERE id = ?1", songs[3].id).run();

  EXPECT_EQ(repair_rows(*database, [](const core::SongId&) { return std::nullopt; }).value().unrepaired, 1U);
  EXPECT_NE(shards.digests().value(), digests);
  EXPECT_EQ(shards.find(std::vector{songs[3].id, songs[4].id}).value(), std::vector{songs[4]});

  ASSERT_TRUE(rows.merge(songs));
  EXPECT_EQ(rows.song(songs[3].id), songs[3]);
  EXPECT_EQ(shards.digests().value(), digests);
}

TEST_F(Integrity, ReplacedRowsAreNoDamage) {
  auto songs = many_songs(60, 2);
  add(songs);
  for (auto& song : songs) {
    song.first_stored -= std::chrono::seconds(1);
    song.tags.album_artist = "Somebody Else";
  }
  ASSERT_TRUE(rows.merge(songs));
  const auto checked = check_structure(*database);
  EXPECT_TRUE(checked) << checked.error().detail;
}

}  // namespace
}  // namespace kadenza::services::catalogue
