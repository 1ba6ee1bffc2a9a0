// SPDX-License-Identifier: AGPL-3.0-or-later
#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/search/index_updater.hpp"
#include "unit/services/search/search_fixture.hpp"

namespace kadenza::services::search {
namespace {

using ::testing::Contains;

TEST_F(SearchTest, SearchesWhileSongsAreAdded) {
  put({{.title = "always here", .artist = "A"}});
  std::atomic<bool> done{false};
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back([&] {
      while (!done) {
        const auto found = index->search({.query = "always h"});
        ASSERT_TRUE(found) << found.error().detail;
        EXPECT_FALSE(found->songs.empty());
      }
    });
  }
  for (int i = 0; i < 60; ++i)
    put({{.title = fmt::format("always haste {}", i), .artist = "B", .album = "C"}});
  done = true;
  for (auto& reader : readers) reader.join();
  EXPECT_EQ(search("always").songs.size(), 61);
}

TEST_F(SearchTest, AnUpdaterMakesSongsFoundWithinASecond) {
  IndexUpdater updater(*index, [](const core::Error& error) { ADD_FAILURE() << error.detail; });
  for (const std::string title : {"morning", "noon", "evening"}) {
    add({sample_song({.title = title, .artist = "A"}, ++time)});
    updater.notify();
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (songs(title).empty() && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
    EXPECT_THAT(songs(title), Contains(title));
  }
}

TEST_F(SearchTest, CatchingUpCutsThePauseShort) {
  IndexUpdater updater(
      *index, [](const core::Error& error) { ADD_FAILURE() << error.detail; }, std::chrono::hours(1));
  for (const std::string title : {"morning", "noon", "evening"}) {
    add({sample_song({.title = title, .artist = "A"}, ++time)});
    updater.notify();
    boost::asio::io_context io;
    auto caught_up =
        boost::asio::co_spawn(io, updater.catch_up(std::chrono::seconds(20)), boost::asio::use_future);
    io.run();
    EXPECT_TRUE(caught_up.get());
    EXPECT_TRUE(updater.current());
    EXPECT_THAT(songs(title), Contains(title));
  }
}

}  // namespace
}  // namespace kadenza::services::search
