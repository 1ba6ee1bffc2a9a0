// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/holds.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/amendments.hpp"
#include "core/sha256.hpp"
#include "core/trash.hpp"
#include "folder_fixture.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/skipped_files.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/formats/song_proto.hpp"
#include "services/library/editing/conflicts.hpp"
#include "services/library/file_references.hpp"
#include "services/library/holds/expiry.hpp"
#include "services/library/local_replication.hpp"

namespace kadenza::services::folders {
namespace {

class Holds : public FolderFixture {
 protected:
  core::Trash& trash() { return library_->editor()->trash(); }
  std::vector<core::TrashEntry> entries() { return must(trash().list(admin_, {}, kNoDeadline)).items; }
  Names causes() {
    Names names;
    for (const auto& entry : entries()) names.emplace_back(entry.release.cause_name());
    std::ranges::sort(names);
    return names;
  }
  Files alternates(core::SongId id) {
    Files found;
    for (const auto& one : must(trash().alternates(id, kNoDeadline))) found.insert(one.file);
    return found;
  }
  bool is_stored(const Tune& tune) {
    return must(library_->songs().references()->stored({hash(tune)})).front();
  }
  core::Song row(core::SongId id) { return must(library_->rows().rows({id})).at(0); }

  /// One pass marks, and the next frees.
  void pass_days(int days) {
    library::LocalReplication alone(library_->songs(), clock_);
    const library::Editing editing{library_->songs(), library_->rows(), alone, clock_};
    must(library::expire_removals(editing, std::chrono::days(days)));
    must(library::expire_removals(editing, {}));
  }
  template <class Change>
  void change(core::SongId id) {
    must(library_->editor()->correct({id, Change(), admin_}, kNoDeadline));
  }
  void replace(core::SongId id, const Tune& tune) {
    const auto text = tune.bytes();
    const std::vector<std::uint8_t> bytes(text.begin(), text.end());
    const auto started = must(library_->start_upload(bytes.size(), "admin", kNoDeadline));
    must(started->write(bytes, kNoDeadline));
    must(started->finish({.replace = id, .by_admin = true}, kNoDeadline));
  }
  std::shared_ptr<library::IncomingSong> receive(const Tune& tune) {
    const auto text = tune.bytes();
    const std::vector<std::uint8_t> bytes(text.begin(), text.end());
    auto incoming = must(
        library_->songs().receive(bytes.size(), library::SongStore::Purpose::upload("admin"), kNoDeadline));
    must(incoming->write(bytes, kNoDeadline));
    return incoming;
  }
  /// As repair brings a record that another node stored first.
  void lose_to(const core::Song& loser, const Tune& winner) {
    const auto incoming = receive(winner);
    auto record = must(incoming->examine({}, kNoDeadline)).record;
    record.song.first_stored = loser.first_stored - std::chrono::seconds(1);
    ASSERT_TRUE(must(incoming->commit(record, std::nullopt, library::OnConflict::kMerge, kNoDeadline)).added);
  }

  const Tune first_{1, "Pier"}, second_{2, "Pier"}, third_{3, "Pier"}, other_{4, "Moss"};
};

TEST_F(Holds, TheLoserOfAConflictStaysAndCanBeChosen) {
  const auto pier = upload(first_);
  lose_to(pier, second_);
  pass_days(400);
  EXPECT_EQ(alternates(pier.id), Files{hash(first_)});
  EXPECT_EQ(causes(), Names());

  must(trash().choose_alternate(pier.id, hash(first_), admin_, kNoDeadline));
  pass_days(400);
  EXPECT_TRUE(plays("Pier", first_));
  EXPECT_EQ(alternates(pier.id), Files{hash(second_)});

  must(trash().remove_alternate(pier.id, hash(second_), admin_, kNoDeadline));
  pass_days(29);
  EXPECT_EQ(causes(), Names{"alternate_removed"});
  EXPECT_TRUE(is_stored(second_));
  pass_days(2);
  EXPECT_FALSE(is_stored(second_));
}

TEST_F(Holds, AReplicaKeepsAnOverwrittenVersionIfTheFolderHasGivenUpTheNewOne) {
  const core::NodeId friends{core::sha256("friend").bytes};
  const auto amend = [this](const core::Song& song, std::string_view field, std::string value) {
    const std::vector amendments{core::next_amendment(song, field, std::move(value), clock_.wall_now())};
    return core::amended(song, amendments);
  };
  const auto release = [&](const core::Song& hold, core::Release why) {
    why.folder_node = friends;
    return amend(hold, core::kReleasedField, core::release_value(hold, why));
  };
  for (const bool is_given_up : {false, true}) {
    const Tune& tune = is_given_up ? first_ : other_;
    const auto incoming = receive(tune);
    auto record = must(incoming->examine({}, kNoDeadline)).record;
    record.song.source = friends;
    auto song = must(incoming->commit(record, std::nullopt, library::OnConflict::kMerge, kNoDeadline)).song;
    const core::Hold hold{song.id, "folder"};
    auto old_hold = core::folder_hold(hold, song.audio, song.size);
    ASSERT_TRUE(await(library_->songs().adopt({old_hold, record.chunks, {}})));

    // The rows of a retag arrive, but its file never does.
    song.audio = hash(tune.with("TCON", "Folk"));
    ++song.generation;
    ++song.stamp;
    auto new_hold = core::folder_hold(hold, song.audio, song.size);
    if (is_given_up) new_hold = release(new_hold, {.cause = core::Release::Cause::kPruned});
    old_hold = release(old_hold, {.cause = core::Release::Cause::kOverwritten, .successor = new_hold.id});
    old_hold = amend(old_hold, core::kExpiredField, core::retention_of(old_hold));
    must(library_->rows().merge({song, old_hold, new_hold}));
    pass_days(1);
    EXPECT_EQ(is_stored(tune), is_given_up);
  }
}

TEST_F(Holds, AlternatesGoAndReturnWithTheirSong) {
  const auto pier = upload(first_);
  lose_to(pier, second_);
  change<core::Correction::Remove>(pier.id);
  EXPECT_EQ(causes(), (Names{"removed", "removed"}));
  pass_days(29);
  change<core::Correction::Restore>(pier.id);
  pass_days(31);
  EXPECT_EQ(alternates(pier.id), Files{hash(first_)});
  change<core::Correction::Remove>(pier.id);
  pass_days(31);
  EXPECT_FALSE(is_stored(first_) || is_stored(second_));
}

TEST_F(Holds, AFileThatIsReplacedASecondTimeGetsThirtyDaysAgain) {
  const auto pier = upload(first_);
  replace(pier.id, second_);
  pass_days(20);
  change<core::Correction::RevertAudio>(pier.id);
  replace(pier.id, third_);
  pass_days(20);
  EXPECT_EQ(causes(), (Names{"replaced", "replaced"}));
  EXPECT_TRUE(is_stored(first_));
  pass_days(11);
  EXPECT_FALSE(is_stored(first_) || is_stored(second_));
  EXPECT_TRUE(plays("Pier", third_));
}

TEST_F(Holds, AReplacedFileWhoseRecordWasLostIsRestoredFromAnotherRecord) {
  const auto pier = upload(first_);
  replace(pier.id, second_);
  const auto replaced = entries().at(0).id;
  auto other = *must(library_->songs().record(replaced));
  other.song = pier;
  other.song.id = upload(other_).id;
  other = core::song_hold(other);
  ASSERT_TRUE(await(library_->songs().adopt(other)));
  must(library_->songs().remove(replaced, hash(first_)));

  must(trash().restore(replaced, admin_, kNoDeadline));
  must(library_->songs().remove(other.song.id, hash(first_)));
  must(trash().choose_alternate(pier.id, hash(first_), admin_, kNoDeadline));
  EXPECT_TRUE(plays("Pier", first_));
}

TEST_F(Holds, ARemovalAndItsExpiryLeaveOtherAudioAlone) {
  const auto pier = upload(first_);
  change<core::Correction::Remove>(pier.id);
  pass_days(31);
  lose_to(pier, second_);
  pass_days(31);
  EXPECT_TRUE(plays("Pier", second_));
}

TEST_F(Holds, TheRemovalOfAnotherRecordWithTheSameBytesReleasesNoAlternate) {
  auto pier = upload(first_);
  change<core::Correction::Remove>(pier.id);
  lose_to(pier, first_);
  pier.first_stored -= std::chrono::seconds(1);
  lose_to(pier, second_);
  library::LocalReplication alone(library_->songs(), clock_);
  const library::Editing editing{library_->songs(), library_->rows(), alone, clock_};
  must(library::settle_alternate(editing, core::Hold{pier.id}.id(hash(first_))));
  EXPECT_EQ(alternates(pier.id), Files{hash(first_)});
}

TEST_F(Holds, AnEarlierReleasesRemovalHidesOtherAudioButNeverExpiresIt) {
  const auto pier = upload(first_);
  const core::Removal only_a_date{.date = clock_.wall_now()};
  auto removal = core::next_amendment(pier, core::kRemovedField, only_a_date.text(), only_a_date.date);
  removal.origin = core::Origin::of(core::as_stored(pier));
  must(library_->rows().merge({core::amended(pier, std::vector{removal})}));
  pass_days(31);
  ASSERT_FALSE(is_stored(first_));
  lose_to(pier, second_);
  pass_days(400);
  EXPECT_EQ(titles(), Names());
  ASSERT_EQ(causes(), Names{"unlisted"});
  EXPECT_FALSE(entries().front().expires);
  must(trash().restore(pier.id, admin_, kNoDeadline));
  EXPECT_TRUE(plays("Pier", second_));
}

TEST_F(Holds, AnAlternateThatNobodyReleasedBringsItsExpiredSongBack) {
  const auto pier = upload(first_);
  lose_to(pier, second_);
  must(library_->editor()->correct({pier.id, core::Correction::Remove{false}, admin_}, kNoDeadline));
  pass_days(400);
  ASSERT_EQ(causes(), Names{"unlisted"});
  must(trash().restore(entries().front().id, admin_, kNoDeadline));
  EXPECT_TRUE(plays("Pier", first_));
  EXPECT_EQ(causes(), Names());
}

TEST_F(Holds, AVersionWhoseHoldIsStillQueuedGetsItBeforeItIsOverwritten) {
  const auto tune = write_album("Tides", "Tides", 1).front().with("TCON", "Jazz");
  add();
  await(folder().stop());  // or it would work off the queue
  FolderState& state = folder().state();
  auto retagged = entry("Tides/01.mp3");
  retagged.songs.front().file = hash(tune);
  state.list->put("Tides/01.mp3", std::move(retagged));
  const auto file = held_file(entry("Tides/01.mp3")).value();
  const auto announce = [&](const Tune& now) {
    state.unheld["Tides/01.mp3"] = file;
    await(hold_before_overwrite(state, "Tides/01.mp3", hash(now)));
    return must(find_hold(state, file));
  };
  EXPECT_FALSE(announce(tune));
  const auto hold = announce(tune.with("TCON", "Folk"));
  ASSERT_TRUE(hold && core::is_active_hold(*hold));
}

TEST_F(Holds, NothingExpiresUntilTheListedFilesHaveTheirHolds) {
  folders_held_ = false;
  const auto moss = upload(other_);
  change<core::Correction::Remove>(moss.id);
  pass_days(400);
  EXPECT_FALSE(await(trash().empty({moss.id}, admin_, kNoDeadline)));
  EXPECT_TRUE(is_stored(other_));

  folders_held_ = true;
  pass_days(0);
  EXPECT_FALSE(is_stored(other_));
}

TEST_F(Holds, AFileThatAnEarlierReleaseSupersededBecomesAnAlternate) {
  const auto pier = upload(second_);
  stop();
  {
    const auto text = first_.bytes();
    auto store = blobs::BlobStore::open({.folder = folder_.path() / "blobs"}).value();
    const auto loser = store.put(std::vector<std::uint8_t>(text.begin(), text.end())).value().digest;
    const auto database = catalogue::Database::open(folder_.path()).value();
    ASSERT_TRUE(database->write([&](catalogue::Transaction& transaction) -> core::Result<void> {
      catalogue::Query(transaction.connection(), "INSERT INTO superseded VALUES (?1, ?2, NULL, ?3, ?4, 1)",
                       pier.id, loser, pier.audio, catalogue::milliseconds(clock_.wall_now()))
          .run();
      return {};
    }));
    const catalogue::RecordStore records(*database);
    EXPECT_EQ(records.superseded().value().size(), 1U);
    EXPECT_TRUE(records.names_audio(loser).value());
  }
  start();
  must(library_->songs().hold_superseded());
  pass_days(400);
  EXPECT_EQ(must(library_->songs().superseded()), 0U);
  must(trash().choose_alternate(pier.id, hash(first_), admin_, kNoDeadline));
  EXPECT_TRUE(plays("Pier", first_));
}

TEST_F(Holds, SurviveTheLossOfTheDatabase) {
  const auto pier = upload(first_);
  lose_to(pier, second_);
  replace(pier.id, third_);
  stop();
  ASSERT_TRUE(std::filesystem::remove(folder_.path() / "library.db"));
  start();
  EXPECT_EQ(alternates(pier.id), Files{hash(first_)});
  ASSERT_EQ(causes(), Names{"replaced"});
  EXPECT_EQ(entries().front().file, hash(second_));
}

TEST_F(Holds, AFolderHoldsOtherRipsAndRefusedAudioButNoOtherFile) {
  const auto copy = first_.with("TCON", "Folk");
  write("a/pier.mp3", first_);
  write("b/pier.mp3", copy);
  write("b/live.tta", "a format that is not supported");
  write("b/broken.mp3", "no audio");
  write("b/empty.mp3", "");
  write("b/letter.odt", "private");
  add();
  await_holds(
      {hash(first_), hash(copy), core::sha256(read("b/live.tta")), core::sha256(read("b/broken.mp3"))});
  EXPECT_EQ(coverage(), (Counts{{"pending", 5}, {"not_covered", 1}}));
}

TEST_F(Holds, AFolderKeepsADeletedFileOfARemovedSongUntilItIsPruned) {
  const auto pier = upload(first_);
  write("pier.mp3", first_);
  write("moss.mp3", other_);
  add();
  await_holds({hash(first_), hash(other_)});
  change<core::Correction::Remove>(pier.id);
  erase("pier.mp3");
  scan();
  EXPECT_EQ(prune().released, 0U);
  pass_days(400);
  EXPECT_EQ(files().at("pier.mp3").coverage, Coverage::kDeleted);

  EXPECT_EQ(prune({.all = true}).released, 1U);
  ASSERT_EQ(causes(), Names{"pruned"});
  const auto entry = entries().front();
  EXPECT_EQ(entry.release.path, "pier.mp3");
  pass_days(31);
  EXPECT_FALSE(is_stored(first_));
  EXPECT_LT(formats::serialize(row(entry.id)).size(), 350U);  // in a cluster it has up to four ids more
}

TEST_F(Holds, AFileIsReleasedOnlyWhenNoPathHasItsBytes) {
  const auto retagged = first_.with("TCON", "Folk");
  write("a/pier.mp3", first_);
  write("b/pier.mp3", first_);
  add();
  await_holds({hash(first_)});
  write("a/pier.mp3", retagged);
  scan();
  await_holds({hash(first_), hash(retagged)});
  write("b/pier.mp3", retagged);
  scan();
  await_holds({hash(retagged)});
}

TEST_F(Holds, TwoFilesThatSwapNamesStayHeld) {
  write("1.mp3", first_);
  write("2.mp3", other_);
  add();
  await_holds({hash(first_), hash(other_)});
  write("1.mp3", other_);
  write("2.mp3", first_);
  scan();
  await_holds({hash(first_), hash(other_)});
  EXPECT_EQ(causes(), Names());
}

TEST_F(Holds, AnUploadOutlivesTheFolderFileThatTookItsPlace) {
  const auto pier = upload(first_);
  write("pier.mp3", first_.with("TCON", "Folk"));
  write("moss.mp3", other_);
  add();
  EXPECT_EQ(alternates(pier.id), Files{hash(first_)});
  erase("pier.mp3");
  prune({.all = true});
  pass_days(400);
  EXPECT_EQ(causes(), Names{"unlisted"});
  EXPECT_TRUE(is_stored(first_));
}

TEST_F(Holds, UploadingARetaggedCopyKeepsTheSongWhenItsFolderFileIsDeleted) {
  write("pier.mp3", first_);
  write("moss.mp3", other_);
  add();
  upload(first_.with("TCON", "Folk"), "uploader");
  erase("pier.mp3");
  scan();
  prune({.all = true});
  pass_days(400);
  EXPECT_TRUE(plays("Pier", first_));
}

TEST_F(Holds, ARetaggedCopyOfAnUnreadableFolderFileBecomesAnAlternate) {
  const auto copy = first_.with("TCON", "Folk");
  write("pier.mp3", first_);
  add();
  std::filesystem::remove_all(music_);
  scan();
  const auto pier = upload(copy);
  pass_days(400);
  must(trash().choose_alternate(pier.id, hash(copy), admin_, kNoDeadline));
  EXPECT_TRUE(plays("Pier", copy));
}

TEST_F(Holds, ANewReaderTakesBackWhatTheFormerOneReleasedUnlessItWasErased) {
  const auto tunes = write_album("One", "One", 3);
  write("One/rip.log", "no errors");
  const auto log = core::sha256(read("One/rip.log"));
  add();
  const auto id = folder().state().settings.id;
  must(file_lists::list_folder(*store_, {id, "former", "/music", admin_.key()}, kNoDeadline));
  add({.path = {}, .id = id});
  await_holds({hash(tunes[0]), hash(tunes[1]), hash(tunes[2]), log});

  // The former reader overwrites two files, prunes one and erases one.
  file_lists::FileList former(*store_, id);
  must(former.load(kNoDeadline));
  for (const auto& [path, file] : former.known().files())
    must(library_->referenced_songs().release(id, *held_file(file), {core::Release::Cause::kPruned}));
  for (const std::string path : {"One/01.mp3", "One/rip.log"}) {
    auto file = *former.known().find(path);
    ++file.stamp.modified_ns;
    (file.songs.empty() ? file.hash : file.songs.front().file) = core::sha256(path);
    former.put(path, file);
  }
  former.erase("One/02.mp3");
  former.erase("One/03.mp3");
  must(former.save(kNoDeadline));
  must(file_lists::write_fields(*store_, kErasedDocument, {{hash(tunes[2]).text(), ""}}, kNoDeadline));

  time_.advance(std::chrono::days(1));
  run_until([this] { return !folder().state().reread.empty(); });
  scan();
  await_holds({hash(tunes[0]), hash(tunes[1]), log});
  EXPECT_EQ(listed(), (Names{"One/01.mp3", "One/02.mp3", "One/rip.log"}));
}

TEST_F(Holds, AFormerReaderThatOverwroteTheTakeoverCannotForgetTheFolder) {
  write_album("One", "One", 1);
  add();
  const auto settings = folder().state().settings;
  const auto takeover = fmt::format("successor{0}{1}{0}/music", '\0', admin_.key());
  must(file_lists::write_fields(*store_, file_lists::index_name(settings.id), {{"reader/1", takeover}},
                                kNoDeadline));

  const auto while_reading = await(service_->remove(settings.path, true));
  ASSERT_FALSE(while_reading);
  EXPECT_EQ(while_reading.error().code, core::Errc::kConflict);
  must(service_->remove(settings.path, false));
  const auto after_removal = await(service_->remove(settings.path, true));
  ASSERT_FALSE(after_removal);
  EXPECT_EQ(after_removal.error().code, core::Errc::kConflict);

  file_lists::FileList list(*store_, settings.id);
  must(list.load(kNoDeadline));
  EXPECT_NE(list.known().find("One/01.mp3"), nullptr);
}

TEST_F(Holds, ForgettingAFolderNeedsAMajorityWhoseOwnCopiesHaveNoTakeover) {
  const auto others = std::make_shared<listeners::Store::Read>();
  read_majority_ = [others](std::string /*name*/,
                            core::Deadline /*deadline*/) -> core::Task<listeners::Store::Read> {
    co_return *others;
  };
  restart();
  write_album("One", "One", 1);
  add();

  others->complete = false;
  const auto in_minority = await(service_->remove(music_, true));
  ASSERT_FALSE(in_minority);
  EXPECT_EQ(in_minority.error().code, core::Errc::kUnavailable);

  others->complete = true;
  others->document.fields.put("reader/1", "successor", {1, 99});
  const auto taken_over = await(service_->remove(music_, true));
  ASSERT_FALSE(taken_over);
  EXPECT_EQ(taken_over.error().code, core::Errc::kConflict);

  others->document = {};
  EXPECT_TRUE(await(service_->remove(music_, true)));
}

TEST_F(Holds, AFormerReaderTakesNoHoldsAgainBeforeItsNextScan) {
  const auto one = write_album("One", "One", 1);
  add();
  await_holds({hash(one[0])});
  FolderState& state = folder().state();
  const file_lists::ListedFolder takeover{state.settings.id, "successor", "/music", admin_.key(), 1};
  must(file_lists::list_folder(*store_, takeover, kNoDeadline));

  EXPECT_FALSE(must(queue_all_holds(state)));
  EXPECT_THAT(state.unheld, ::testing::IsEmpty());
}

TEST_F(Holds, TheTrashIsListedPageByPage) {
  const auto pier = upload(first_);
  lose_to(pier, second_);  // a row that the list leaves out
  for (std::uint64_t seed = 10; seed < 15; ++seed) replace(pier.id, {seed, "Pier"});
  std::multiset<core::SongId> seen, all;
  core::PageRequest request{2};
  do {
    const auto page = must(trash().list(admin_, request, kNoDeadline));
    for (const auto& entry : page.items) seen.insert(entry.id);
    request.cursor = page.next;
  } while (!request.cursor.empty());
  for (const auto& entry : entries()) all.insert(entry.id);
  EXPECT_EQ(seen.size(), 5U);
  EXPECT_EQ(seen, all);
}

}  // namespace
}  // namespace kadenza::services::folders
