// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/documents/codec.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"

namespace kadenza::services::listeners {
namespace {

using namespace std::chrono_literals;
using core::Errc;
using core::ItemRef;
using core::Result;
using core::SongId;
using core::Task;

constexpr auto kNever = core::Deadline::max();

template <class T>
T run(Task<T> task) {
  boost::asio::io_context io;
  auto result = core::spawn_future(io.get_executor(), std::move(task));
  io.run();
  return result.get();
}

struct ManualClock final : core::Clock {
  std::chrono::milliseconds elapsed{0};
  core::Instant now() const noexcept override { return core::Instant(elapsed); }
  core::WallTime wall_now() const noexcept override { return core::WallTime(1'800'000'000'000ms + elapsed); }
};

/// Counts reads, and can be unreachable.
struct ObservedStore final : Store {
  ObservedStore(documents::DocumentStore& documents, const core::Clock& clock, crdt::Writer writer)
      : local(documents, clock, writer) {}

  Task<Result<Read>> read(std::string name, core::Deadline deadline) override {
    ++reads;
    if (before_read) before_read(name);
    if (down) co_return core::fail(Errc::kUnavailable, "down");
    co_return co_await local.read(std::move(name), deadline);
  }
  Task<Result<Document>> edit(std::string name, Change change, core::Deadline deadline) override {
    if (down) co_return core::fail(Errc::kUnavailable, "down");
    co_return co_await local.edit(std::move(name), std::move(change), deadline);
  }

  LocalStore local;
  std::function<void(const std::string& name)> before_read;
  int reads = 0;
  bool down = false;
};

struct EntryNode {
  EntryNode(documents::DocumentStore& documents, core::MusicLibrary& library, const core::Clock& clock,
            crdt::Writer writer)
      : store(documents, clock, writer),
        random(writer),
        listeners({store, library, clock, random, [](std::string_view user) -> Result<core::Principal> {
                     return core::Principal{std::string(user)};
                   }}) {}

  ObservedStore store;
  core::SeededRandom random;
  StoredListeners listeners;
};

/// Two entry nodes on the same documents.
class ListenersTest : public ::testing::Test {
 protected:
  std::vector<SongId> add_songs(std::size_t count) {
    std::vector<SongId> ids;
    ids.reserve(count);
    for (std::size_t i = 0; i < count; ++i) ids.push_back(library.add(std::to_string(i), {}));
    return ids;
  }
  Result<void> star(EntryNode& node, const std::vector<SongId>& songs) {
    std::vector<core::Mark> marks;
    marks.reserve(songs.size());
    for (const auto& song : songs) marks.push_back({ItemRef::of(song), true, {}, {}});
    return run(node.listeners.mark(ana, std::move(marks), kNever));
  }
  bool shows_star(EntryNode& node, const SongId& song) {
    return run(node.listeners.annotations(ana, kNever))->of(ItemRef::of(song)).starred.has_value();
  }
  core::Playlist create(std::vector<SongId> songs) {
    core::PlaylistEdit content;
    content.name = "Mix";
    content.add = std::move(songs);
    return run(one.listeners.create_playlist(ana, content, kNever)).value();
  }
  static std::string titles(const Result<core::Playlist>& playlist) {
    std::string text;
    for (const auto& entry : playlist.value().entries) text += entry.song.tags.title;
    return text;
  }

  const core::Principal ana{"ana"};
  ManualClock clock;
  testing::FakeLibrary library;
  sim::MemoryDocumentStore documents;
  EntryNode one{documents, library, clock, 1};
  EntryNode other{documents, library, clock, 2};
};

TEST_F(ListenersTest, FiftyThousandStarsCostOneReadASecond) {
  const auto songs = add_songs(50'001);
  ASSERT_TRUE(star(one, {songs.begin() + 1, songs.end()}));
  EXPECT_EQ(run(other.listeners.annotations(ana, kNever))->all().size(), 50'000U);

  other.store.reads = 0;
  EXPECT_TRUE(shows_star(other, songs.back()));
  EXPECT_EQ(other.store.reads, 0);
  clock.elapsed += 1s;
  EXPECT_FALSE(shows_star(other, songs.front()));
  EXPECT_EQ(other.store.reads, 1);

  ASSERT_TRUE(star(one, {songs.front()}));
  EXPECT_TRUE(shows_star(one, songs.front()));
  clock.elapsed += 1s;
  EXPECT_TRUE(shows_star(other, songs.front()));
  EXPECT_EQ(other.store.reads, 3);  // the head, and the one part that changed
}

TEST_F(ListenersTest, ALinkThatIsRevokedDuringALookupIsNotServedAgain) {
  const auto share = run(one.listeners.create_share(ana, {ItemRef::of(add_songs(1)[0])}, {}, kNever)).value();
  bool revoked = false;
  one.store.before_read = [&](const std::string& name) {
    if (name != "share-policy" || std::exchange(revoked, true)) return;
    EXPECT_TRUE(run(one.listeners.remove_share(ana, share.id, kNever)));
  };
  ASSERT_TRUE(run(one.listeners.open_share(share.token, false, kNever)));
  ASSERT_TRUE(revoked);
  EXPECT_FALSE(run(one.listeners.open_share(share.token, false, kNever)));
}

TEST_F(ListenersTest, ListingPlaylistsReadsNoPlaylist) {
  const auto songs = add_songs(2);
  for (int i = 0; i < 20; ++i) create(songs);
  const auto list = run(other.listeners.playlists(ana, kNever)).value();
  EXPECT_EQ(list.size(), 20U);
  EXPECT_EQ(list.back().song_count, 2U);
  EXPECT_EQ(other.store.reads, 3);  // her index, the directory of owners, and the common list
}

TEST_F(ListenersTest, ServesTheLastKnownStateWhileReplicasAreDown) {
  const auto songs = add_songs(2);
  const auto id = create(songs).info.id;
  ASSERT_TRUE(star(one, {songs[0]}));
  one.store.down = other.store.down = true;
  clock.elapsed += 1h;

  EXPECT_EQ(titles(run(one.listeners.playlist(ana, id, kNever))), "01");
  EXPECT_EQ(run(one.listeners.select(ana, {}, kNever)).value().songs.size(), 1U);
  EXPECT_EQ(star(one, {songs[1]}).error().code, Errc::kUnavailable);
  one.store.reads = 0;
  clock.elapsed += 2s;
  EXPECT_TRUE(shows_star(one, songs[0]));
  EXPECT_EQ(one.store.reads, 0);

  // An app would take an empty list for the truth, and delete its downloads.
  EXPECT_EQ(run(other.listeners.playlists(ana, kNever)).error().code, Errc::kUnavailable);
  EXPECT_EQ(run(other.listeners.select(ana, {}, kNever)).error().code, Errc::kUnavailable);
}

TEST_F(ListenersTest, TwoConcurrentReplacementsOfAFullPlaylistMerge) {
  const auto songs = add_songs(3);
  const auto id = create(std::vector(core::kPlaylistSongsMax, songs[0])).info.id;
  const auto key = documents::document_id("playlist/" + id.text());
  const auto stored = [&] { return run(documents.find(key)).value().value(); };
  const auto store = [&](std::string state) {
    ASSERT_TRUE(documents.apply(key, [&](const auto&) { return std::optional(state); }));
  };
  const auto before = stored();
  core::PlaylistEdit edit;
  edit.replace = std::vector(core::kPlaylistSongsMax, songs[1]);
  ASSERT_TRUE(run(one.listeners.edit_playlist(ana, id, edit, kNever)));
  auto merged = documents::decode(stored()).value();
  store(before);
  edit.replace = std::vector(core::kPlaylistSongsMax, songs[2]);
  ASSERT_TRUE(run(other.listeners.edit_playlist(ana, id, edit, kNever)));
  merged.merge(documents::decode(stored()).value());
  store(documents::encode(merged));

  edit = {};
  edit.add = {songs[0]};
  EXPECT_EQ(run(one.listeners.edit_playlist(ana, id, edit, kNever)).error().code, Errc::kTooLarge);
  edit = {};
  edit.remove_indexes = {0};
  EXPECT_EQ(run(one.listeners.edit_playlist(ana, id, edit, kNever)).value().entries.size(), 19'999U);
}

TEST_F(ListenersTest, MissingSongsKeepTheirPlaceAndCountForNoIndex) {
  const auto songs = add_songs(4);
  const auto id = create(songs).info.id;
  testing::FakeLibrary partial;
  for (const char* title : {"0", "2", "3"}) partial.add(title, {});
  EntryNode lagging(documents, partial, clock, 3);

  core::PlaylistEdit edit;
  edit.remove_indexes = {1};
  EXPECT_EQ(titles(run(lagging.listeners.edit_playlist(ana, id, edit, kNever))), "03");
  edit = {};
  edit.replace = {songs[3], songs[0]};
  EXPECT_EQ(titles(run(lagging.listeners.edit_playlist(ana, id, edit, kNever))), "30");
  EXPECT_EQ(titles(run(one.listeners.playlist(ana, id, kNever))), "310");
  EXPECT_EQ(run(one.listeners.playlists(ana, kNever)).value().front().song_count, 3U);
}

TEST_F(ListenersTest, AFullMonthOfPlaysFitsItsDocument) {
  const auto song = add_songs(1).front();
  std::vector<core::Play> plays;
  plays.reserve(core::kPlaysPerMonthMax);
  for (std::size_t i = 0; i < core::kPlaysPerMonthMax; ++i)
    plays.push_back({song, clock.wall_now() - 1s * i});
  ASSERT_TRUE(run(one.listeners.add_plays(ana, plays, kNever)));
  clock.elapsed += 1s;
  EXPECT_EQ(run(one.listeners.add_plays(ana, {{song, clock.wall_now()}}, kNever)).error().code,
            Errc::kTooLarge);
  clock.elapsed += std::chrono::days(31);
  EXPECT_TRUE(run(one.listeners.add_plays(ana, {{song, clock.wall_now()}}, kNever)));
  EXPECT_EQ(run(other.listeners.annotations(ana, kNever))->of(ItemRef::of(song)).plays, 16'001U);
}

TEST_F(ListenersTest, AnAdminRestoresOnlyWhatAnAdminDeleted) {
  const core::Principal admin{"root", core::Role::kAdmin};
  core::PlaylistEdit share;
  share.visibility = core::Visibility::kShared;
  auto id = create({}).info.id;
  ASSERT_TRUE(run(one.listeners.edit_playlist(ana, id, share, kNever)));

  ASSERT_TRUE(run(one.listeners.remove_playlist(admin, id, kNever)));
  EXPECT_FALSE(run(other.listeners.restore_playlist({"ben"}, id, kNever)));
  id = run(other.listeners.restore_playlist(admin, id, kNever)).value().info.id;

  ASSERT_TRUE(run(one.listeners.remove_playlist(ana, id, kNever)));
  const auto refused = run(other.listeners.restore_playlist(admin, id, kNever));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kForbidden);
  EXPECT_TRUE(run(other.listeners.restore_playlist(ana, id, kNever)));
}

TEST_F(ListenersTest, AFullPlaylistComesBackAfterBeingClearedAndDeletedFor30Days) {
  const auto songs = add_songs(core::kPlaylistSongsMax);
  const auto full = create(songs);
  core::PlaylistEdit clear, undo;
  clear.replace.emplace();
  undo.restore = run(one.listeners.edit_playlist(ana, full.info.id, clear, kNever)).value().removal;
  ASSERT_TRUE(run(one.listeners.remove_playlist(ana, full.info.id, kNever)));

  clock.elapsed += core::kPlaylistRetention - 1h;
  const auto id = run(other.listeners.restore_playlist(ana, full.info.id, kNever)).value().info.id;
  EXPECT_EQ(titles(run(other.listeners.edit_playlist(ana, id, undo, kNever))), titles(full));
  clock.elapsed += 1h;
  EXPECT_EQ(run(other.listeners.edit_playlist(ana, id, undo, kNever)).error().code, Errc::kNotFound);

  ASSERT_TRUE(run(one.listeners.remove_playlist(ana, id, kNever)));
  EXPECT_EQ(run(one.listeners.deleted_playlists(ana, kNever)).value().at(0).song_count, songs.size());
  clock.elapsed += core::kPlaylistRetention;
  EXPECT_EQ(run(one.listeners.restore_playlist(ana, id, kNever)).error().code, Errc::kNotFound);
  clock.elapsed += std::chrono::days(90);
  ASSERT_TRUE(run(one.listeners.remove_playlist(ana, create({}).info.id, kNever)));
  for (const auto& [document, state] : documents.states()) EXPECT_LT(state.size(), 10'000U);
}

TEST_F(ListenersTest, ACollaboratorCannotFlushTheRemovalsOfAPlaylist) {
  const auto songs = add_songs(4);
  const auto id = create({songs[0]}).info.id;
  core::PlaylistEdit open, flood;
  open.visibility = core::Visibility::kCollaborative;
  ASSERT_TRUE(run(one.listeners.edit_playlist(ana, id, open, kNever)));
  const core::Principal ben{"ben"};
  for (std::size_t i = 1; i < songs.size(); ++i) {
    clock.elapsed += 1h;
    flood.replace.emplace(core::kPlaylistSongsMax, songs[i]);
    ASSERT_TRUE(run(one.listeners.edit_playlist(ben, id, flood, kNever)));
  }
  flood.replace->clear();
  EXPECT_EQ(run(one.listeners.edit_playlist(ben, id, flood, kNever)).error().code, Errc::kTooLarge);
  EXPECT_EQ(run(one.listeners.playlist_removals(ana, id, kNever)).value().back().songs.at(0).id, songs[0]);
  EXPECT_TRUE(run(one.listeners.edit_playlist(ana, id, flood, kNever)));
}

TEST_F(ListenersTest, LinksAndNowPlayingExpire) {
  const auto song = add_songs(1).front();
  const auto share = run(one.listeners.create_share(ana, {ItemRef::of(song)}, {}, kNever)).value();
  core::NowPlaying playing;
  playing.song = song;
  ASSERT_TRUE(run(one.listeners.report_playing(ana, playing, kNever)));
  EXPECT_EQ(run(other.listeners.now_playing(kNever)).value().size(), 1U);

  clock.elapsed += core::kShareLifetime - 1ms;
  EXPECT_TRUE(run(other.listeners.now_playing(kNever)).value().empty());
  EXPECT_TRUE(run(other.listeners.open_share(share.token, false, kNever)));
  clock.elapsed += 1ms;
  EXPECT_EQ(run(other.listeners.open_share(share.token, false, kNever)).error().code, Errc::kNotFound);
}

}  // namespace
}  // namespace kadenza::services::listeners
