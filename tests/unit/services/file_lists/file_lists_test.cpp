// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/file_lists/file_lists.hpp"

#include <map>
#include <set>
#include <string>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "core/tag_fields.hpp"
#include "rules/ingest/cue_sheet.hpp"
#include "services/documents/codec.hpp"
#include "services/documents/edit.hpp"
#include "services/file_lists/versions.hpp"

namespace kadenza::services::file_lists {
namespace {

using rules::ingest::KnownFile;
using Relation = core::PreviousFile::Relation;

constexpr auto kNoDeadline = core::Deadline::max();

struct MemoryStore final : listeners::Store {
  core::Task<core::Result<Read>> read(std::string name, core::Deadline) override {
    Read found;
    found.complete = name != hidden;
    if (found.complete) {
      KADENZA_CO_TRY(found.document, documents::decode(documents::encode(stored[name])));
    }
    co_return found;
  }
  core::Task<core::Result<listeners::Document>> edit(std::string name, Change change,
                                                     core::Deadline) override {
    if (down) co_return core::fail(core::Errc::kUnavailable);
    ++writes;
    KADENZA_CO_TRY_VOID(documents::apply_edit(stored[name], change, 1, {}));
    co_return stored[name];
  }

  std::map<std::string, listeners::Document> stored;
  std::string hidden;
  bool down = false;
  int writes = 0;
};

template <class T>
core::Result<T> finished(core::Task<core::Result<T>> task) {
  boost::asio::io_context context;
  core::Result<T> result = core::fail(core::Errc::kCancelled);
  boost::asio::co_spawn(context, std::move(task), [&result](const std::exception_ptr&, core::Result<T> got) {
    result = std::move(got);
  });
  context.run();
  return result;
}

KnownFile file_of(const std::string& audio, std::uint64_t size = 1) {
  core::Tags tags;
  tags.title = audio;
  KnownFile file;
  file.stamp = {size, 2, UINT64_MAX};
  file.duration = std::chrono::seconds(3);
  file.songs.push_back({core::SongId{core::sha256("id " + audio).bytes}, core::sha256("file " + audio),
                        core::sha256(audio), core::TagPrint::of(tags),
                        core::WallTime(std::chrono::hours(4))});
  return file;
}

std::string long_path(int number) {
  return std::string(2000, '\xE9') + std::to_string(number);
}

TEST(FileList, AnotherNodeReadsAllShardsAndAChangeWritesOne) {
  MemoryStore store;
  FileList list(store, "f");
  for (int i = 0; i < 600; ++i) list.put(long_path(i), file_of(std::to_string(i)));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));
  ASSERT_GT(store.writes, 4);

  store.writes = 0;
  list.put(long_path(1), file_of("1", 7));
  list.put(long_path(599), file_of("599"));
  list.erase(long_path(2));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));
  EXPECT_EQ(store.writes, 1);

  FileList other(store, "f");
  EXPECT_EQ(finished(other.load(kNoDeadline)).value(), true);
  EXPECT_EQ(other.known().files().size(), 599U);
  EXPECT_TRUE(other.known().files() == list.known().files());
}

TEST(FileList, HoldsTheLongestPathAndTheLongestCueSheet) {
  core::Tags tags;
  for (const auto& field : core::tag_fields())
    ASSERT_TRUE(field.set(tags, field.is(core::TagField::kDate) ? "1999" : "1")) << field.name;
  KnownFile image = file_of("image");
  image.songs.front().tags = core::TagPrint::of(tags);
  image.songs.resize(rules::ingest::kCueTracksMax, core::FileIdentity(image.songs.front()));
  const std::string path(4096, 'p');

  MemoryStore store;
  FileList list(store, "f");
  list.put(path, image);
  list.put(path + '\0' + image.songs.front().song.text(), file_of("displaced"));
  list.put("short", file_of("short"));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));

  FileList other(store, "f");
  ASSERT_TRUE(finished(other.load(kNoDeadline)));
  EXPECT_EQ(other.known().files().size(), 3U);
  EXPECT_TRUE(other.known().files() == list.known().files());
}

TEST(FileList, CanBeVisitedWithoutBeingLoaded) {
  MemoryStore store;
  FileList list(store, "f");
  for (int i = 0; i < 300; ++i) list.put(long_path(i), file_of(std::to_string(i)));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));
  list.erase(long_path(2));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));

  std::size_t visited = 0;
  const FileVisitor compare = [&](const std::string& path, const KnownFile& file) {
    const KnownFile* known = list.known().find(path);
    EXPECT_TRUE(known != nullptr && known->songs == file.songs);
    ++visited;
  };
  EXPECT_TRUE(finished(visit_files(store, "f", compare, kNoDeadline)).value());
  EXPECT_EQ(visited, 299U);
  store.hidden = "folder-files/f/1";
  EXPECT_FALSE(finished(visit_files(store, "f", compare, kNoDeadline)).value());
}

TEST(FileList, AFailedSaveIsRepeated) {
  MemoryStore store;
  FileList list(store, "f");
  list.put("a", file_of("a"));
  ASSERT_TRUE(finished(list.save(kNoDeadline)));
  list.put("b", file_of("b"));
  store.down = true;
  EXPECT_FALSE(finished(list.save(kNoDeadline)));
  store.down = false;
  ASSERT_TRUE(finished(list.save(kNoDeadline)));
  FileList other(store, "f");
  ASSERT_TRUE(finished(other.load(kNoDeadline)));
  EXPECT_EQ(other.known().files().size(), 2U);
}

TEST(FileList, WhatIsWrittenAfterAnIncompleteLoadWinsAndLosesNothing) {
  MemoryStore store;
  FileList first(store, "f");
  for (int i = 0; i < 200; ++i) first.put(long_path(i), file_of(std::to_string(i)));
  ASSERT_TRUE(finished(first.save(kNoDeadline)));

  store.hidden = "folder-files/f/1";
  FileList second(store, "f");
  EXPECT_EQ(finished(second.load(kNoDeadline)).value(), false);
  second.put(long_path(0), file_of("new"));
  ASSERT_TRUE(finished(second.save(kNoDeadline)));

  store.hidden.clear();
  FileList third(store, "f");
  ASSERT_TRUE(finished(third.load(kNoDeadline)));
  EXPECT_EQ(third.known().files().size(), 200U);
  EXPECT_EQ(third.known().find(long_path(0))->songs, file_of("new").songs);
}

TEST(FileList, FoldersAreListedOnlyWithProof) {
  MemoryStore store;
  const ListedFolder folder{"f", "attic", "/m\xFAsica", "1/ana", 7};
  ASSERT_TRUE(finished(list_folder(store, folder, kNoDeadline)));
  ASSERT_TRUE(finished(list_folder(store, {"g", "", "", ""}, kNoDeadline)));
  ASSERT_TRUE(finished(unlist_folder(store, "g", kNoDeadline)));
  EXPECT_EQ(finished(listed_folders(store, kNoDeadline)).value(), std::vector{folder});
  store.hidden = "library-folders";
  EXPECT_FALSE(finished(listed_folders(store, kNoDeadline)));
}

TEST(FileList, VersionsFillSeveralShardsAndOldShardsAreDropped) {
  MemoryStore store;
  const auto day = [](int number) { return core::WallTime(std::chrono::days(number)); };
  const auto add = [&](int files, int until) {
    KnownFile file = file_of("x");
    file.deleted = true;
    file.since = day(until - 1);
    file.until = day(until);
    std::vector<Version> versions;
    while (files-- > 0) versions.push_back({long_path(files), file});
    ASSERT_TRUE(finished(add_versions(store, "f", versions, kNoDeadline)));
  };
  const auto count = [&](int at) {
    return finished(files_at(store, "f", day(at), kNoDeadline))->files.size();
  };
  add(600, 10);
  add(200, 45);
  EXPECT_EQ(count(9), 600U);
  EXPECT_EQ(count(10), 0U);
  add(1, 200);
  EXPECT_EQ(count(9), 0U);
  EXPECT_EQ(count(199), 1U);
}

TEST(KnownFiles, TellsAMovedFileFromOneThatStillExists) {
  rules::ingest::KnownFiles known;
  for (const auto* path : {"gone", "here", "offline"}) known.put(path, file_of("x"));
  known.put("own", file_of("y"));
  known.put("other", file_of("z"));
  const auto is_gone = [](const std::string& path, const KnownFile&) {
    return path == "offline" ? std::nullopt : std::optional(path == "gone");
  };
  std::multiset<Relation> relations;
  for (const auto& file : known.previous("own", core::sha256("x"), is_gone)) relations.insert(file.relation);
  EXPECT_EQ(relations, (std::multiset{Relation::kSamePath, Relation::kVanished, Relation::kPresent}));
  known.put("here", file_of("z"));
  known.erase("offline");
  EXPECT_EQ(known.paths_of(file_of("x").songs[0].song), std::vector<std::string>{"gone"});
}

TEST(KnownFiles, TruncatedEntriesAreRefusedAndLongerOnesRead) {
  const auto bytes = rules::ingest::encode_known_file(file_of("x"));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(rules::ingest::decode_known_file(bytes.substr(0, size))) << size;
  EXPECT_EQ(rules::ingest::decode_known_file(bytes + "later"), file_of("x"));
}

}  // namespace
}  // namespace kadenza::services::file_lists
