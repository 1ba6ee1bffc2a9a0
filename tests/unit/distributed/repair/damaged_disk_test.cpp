// SPDX-License-Identifier: AGPL-3.0-or-later
// What a node's own stores tell the repair of a disk that fails.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <fcntl.h>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/database.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/library/local_audio_stream.hpp"
#include "tests/support/temporary_folder.hpp"
#include "tests/unit/distributed/repair/songs.hpp"

namespace kadenza::distributed::repair {
namespace {

namespace catalogue = services::catalogue;
namespace library = services::library;

TEST(DamagedDisk, BytesThatCannotBeReadAreRotten) {
  // To read its beginning is an I/O error, as it is on a sector that is gone.
  const auto file = std::make_shared<const core::UniqueFd>(::open("/proc/self/mem", O_RDONLY | O_CLOEXEC));
  const auto record = std::make_shared<core::SongRecord>();
  record->chunks.resize(1);
  for (const bool was_right_before : {false, true}) {
    const auto marks = std::make_shared<library::ChunkMarks>(1, 0);
    if (was_right_before) marks->set(0);
    boost::asio::io_context io;
    int rotten = 0;
    library::LocalAudioStream stream(record, services::blobs::DiskFile(file), marks, {0, 100},
                                     io.get_executor(), [&] { ++rotten; });
    std::vector<std::uint8_t> out(100);
    auto read = core::spawn_future(io.get_executor(), stream.read(out, core::Deadline::max()));
    io.run();
    const auto got = read.get();
    ASSERT_FALSE(got);
    EXPECT_EQ(got.error().code, core::Errc::kCorrupted) << got.error().detail;
    EXPECT_EQ(rotten, 1);
  }
}

TEST(DamagedDisk, ARecordThatIsDamagedHidesNoOther) {
  const kadenza::testing::TemporaryFolder folder;
  const auto database = catalogue::Database::open(folder.path()).value();
  catalogue::RecordStore records(*database);
  std::vector<core::SongId> ids;
  for (std::uint64_t i = 0; i < 4; ++i) ids.push_back(numbered_song(i).id);
  std::ranges::sort(ids);
  const auto written = database->write([&](catalogue::Transaction& transaction) -> core::Result<void> {
    for (const auto& id : ids) {
      const core::SongRecord record{song_with(id), {}};
      KADENZA_TRY_VOID(records.put_if_absent(transaction, record));
    }
    catalogue::Query(transaction.connection(), "UPDATE records SET song = x'00' WHERE id = ?1", ids[1]).run();
    return {};
  });
  ASSERT_TRUE(written) << written.error().detail;

  std::vector<core::SongId> damaged;
  const auto page = records.songs(std::nullopt, 2, [&](const core::SongId& id) { damaged.push_back(id); });
  ASSERT_TRUE(page) << page.error().detail;
  ASSERT_EQ(page->size(), 2U) << "fewer would be the end";
  EXPECT_EQ(page->back().id, ids[2]);
  EXPECT_EQ(damaged, std::vector{ids[1]});
}

}  // namespace
}  // namespace kadenza::distributed::repair
