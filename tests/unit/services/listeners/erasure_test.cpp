// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "core/system_timers.hpp"
#include "listeners.pb.h"
#include "services/documents/codec.hpp"
#include "services/listeners/eraser.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"

namespace kadenza::services::listeners {
namespace {

class Erasure : public ::testing::Test {
 protected:
  using States = std::map<core::DocumentId, std::string>;
  static constexpr auto kNoDeadline = core::Deadline::max();

  template <class T>
  static T finish(core::Task<T> task) {
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }

  /// As earlier releases stored a shared playlist.
  void add_to_common_list(const core::Principal& owner, core::PlaylistId id, const std::string& name) {
    kadenza::listeners::v1::PlaylistSummary summary;
    summary.set_name(name);
    summary.mutable_owner()->set_user(owner.user);
    summary.mutable_owner()->set_account_id(owner.account_id);
    const Store::Change change = [&](Document& common, const NextStamp& next) {
      common.fields.put('l' + raw(id), {}, next());
      common.fields.put('s' + raw(id), summary.SerializeAsString(), next());
      return core::Result<void>();
    };
    ASSERT_TRUE(finish(store.edit("playlists", change, kNoDeadline)));
  }

  /// Stores one of everything, with `text` wherever a user can write one.
  void use_everything(const core::Principal& who, const std::string& text) {
    const auto item = core::ItemRef::of(song);
    for (const auto visibility : {core::Visibility::kPrivate, core::Visibility::kShared}) {
      core::PlaylistEdit content;
      content.name = text;
      content.visibility = visibility;
      content.add = {song};
      const auto id = finish(listeners.create_playlist(who, content, kNoDeadline)).value().info.id;
      if (visibility == core::Visibility::kShared) add_to_common_list(who, id, text);
    }
    ASSERT_TRUE(finish(listeners.mark(who, {{item, true, 4, {}}}, kNoDeadline)));
    const std::vector<core::Play> plays{{song, clock.wall_now()},
                                        {song, clock.wall_now() - std::chrono::days(900)}};
    ASSERT_TRUE(finish(listeners.add_plays(who, plays, kNoDeadline)));
    ASSERT_TRUE(finish(listeners.save_queue(who, {.songs = {song}, .client = text}, kNoDeadline)));
    ASSERT_TRUE(finish(listeners.save_bookmarks(who, {{.song = song, .comment = text}}, kNoDeadline)));
    ASSERT_TRUE(finish(listeners.extend_journal(who, {{0, 31}, {{7, core::Digest()}}}, kNoDeadline)));
    ASSERT_TRUE(finish(listeners.try_lease(who, 0, kNoDeadline)));
    ASSERT_TRUE(finish(listeners.create_share(who, {item}, {text, {}}, kNoDeadline)));
    ASSERT_TRUE(
        finish(listeners.report_playing(who, {.user = {}, .client = text, .song = song}, kNoDeadline)));
  }

  /// The documents that are not tombstones.
  States live() {
    States states;
    const auto page = finish(stored.page(std::nullopt, 1000));
    for (const auto& one : page.value()) {
      if (!documents::decode(*one.state)->removed) states.emplace(one.id, *one.state);
    }
    return states;
  }

  core::SystemClock clock;
  core::SystemTimers timers;
  testing::FakeLibrary library;
  const core::SongId song = library.add("Song", {});
  sim::MemoryDocumentStore stored;
  LocalStore store{stored, clock, 1};
  core::SeededRandom random{1};
  StoredListeners listeners{{store, library, clock, random, nullptr}};
  std::vector<std::string> removed;
  Eraser standalone{{stored, clock, timers, [this] { return removed; }}};
  Eraser eraser{{stored, clock, timers, [this] { return removed; },
                 [this](core::DocumentId id, const documents::Document& erased) {
                   return stored.update(id, [state = documents::encode(erased)](const auto&) {
                     return core::Result<documents::DocumentStore::State>(state);
                   });
                 }}};
};

TEST_F(Erasure, TakesEverythingOfOneAccountAndNothingOfOthersWithItsName) {
  for (const char* id : {"", "2"}) {
    use_everything({"bea", core::Role::kListener, id}, "kept");
    use_everything({"ana", core::Role::kListener, std::string("other") + id}, "kept");
  }
  const States others = live();
  for (const char* id : {"", "2"}) {
    use_everything({"ana", core::Role::kListener, id}, "secret");
    removed.push_back(core::account_key("ana", id));
  }
  const States before = live();
  ASSERT_TRUE(finish(eraser.sweep()));

  const States after = live();
  EXPECT_EQ(after.size(), others.size());
  for (const auto& [id, state] : others) {
    ASSERT_TRUE(after.contains(id));
    EXPECT_FALSE(after.at(id).contains("secret"));
    auto fields = documents::decode(after.at(id))->fields.entries();
    auto expected = documents::decode(state)->fields.entries();
    for (auto* map : {&fields, &expected})
      std::erase_if(*map, [](const auto& field) { return !field.second.value; });
    EXPECT_EQ(fields, expected);
  }
  const auto listed = finish(listeners.playlists({"cleo"}, kNoDeadline));
  EXPECT_EQ(listed.value().size(), 4U);

  for (const auto& [id, state] : before) {
    auto returning = documents::decode(state).value();
    eraser.filter(id, returning);
    EXPECT_EQ(returning.removed.has_value(), !after.contains(id));
    EXPECT_TRUE(returning.removed || documents::encode(returning) == after.at(id));
  }
}

TEST_F(Erasure, OnAStandaloneNodeLeavesNoTombstoneThatCouldHitAClustersUser) {
  use_everything({"ana", core::Role::kListener, ""}, "secret");
  removed.emplace_back("ana");
  ASSERT_TRUE(finish(standalone.sweep()));
  const auto page = finish(stored.page(std::nullopt, 1000));
  for (const auto& one : page.value()) {
    const auto document = documents::decode(*one.state).value();
    EXPECT_FALSE(document.removed);
    for (const auto& field : document.fields.entries())
      EXPECT_FALSE(field.first.contains("ana")) << field.first;
    EXPECT_FALSE(one.state->contains("secret"));
  }
}

}  // namespace
}  // namespace kadenza::services::listeners
