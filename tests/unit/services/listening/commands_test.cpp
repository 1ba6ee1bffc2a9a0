// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/commands.hpp"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "services/documents/edit.hpp"
#include "services/listeners/erased_accounts.hpp"
#include "services/listeners/fields.hpp"
#include "support/manual_clock.hpp"

namespace kadenza::services::listening {
namespace {

using namespace std::chrono_literals;
using core::Errc;
using enum core::SessionCommand::Action;
using Place = core::SessionCommand::Place;

/// Ana's session plays "abc" and is open, with Bea as a guest. A song is a letter and lasts 10 s.
class SessionCommands : public ::testing::Test {
 protected:
  SessionCommands() {
    apply({.action = kLoad}, "abc");
    apply({.action = kOpen});
    EXPECT_FALSE(error_of("bea", {.action = kOutput}));
  }

  std::optional<Errc> error_of(const std::string& user, core::SessionCommand command,
                               std::string_view songs = {}) {
    ++writer;
    clock.elapsed += 1ms;
    if (command.id == 0) command.id = writer * 10'000;
    CommandContext context{.who = {user},
                           .host = {"ana"},
                           .now = clock.wall_now(),
                           .target = {command.user},
                           .online = online,
                           .sounds = sounds};
    for (const char letter : songs) {
      core::SongId song;
      song.bytes[0] = static_cast<std::uint8_t>(letter);
      context.entries.push_back({command.id + context.entries.size(), song, 10s, user});
    }
    auto edited = document;
    const auto change = [&](Document& target, const NextStamp& next) {
      return apply_command(command, context, target, next);
    };
    if (const auto done = documents::apply_edit(edited, change, writer, context.now); !done)
      return done.error().code;
    document = std::move(edited);
    return std::nullopt;
  }
  void apply(const core::SessionCommand& command, std::string_view songs = {}) {
    EXPECT_EQ(error_of("ana", command, songs), std::nullopt);
  }
  /// Both start from the current state, and `later` has the later stamps.
  void concurrently(const auto& earlier, const auto& later) {
    auto other = document;
    earlier();
    std::swap(document, other);
    later();
    document.merge(other);
  }

  std::string queue() const {
    std::string letters;
    for (const auto& entry : read_session(document).entries)
      letters += static_cast<char>(entry.song.bytes[0]);
    return letters;
  }
  core::EntryId id(char letter) const { return read_session(document).entries.at(queue().find(letter)).id; }
  /// The song and its position in seconds; "-" past the end.
  std::string playing() const {
    const auto state = read_session(document);
    const auto now =
        advance(resolve(state.anchor, state.entries, clock.wall_now()), state.entries, clock.wall_now());
    return fmt::format("{}{}{}", (queue() + '-').at(now.index), now.position / 1s,
                       now.paused ? " paused" : "");
  }
  std::string playing_after(core::Duration time) {
    clock.elapsed += time;
    return playing();
  }

  testing::ManualClock clock;
  Document document;
  crdt::Writer writer = 0;
  std::set<std::string> online;
  bool sounds = true;
};

TEST_F(SessionCommands, PauseSeekAndTheEndOfTheQueue) {
  EXPECT_EQ(playing_after(14s), "b4");
  apply({.action = kPause, .at = clock.wall_now() - 1s});
  apply({.action = kSeek, .entry = id('a'), .position = 1s});
  EXPECT_EQ(playing_after(1h), "b3 paused");
  apply({.action = kSeek, .entry = id('b'), .position = 8s});
  apply({.action = kPlay, .at = clock.wall_now() - 1h});
  EXPECT_EQ(playing(), "c3");
  EXPECT_EQ(playing_after(1h), "-0");
  apply({.action = kAdd}, "x");
  EXPECT_EQ(playing_after(2s), "x2");
  clock.elapsed += 1h;
  apply({.action = kPlay});
  EXPECT_EQ(playing(), "a0");
}

TEST_F(SessionCommands, RepeatWrapsAndSurvivesEdits) {
  apply({.action = kRepeat, .repeat = core::Repeat::kAll});
  EXPECT_EQ(playing_after(322s), "c2");
  apply({.action = kAdd, .place = Place::kEnd}, "x");
  EXPECT_EQ(playing_after(10s), "x2");
  apply({.action = kRemove, .entries = {id('x')}});
  apply({.action = kRepeat, .repeat = core::Repeat::kOne});
  EXPECT_EQ(playing_after(43s), "a3");
}

TEST_F(SessionCommands, ArrangeKeepsThePlaceAndWhatItDoesNotName) {
  clock.elapsed += 14s;
  apply({.action = kAdd}, "x");
  apply({.action = kArrange, .entries = {id('b'), 77, id('c'), id('a')}, .up_next_entries = {id('c')}});
  EXPECT_EQ(queue() + ' ' + playing(), "bxca b4");
  apply({.action = kLoad}, "de");
  EXPECT_EQ(queue(), "dxce");
  apply({.action = kArrange, .entries = {id('d'), id('x')}});
  apply({.action = kLoad}, "f");
  EXPECT_EQ(queue(), "fc");
}

TEST_F(SessionCommands, TheOrderBeforeAShuffleBelongsToItsList) {
  const std::vector order{id('a'), id('b'), id('c')};
  const core::SessionCommand shuffle{
      .action = kArrange, .entries = {id('a'), id('c'), id('b')}, .unshuffled = order};
  const auto version = read_session(document).queue_version;
  apply({.action = kArrange, .entries = order, .unshuffled = order});
  EXPECT_EQ(read_session(document).unshuffled, order);
  EXPECT_NE(read_session(document).queue_version, version);
  apply({.action = kArrange, .entries = order});
  EXPECT_FALSE(read_session(document).unshuffled);
  concurrently([&] { apply({.action = kLoad}, "de"); }, [&] { apply(shuffle); });
  EXPECT_FALSE(read_session(document).unshuffled);
  apply({.action = kLoad, .id = 5, .unshuffled = {{6, 5}}}, "fg");
  EXPECT_EQ(read_session(document).unshuffled, (std::vector{id('g'), id('f')}));
}

TEST_F(SessionCommands, EachUserHasASleepTimerThatFollowsTheSound) {
  apply({.action = kOpen, .add_only = true});
  apply({.action = kSleep, .sleep = {.after_song = true}});
  apply({.action = kOutput, .device = "kitchen"});
  const auto time = std::chrono::floor<std::chrono::milliseconds>(clock.wall_now() + 1h);
  EXPECT_FALSE(error_of("bea", {.action = kSleep, .sleep = {.at = time}}));
  EXPECT_TRUE(read_session(document).host.sleep.after_song);
  EXPECT_EQ(read_session(document).guests.at(0).sleep.at, time);
  apply({.action = kEnd});
  apply({.action = kRelease, .device = "kitchen"});
  EXPECT_FALSE(read_session(document).host.sleep.after_song);
}

TEST_F(SessionCommands, TheCurrentSongPlaysOnWhenTheQueueChangesBeforeIt) {
  clock.elapsed += 14s;
  apply({.action = kMove, .entry = id('c'), .before = id('b')});
  EXPECT_EQ(queue() + ' ' + playing(), "acb b4");
  apply({.action = kRemove, .entries = {id('a')}});
  EXPECT_EQ(playing(), "b4");
  apply({.action = kSet}, "xybz");
  EXPECT_EQ(playing(), "b4");
  const auto gone = id('b');
  apply({.action = kRemove, .entries = {gone}});
  EXPECT_EQ(playing(), "z0");
  EXPECT_EQ(error_of("ana", {.action = kSkip, .entry = gone}), Errc::kConflict);
  EXPECT_EQ(error_of("ana", {.action = kMove, .entry = gone}), Errc::kConflict);
}

TEST_F(SessionCommands, AQueueIsAnAppsFromSetUntilTheNextLoad) {
  EXPECT_FALSE(read_session(document).from_app);
  apply({.action = kSet}, "xy");
  apply({.action = kAdd}, "z");
  EXPECT_TRUE(read_session(document).from_app);
  apply({.action = kLoad}, "ab");
  EXPECT_FALSE(read_session(document).from_app);
}

TEST_F(SessionCommands, UpNextSurvivesLoadAndShuffle) {
  apply({.action = kAdd}, "y");
  apply({.action = kAdd}, "z");
  apply({.action = kAdd, .place = Place::kNext}, "x");
  apply({.action = kLoad, .index = 1}, "0123456789");
  EXPECT_EQ(queue(), "01xyz23456789");
  apply({.action = kShuffle});
  EXPECT_TRUE(queue().starts_with("01xyz") && !queue().ends_with("23456789")) << queue();
}

TEST_F(SessionCommands, GuestsJoinFirstAndCannotActAsTheHost) {
  EXPECT_EQ(error_of("carl", {.action = kAdd}, "x"), Errc::kForbidden);
  EXPECT_FALSE(error_of("bea", {.action = kPause}));
  for (const auto action : {kOpen, kRemoveGuest, kEnd, kAttach, kRelease})
    EXPECT_EQ(error_of("bea", {.action = action}), Errc::kForbidden);
  EXPECT_FALSE(error_of("bea", {.action = kLeave}));
  EXPECT_EQ(error_of("bea", {.action = kPlay}), Errc::kForbidden);
}

TEST_F(SessionCommands, AnotherDevicesQueueDoesNotReplaceAnOpenSessionInUse) {
  apply({.action = kOutput, .device = "laptop"});
  apply({.action = kAttach, .device = "tablet"});
  online = {"ana"};
  EXPECT_EQ(error_of("ana", {.action = kAttach, .device = "tablet"}), Errc::kConflict);
  apply({.action = kPause});
  apply({.action = kAttach, .device = "tablet"});
  online = {"bea"};
  EXPECT_EQ(error_of("ana", {.action = kAttach, .device = "tablet"}), Errc::kConflict);
  apply({.action = kAttach, .device = "laptop"});
  apply({.action = kEnd});
  apply({.action = kAttach, .device = "tablet"});
}

TEST_F(SessionCommands, AddOnlyGuestsWaitInLineAndRemoveOnlyTheirOwnSongs) {
  apply({.action = kOpen, .add_only = true});
  apply({.action = kAdd}, "x");
  for (const auto action : {kLoad, kSet, kRemove, kMove, kShuffle, kPlay, kPause, kSeek, kSkip, kRepeat})
    EXPECT_EQ(error_of("bea", {.action = action, .entries = {id('x')}}), Errc::kForbidden);
  EXPECT_FALSE(error_of("bea", {.action = kAdd, .place = Place::kNext}, "yz"));
  EXPECT_FALSE(error_of("bea", {.action = kRemove, .entries = {id('y')}}));
  EXPECT_EQ(queue(), "axzbc");
}

TEST_F(SessionCommands, PeopleTakeTurnsInUpNext) {
  for (const auto* guest : {"carl", "dan"}) error_of(guest, {.action = kOutput});
  error_of("bea", {.action = kAdd}, "12345");
  error_of("carl", {.action = kAdd}, "x");
  error_of("carl", {.action = kAdd}, "y");
  EXPECT_EQ(queue(), "a1x2y345bc");
  apply({.action = kAdd}, "PQ");
  EXPECT_EQ(queue(), "a1xP2yQ345bc");

  apply({.action = kSkip, .entry = id('3')});
  error_of("dan", {.action = kAdd}, "!");
  EXPECT_TRUE(queue().ends_with("3!45bc")) << queue();
  EXPECT_EQ(playing_after(12s), "!2");
  error_of("dan", {.action = kAdd}, "?");
  EXPECT_TRUE(queue().ends_with("3!4?5bc")) << queue();
  EXPECT_EQ(playing(), "!2");

  apply({.action = kEnd});
  apply({.action = kAdd}, "R");
  EXPECT_TRUE(queue().ends_with("3!4?5Rbc")) << queue();
}

TEST_F(SessionCommands, WaitingSongsGoWithTheirGuest) {
  error_of("carl", {.action = kOutput});
  error_of("bea", {.action = kAdd}, "123");
  error_of("carl", {.action = kAdd}, "xyz");
  EXPECT_EQ(playing_after(32s), "22");
  apply({.action = kRemoveGuest, .user = "bea"});
  EXPECT_EQ(queue() + ' ' + playing(), "a1x2yzbc 22");
  apply({.action = kRepeat, .repeat = core::Repeat::kAll});
  EXPECT_FALSE(error_of("carl", {.action = kLeave}));
  apply({.action = kLeave});
  EXPECT_EQ(queue() + ' ' + playing(), "a12bc 22");
}

TEST_F(SessionCommands, AGuestsCommandsDoNotKeepASilentSessionOpen) {
  sounds = false;
  clock.elapsed += kOpenAfterLastSound - 1min;
  EXPECT_FALSE(error_of("bea", {.action = kAdd}, "x"));
  clock.elapsed += 1min;
  EXPECT_EQ(error_of("bea", {.action = kAdd}, "y"), Errc::kNotFound);
  apply({.action = kOpen});
  EXPECT_TRUE(read_session(document).guests.empty());
  EXPECT_FALSE(error_of("bea", {.action = kOutput}));
}

TEST_F(SessionCommands, AnOpeningStoredWithoutASoundRecordCountsFromItsCommand) {
  sounds = false;
  clock.elapsed += 2h;
  auto commands = read_session(document).commands;
  commands.set_time(listeners::milliseconds_of(clock.wall_now()));
  const auto reopen = [&](Document& target, const NextStamp& next) {
    target.fields.put("opening", read_session(target).opening.SerializeAsString(), next());
    target.fields.put("commands", commands.SerializeAsString(), next());
    return core::Result<void>();
  };
  ASSERT_TRUE(documents::apply_edit(document, reopen, ++writer, clock.wall_now()));
  EXPECT_FALSE(read_session(document).is_open({"ana"}, clock.wall_now() + kOpenAfterLastSound, false));
  EXPECT_FALSE(error_of("bea", {.action = kAdd}, "x"));
}

TEST_F(SessionCommands, ARemovedGuestStaysOutUntilTheNextOpening) {
  concurrently([&] { apply({.action = kRemoveGuest, .user = "bea"}); },
               [&] { error_of("bea", {.action = kOutput}); });
  EXPECT_TRUE(read_session(document).guests.empty());
  apply({.action = kOpen, .add_only = true});
  EXPECT_EQ(error_of("bea", {.action = kOutput}), Errc::kForbidden);
  apply({.action = kEnd});
  EXPECT_EQ(error_of("bea", {.action = kOutput}), Errc::kNotFound);
  apply({.action = kOpen});
  EXPECT_FALSE(error_of("bea", {.action = kOutput}));
}

TEST_F(SessionCommands, AFullQueueDropsOnlyPlayedEntries) {
  apply({.action = kAdd, .place = Place::kEnd}, std::string(core::kSessionEntriesMax - 3, '.'));
  clock.elapsed += 12s;
  EXPECT_EQ(error_of("ana", {.action = kAdd}, "xy"), Errc::kTooLarge);
  apply({.action = kAdd}, "x");
  EXPECT_TRUE(queue().starts_with("bxc"));
  EXPECT_EQ(playing(), "b2");
}

TEST_F(SessionCommands, AFullSessionDropsOnlyAbsentGuests) {
  while (online.size() + 1 < core::kSessionParticipantsMax) {
    const auto guest = fmt::format("guest{}", online.size());
    EXPECT_FALSE(error_of(guest, {.action = kOutput}));
    online.insert(guest);
  }
  EXPECT_EQ(error_of("bea", {.action = kOutput}), Errc::kTooLarge);
}

TEST_F(SessionCommands, TwoSkipsMoveOneSong) {
  const core::SessionCommand skip{.action = kSkip, .entry = id('b'), .from = id('a')};
  concurrently([&] { apply(skip); }, [&] { apply(skip); });
  clock.elapsed += 1s;
  apply(skip);
  EXPECT_EQ(playing(), "b1");
}

TEST_F(SessionCommands, AnAdditionUndoesNoPauseAndAPauseNoLoad) {
  concurrently([&] { apply({.action = kPause}); }, [&] { apply({.action = kAdd}, "x"); });
  EXPECT_EQ(queue() + ' ' + playing(), "axbc a0 paused");
  apply({.action = kPlay});
  concurrently([&] { apply({.action = kLoad}, "de"); }, [&] { apply({.action = kPause}); });
  EXPECT_EQ(queue() + ' ' + playing(), "dxe d0");
}

TEST_F(SessionCommands, ACommandOnAReplacedQueueLeavesTheNewTimelineAlone) {
  concurrently(
      [&] {
        apply({.action = kLoad}, "de");
        apply({.action = kSkip, .entry = id('e'), .paused = true});
      },
      [&] { apply({.action = kSkip, .entry = id('b')}); });
  EXPECT_EQ(playing(), "e0 paused");
}

TEST_F(SessionCommands, AReleaseUndoesNothingThatItHasNotSeen) {
  apply({.action = kEnd});
  apply({.action = kOutput, .device = "laptop"});
  const auto start = document;
  const auto after_release_beside = [&](const core::SessionCommand& command, std::string_view songs = {}) {
    document = start;
    concurrently([&] { apply(command, songs); }, [&] { apply({.action = kRelease, .device = "laptop"}); });
    apply({.action = kEnd});
    return fmt::format("{} {} on {}", queue(), playing(), read_session(document).host.device);
  };
  EXPECT_EQ(after_release_beside({.action = kOutput, .device = "phone"}), "abc a0 on phone");
  EXPECT_EQ(after_release_beside({.action = kLoad, .device = "phone"}, "de"), "de d0 on phone");
  EXPECT_EQ(after_release_beside({.action = kOpen}), "abc a0 on ");
}

TEST_F(SessionCommands, AReleasedQueueDoesNotComeBack) {
  apply({.action = kEnd});
  apply({.action = kSet}, "abc");
  apply({.action = kOutput, .device = "laptop"});
  for (int times = 0; times < 2; ++times) apply({.action = kRelease, .device = "laptop"});
  EXPECT_EQ(queue() + read_session(document).host.device, "");
  const auto released = document;
  apply({.action = kOutput, .device = "phone"});
  apply({.action = kAdd}, "x");
  EXPECT_EQ(queue() + ' ' + playing(), "x x0 paused");
  EXPECT_FALSE(read_session(document).from_app);

  document = released;
  concurrently([&] { apply({.action = kLoad, .device = "phone"}, "de"); },
               [&] { apply({.action = kPause}); });
  EXPECT_EQ(queue() + ' ' + playing() + ' ' + read_session(document).host.device, "de d0 phone");
}

TEST_F(SessionCommands, ConcurrentLoadsDoNotInterleave) {
  concurrently([&] { apply({.action = kLoad}, "def"); }, [&] { apply({.action = kLoad}, "xyz"); });
  EXPECT_EQ(queue(), "xyz");
}

TEST_F(SessionCommands, ARetriedAdditionCountsOnce) {
  const auto add = [&] { apply({.action = kAdd, .id = 7}, "x"); };
  concurrently(add, add);
  EXPECT_EQ(queue(), "axbc");
  apply({.action = kMove, .entry = id('x')});
  EXPECT_EQ(queue(), "abcx");
  apply({.action = kRemove, .entries = {id('x')}});
  add();
  EXPECT_EQ(queue(), "abc");
}

TEST_F(SessionCommands, NodesThatSeeARetryInDifferentOrdersDoNotLoseIt) {
  const auto start = document;
  apply({.action = kAdd, .id = 7}, "x");
  const auto first = std::exchange(document, start);
  apply({.action = kAdd, .id = 7, .place = Place::kEnd}, "x");
  const auto merge_and_edit = [&] {
    document.merge(first);
    apply({.action = kRemove, .entries = {id('b')}});
  };
  concurrently(merge_and_edit, [&] {
    apply({.action = kMove, .entry = 7, .before = id('a')});
    merge_and_edit();
  });
  EXPECT_TRUE(queue().contains('x')) << queue();
}

TEST_F(SessionCommands, AnOpeningLapsesADayAfterTheLastCommand) {
  for (int day = 0; day < 2; ++day) {
    clock.elapsed += 23h;
    EXPECT_FALSE(error_of("bea", {.action = kPlay}));
  }
  clock.elapsed += 24h;
  EXPECT_EQ(error_of("bea", {.action = kOutput}), Errc::kNotFound);
  apply({.action = kPlay});
  EXPECT_EQ(error_of("bea", {.action = kOutput}), Errc::kNotFound);
}

TEST_F(SessionCommands, ADocumentThatAJoinGaveToAnotherAccountIsClosed) {
  const auto state = read_session(document);
  EXPECT_TRUE(state.is_open({"ana"}, clock.wall_now(), true));
  EXPECT_FALSE(state.is_open({.user = "ana", .account_id = "other"}, clock.wall_now(), true));
}

TEST_F(SessionCommands, ItIsErasedWithItsHost) {
  const auto key = documents::document_id(session_document({"ana"}));
  EXPECT_FALSE(listeners::ErasedAccounts({"carl"}).erase(key, document, clock.wall_now()));
  EXPECT_TRUE(listeners::ErasedAccounts({"ana"}).erase(key, document, clock.wall_now()));
  EXPECT_EQ(queue(), "");
}

}  // namespace
}  // namespace kadenza::services::listening
