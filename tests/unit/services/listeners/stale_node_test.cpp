// SPDX-License-Identifier: AGPL-3.0-or-later
// Personal data on two nodes that miss each other's changes until they merge their documents.
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/documents/codec.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"

namespace kadenza::services::listeners {
namespace {

using namespace std::chrono_literals;
using core::Visibility;

class StaleNode : public ::testing::Test {
 protected:
  static constexpr auto kForever = core::Deadline::max();

  struct Clock final : core::Clock {
    std::chrono::milliseconds elapsed{0}, error{0};
    core::Instant now() const noexcept override { return core::Instant(elapsed); }
    core::WallTime wall_now() const noexcept override {
      return core::WallTime(1'800'000'000'000ms + elapsed + error);
    }
  };

  struct Node final : Store {
    Node(StaleNode& test, crdt::Writer writer)
        : local(disk, test.clock, writer),
          random(writer),
          listeners({*this, test.library, test.clock, random,
                     [](std::string_view user) { return core::Principal{std::string(user)}; }}) {}

    core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) override {
      KADENZA_CO_TRY(auto found, co_await local.read(name, deadline));
      found.complete = !cut_off && name != out_of_reach;
      co_return found;
    }
    core::Task<core::Result<Document>> edit(std::string name, Change change,
                                            core::Deadline deadline) override {
      return local.edit(std::move(name), std::move(change), deadline);
    }
    core::Task<core::Result<Read>> edit_available(std::string name, Change change, Fallback fallback,
                                                  core::Deadline deadline) override {
      Change on_remembered = [&](Document& document, const NextStamp& next) {
        if (stand_in != nullptr && fallback.remembered)
          document.merge(fallback.remembered().value_or(Document()));
        return change(document, next);
      };
      LocalStore& store = stand_in != nullptr ? stand_in->local : local;
      auto edited = co_await store.edit(std::move(name), std::move(on_remembered), deadline);
      if (!edited) co_return std::unexpected(std::move(edited).error());
      Read result;
      result.document = std::move(*edited);
      co_return result;
    }

    sim::MemoryDocumentStore disk;
    LocalStore local;
    core::SeededRandom random;
    StoredListeners listeners;
    bool cut_off = false;
    std::string out_of_reach;  ///< a document whose replicas do not answer
    Node* stand_in = nullptr;  ///< takes the edits while the replicas are out of reach
  };

  /// Each call is later than the one before.
  template <class T>
  T call(core::Task<T> task) {
    clock.elapsed += 1ms;
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }
  static void deliver(const Node& from, Node& to, const core::DocumentId& id) {
    auto document = documents::decode(from.disk.states().at(id)).value();
    ASSERT_TRUE(to.disk.apply(id, [&](const auto& before) {
      if (before) document.merge(documents::decode(*before).value());
      return std::optional(documents::encode(document));
    }));
  }
  void heal() {
    for (const auto& [id, state] : one.disk.states()) deliver(one, other, id);
    for (const auto& [id, state] : other.disk.states()) deliver(other, one, id);
    one.cut_off = other.cut_off = false;
  }

  void mark(Node& node, core::SongId id, std::optional<bool> star, std::optional<std::uint8_t> rating = {}) {
    ASSERT_TRUE(call(node.listeners.mark(ana, {{core::ItemRef::of(id), star, rating, {}}}, kForever)));
  }
  core::Annotation shown(Node& node, core::SongId id) {
    clock.elapsed += 2s;
    return call(node.listeners.annotations(ana, kForever))->of(core::ItemRef::of(id));
  }
  /// Another song whose marks are in the same document.
  core::SongId neighbour() {
    for (int i = 0;; ++i) {
      const auto id = library.add(std::to_string(i), {});
      if (mark_part(core::ItemRef::of(id)) == mark_part(core::ItemRef::of(song))) return id;
    }
  }
  core::Result<core::Playlist> create(const core::Principal& who, Visibility visibility,
                                      std::string comment = {}) {
    core::PlaylistEdit content;
    content.name = "Mix";
    content.comment = std::move(comment);
    content.visibility = visibility;
    content.add = {song, second};
    return call(one.listeners.create_playlist(who, content, kForever));
  }
  core::Result<core::Playlist> change(Node& node, core::PlaylistId id, auto member, auto value) {
    core::PlaylistEdit edit;
    edit.*member = std::move(value);
    return call(node.listeners.edit_playlist(ana, id, edit, kForever));
  }
  std::vector<core::PlaylistInfo> listed(Node& node, const core::Principal& who) {
    return call(node.listeners.playlists(who, kForever)).value();
  }

  const core::Principal ana{"ana"}, ben{"ben"};
  Clock clock;
  testing::FakeLibrary library;
  const core::SongId song = library.add("first", {}), second = library.add("second", {});
  Node one{*this, 1}, other{*this, 2};
};

using Edit = core::PlaylistEdit;

TEST_F(StaleNode, ACutOffNodeThatLacksAListedPartRefusesInsteadOfOmittingIt) {
  mark(one, song, true);
  heal();
  ASSERT_TRUE(call(one.listeners.add_plays(ana, {{song, clock.wall_now()}}, kForever)));
  deliver(one, other, documents::document_id(user_document("annotations", ana)));
  other.cut_off = true;
  EXPECT_FALSE(call(other.listeners.current_annotations(ana, false, kForever)));
  heal();
  EXPECT_TRUE(call(other.listeners.current_annotations(ana, false, kForever)));
  EXPECT_EQ(shown(other, song).plays, 1U);
}

TEST_F(StaleNode, TwoReordersByRemovingEveryIndexDoNotDoubleThePlaylist) {
  const auto id = create(ana, Visibility::kPrivate).value().info.id;
  heal();
  Edit reorder;
  reorder.remove_indexes = {1, 0};
  reorder.add = {second, song};
  for (Node* node : {&one, &other})
    ASSERT_TRUE(call(node->listeners.edit_playlist(ana, id, reorder, kForever)));
  heal();
  const auto entries = call(one.listeners.playlist(ana, id, kForever)).value().entries;
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries[0].song.id, second);
  EXPECT_EQ(entries[1].song.id, song);
}

TEST_F(StaleNode, TwoRestoresOfADeletedPlaylistGiveOne) {
  const auto id = create(ana, Visibility::kPrivate).value().info.id;
  ASSERT_TRUE(call(one.listeners.remove_playlist(ana, id, kForever)));
  heal();
  for (Node* node : {&one, &other}) ASSERT_TRUE(call(node->listeners.restore_playlist(ana, id, kForever)));
  heal();
  const auto all = listed(one, ana);
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(call(one.listeners.playlist(ana, all[0].id, kForever)).value().entries.size(), 2U);
}

TEST_F(StaleNode, ServesNoLinkWhileOnlyTheLimitsAreUnknown) {
  const auto share = call(one.listeners.create_share(ana, {core::ItemRef::of(song)}, {}, kForever)).value();
  heal();
  ASSERT_TRUE(call(one.listeners.set_share_policy(ana, {false, 0}, kForever)));
  other.out_of_reach = "share-policy";
  EXPECT_FALSE(call(other.listeners.open_share(share.token, false, kForever)));
}

TEST_F(StaleNode, RemovesMarksAndBookmarksThatItNeverSaw) {
  mark(one, song, true, 5);
  ASSERT_TRUE(call(one.listeners.save_bookmarks(ana, {{song, 1s, "", {}, {}}}, kForever)));
  mark(other, song, false, 0);
  ASSERT_TRUE(call(other.listeners.remove_bookmark(ana, song, kForever)));
  heal();
  EXPECT_EQ(shown(one, song), core::Annotation());
  EXPECT_TRUE(call(one.listeners.bookmarks(ana, kForever)).value().empty());
}

TEST_F(StaleNode, SetsPlaylistFieldsAndPositionsToWhatItStillShows) {
  const auto playlist = create(ana, Visibility::kPrivate).value();
  const auto id = playlist.info.id;
  heal();
  using Moves = std::vector<Edit::Move>;
  ASSERT_TRUE(change(one, id, &Edit::name, "Renamed"));
  ASSERT_TRUE(change(one, id, &Edit::moves, Moves{{playlist.entries[0].id, 1}}));
  ASSERT_TRUE(change(other, id, &Edit::name, "Mix"));
  other.cut_off = true;
  ASSERT_TRUE(change(other, id, &Edit::replace, std::vector{song, second}));
  heal();
  const auto merged = call(one.listeners.playlist(ana, id, kForever)).value();
  EXPECT_EQ(merged.info.name, "Mix");
  EXPECT_EQ(merged.entries.front().song.id, song);
}

TEST_F(StaleNode, RefusesToRemoveAnEntryThatItLacks) {
  const auto id = create(ana, Visibility::kPrivate).value().info.id;
  heal();
  const auto added = change(one, id, &Edit::add, std::vector{song}).value().entries.back().id;
  other.cut_off = true;
  EXPECT_EQ(change(other, id, &Edit::remove_entries, std::vector{added}).error().code,
            core::Errc::kUnavailable);
}

TEST_F(StaleNode, AnEditOfALinkLeavesItsOtherFieldAndItsRevocationAlone) {
  const auto share = call(one.listeners.create_share(ana, {core::ItemRef::of(song)}, {}, kForever)).value();
  heal();
  ASSERT_TRUE(call(one.listeners.edit_share(ana, share.id, {{}, core::WallTime::max()}, kForever)));
  ASSERT_TRUE(call(other.listeners.edit_share(ana, share.id, {"For Ben", {}}, kForever)));
  heal();
  const auto merged = call(one.listeners.shares(ana, kForever)).value().at(0);
  EXPECT_EQ(merged.description, "For Ben");
  EXPECT_FALSE(merged.expires);

  ASSERT_TRUE(call(one.listeners.remove_share(ana, share.id, kForever)));
  ASSERT_TRUE(call(other.listeners.edit_share(ana, share.id, {"Again", {}}, kForever)));
  heal();
  EXPECT_TRUE(call(other.listeners.shares(ana, kForever)).value().empty());
}

TEST_F(StaleNode, NeverAnswersNotFoundOrAnEmptyList) {
  const auto id = create(ana, Visibility::kShared).value().info.id;
  const auto share = call(one.listeners.create_share(ana, {core::ItemRef::of(song)}, {}, kForever)).value();
  EXPECT_TRUE(listed(other, ana).empty());
  other.cut_off = true;
  auto& stale = other.listeners;
  const auto unavailable = [](const auto& result) {
    return !result && result.error().code == core::Errc::kUnavailable;
  };
  EXPECT_TRUE(unavailable(call(stale.playlists(ana, kForever))));
  EXPECT_TRUE(unavailable(call(stale.playlist(ana, id, kForever))));
  EXPECT_TRUE(unavailable(call(stale.select(ana, {}, kForever))));
  EXPECT_TRUE(unavailable(call(stale.current_annotations(ana, false, kForever))));
  EXPECT_TRUE(unavailable(call(stale.queue(ana, kForever))));
  EXPECT_TRUE(unavailable(call(stale.bookmarks(ana, kForever))));
  EXPECT_TRUE(unavailable(call(stale.shares(ana, kForever))));
  EXPECT_TRUE(unavailable(call(stale.remove_share(ana, share.id, kForever))));
  EXPECT_TRUE(unavailable(call(stale.open_share(share.token, false, kForever))));
  EXPECT_TRUE(unavailable(call(stale.radio_stations(kForever))));
  EXPECT_EQ(shown(other, song), core::Annotation());
}

TEST_F(StaleNode, ShowsTheOtherSidesStarsRightAfterHealing) {
  const auto next_to_it = neighbour();
  mark(one, song, true);
  mark(other, next_to_it, true);
  clock.elapsed += 10min;
  for (int i = 0; i < 200; ++i) EXPECT_FALSE(shown(other, song).starred);
  heal();
  EXPECT_TRUE(shown(other, song).starred);
  EXPECT_TRUE(shown(one, next_to_it).starred);
}

TEST_F(StaleNode, ShowsAStarWhoseDocumentArrivesAfterTheHead) {
  mark(one, neighbour(), true);
  heal();
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(shown(other, song).starred);
  mark(one, song, true);
  deliver(one, other, documents::document_id(user_document("annotations", ana)));
  EXPECT_FALSE(shown(other, song).starred);
  heal();
  clock.elapsed += 5s;
  EXPECT_TRUE(shown(other, song).starred);
}

TEST_F(StaleNode, AHeadWrittenWithoutItsReplicasListsTheNodesOwnParts) {
  const auto part = mark_part(core::ItemRef::of(song));
  auto elsewhere = song;
  for (int i = 0; mark_part(core::ItemRef::of(elsewhere)) == part; ++i)
    elsewhere = library.add(std::to_string(i), {});
  mark(one, song, true);
  one.stand_in = &other;
  mark(one, elsewhere, true);
  const auto head = call(other.read(user_document("annotations", ana), kForever)).value();
  EXPECT_NE(head.document.fields.find(part), nullptr);
}

TEST_F(StaleNode, DatesDoNotComeFromStamps) {
  clock.error = std::chrono::days(20);
  const auto id = create(ana, Visibility::kPrivate).value().info.id;
  const auto write = [&] {
    ASSERT_TRUE(change(one, id, &Edit::name, "Renamed"));
    ASSERT_TRUE(call(one.listeners.save_queue(ana, {{song}, 0, 0ms, "", {}}, kForever)));
    ASSERT_TRUE(call(one.listeners.save_bookmarks(ana, {{song, 1s, "", {}, {}}}, kForever)));
    ASSERT_TRUE(call(one.listeners.report_playing(ana, {"", "app", song, 0ms, true, {}}, kForever)));
  };
  write();
  clock.error = 0ms;
  write();
  const auto now = clock.wall_now();
  EXPECT_LE(listed(one, ana).at(0).changed, now);
  EXPECT_LE(call(one.listeners.queue(ana, kForever)).value().changed, now);
  EXPECT_LE(call(one.listeners.bookmarks(ana, kForever)).value().at(0).changed, now);
  EXPECT_LE(call(one.listeners.now_playing(kForever)).value().at(0).reported, now);
}

TEST_F(StaleNode, SavingASharedPlaylistDoesNotUndoItsRemoval) {
  const auto id = create(ana, Visibility::kShared).value().info.id;
  heal();
  ASSERT_TRUE(call(one.listeners.remove_playlist(ana, id, kForever)));
  ASSERT_TRUE(change(other, id, &Edit::visibility, Visibility::kShared));
  heal();
  EXPECT_TRUE(listed(one, ana).empty());
  EXPECT_TRUE(listed(other, ben).empty());
  EXPECT_EQ(call(one.listeners.playlist(ben, id, kForever)).error().code, core::Errc::kNotFound);
}

TEST_F(StaleNode, ALateSummaryNeitherListsAPrivatePlaylistNorRenamesItBack) {
  const auto id = create(ana, Visibility::kShared).value().info.id;
  heal();
  ASSERT_TRUE(change(one, id, &Edit::visibility, Visibility::kPrivate));
  ASSERT_TRUE(change(one, id, &Edit::name, "Secret"));
  ASSERT_TRUE(change(other, id, &Edit::add, std::vector{song}));
  heal();
  EXPECT_TRUE(listed(other, ben).empty());
  EXPECT_EQ(listed(other, ana).at(0).name, "Secret");
}

TEST_F(StaleNode, AnEntryGoesWhenItsPlaylistIsFoundPrivateButNotWhenNothingIsFound) {
  const auto id = create(ana, Visibility::kShared).value().info.id;
  const auto summary =
      *call(one.read("playlists//ana", kForever)).value().document.fields.find('s' + raw(id));
  // As earlier releases stored it: in the common list too, without mirrors and without the directory.
  const Store::Change list_as_shared = [&](Document& list, const NextStamp& next) {
    list.fields.put('l' + raw(id), {}, next());
    list.fields.put('s' + raw(id), summary, next());
    list.fields.remove('v' + raw(id), next());
    return core::Result<void>();
  };
  for (const auto* name : {"playlists", "playlists//ana"}) {
    ASSERT_TRUE(call(one.edit(name, list_as_shared, kForever)));
    deliver(one, other, documents::document_id(name));
  }
  EXPECT_FALSE(call(other.listeners.playlist(ben, id, kForever)));
  EXPECT_EQ(listed(other, ben).size(), 1U);

  ASSERT_TRUE(change(one, id, &Edit::visibility, Visibility::kPrivate));
  ASSERT_TRUE(call(one.edit("playlists//ana", list_as_shared, kForever)));  // a late summary
  ASSERT_EQ(listed(one, ben).size(), 1U);
  EXPECT_EQ(call(one.listeners.playlist(ben, id, kForever)).error().code, core::Errc::kNotFound);
  EXPECT_TRUE(listed(one, ben).empty());
}

TEST_F(StaleNode, OneUsersFullListStopsNobodyElseFromSharing) {
  const std::string comment(core::kCommentBytesMax, 'c');
  const auto first = create(ana, Visibility::kShared, comment).value().info.id;
  const Store::Change fill = [](Document& document, const NextStamp& next) {
    for (int i = 0; document.live_bytes() + 1'100 < documents::kDocumentBytesMax; ++i)
      document.fields.put("x" + std::to_string(i), std::string(1'000, 'x'), next());
    return core::Result<void>();
  };
  ASSERT_TRUE(call(one.edit("playlists//ana", fill, kForever)));

  const auto before = one.disk.states();
  EXPECT_EQ(create(ana, Visibility::kShared, comment).error().code, core::Errc::kTooLarge);
  for (const auto& [id, state] : one.disk.states())
    EXPECT_TRUE(before.contains(id) || documents::decode(state).value().removed);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(create(ben, Visibility::kShared, comment));
  EXPECT_EQ(listed(one, ana).size(), 3U);
  ASSERT_TRUE(change(one, first, &Edit::visibility, Visibility::kPrivate));
  EXPECT_EQ(listed(one, ben).size(), 2U);
}

}  // namespace
}  // namespace kadenza::services::listeners
