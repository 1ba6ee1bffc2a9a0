// SPDX-License-Identifier: AGPL-3.0-or-later
#include <fstream>
#include <sstream>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "core/song.hpp"
#include "interface/upload/change_tracker.hpp"
#include "interface/upload/report.hpp"
#include "rules/ingest/name_rules.hpp"

namespace kadenza::interface {
namespace {

using rules::ingest::file_kind;
using rules::ingest::FileKind;
using rules::ingest::is_hidden_folder;

TEST(UploadNames, FollowTheSharedTable) {
  const std::ifstream file(KADENZA_UPLOAD_NAMES);
  std::ostringstream text;
  text << file.rdbuf();
  const auto table = boost::json::parse(text.str());
  const std::map<std::string, FileKind> kinds{{"audio", FileKind::kAudio},
                                              {"unsupported", FileKind::kUnsupported},
                                              {"hidden", FileKind::kHidden},
                                              {"other", FileKind::kOther},
                                              {"metadata", FileKind::kMetadata}};
  for (const auto& [key, kind] : kinds) {
    for (const auto& name : table.at(key).as_array()) EXPECT_EQ(file_kind(name.as_string()), kind) << name;
  }
  for (const auto& name : table.at("hidden_folders").as_array())
    EXPECT_TRUE(is_hidden_folder(name.as_string())) << name;
  for (const auto& name : table.at("visible_folders").as_array())
    EXPECT_FALSE(is_hidden_folder(name.as_string())) << name;
}

TEST(UploadNames, IncludeEveryExportedExtension) {
  for (int number = 0; number < 256; ++number) {
    const auto extension = core::file_extension(static_cast<core::AudioFormat>(number));
    EXPECT_EQ(file_kind(std::string("a.").append(extension)) == FileKind::kAudio, extension != "bin")
        << extension;
  }
}

TEST(UploadJson, ALongDocumentIsWrittenInParts) {
  std::ostringstream out;
  Console console{out, out};
  UploadReport report(console, true);
  middleware::UploadAnswer answer;
  answer.song.json["title"] = std::string(100'000, 'x');
  for (int i = 0; i < 50; ++i) report.add("a.mp3", answer);
  EXPECT_FALSE(out.view().empty());
  report.print();
  const auto document = boost::json::parse(out.str());
  EXPECT_EQ(document.at("files").as_array().size(), 50U);
  EXPECT_EQ(document.at("already_there").as_int64(), 50);
}

class WatchedFile : public ::testing::Test {
 protected:
  static ChangeTracker::Time at(int seconds) { return ChangeTracker::Time(std::chrono::seconds(seconds)); }
  bool is_due(int seconds) { return !tracker_.due({file_}, at(seconds)).empty(); }

  ChangeTracker tracker_{std::chrono::seconds(10)};
  UploadFile file_{"a.mp3", 0, {100, 1, 1}};
};

TEST_F(WatchedFile, IsDueOnceItStopsChanging) {
  EXPECT_FALSE(is_due(0));
  ++file_.stamp.size;
  EXPECT_FALSE(is_due(10));
  ++file_.stamp.modified_ns;  // preallocated files do not grow
  EXPECT_FALSE(is_due(20));
  EXPECT_FALSE(is_due(29));
  EXPECT_TRUE(is_due(30));
  EXPECT_TRUE(is_due(35));
  EXPECT_EQ(tracker_.pending(), 1U);
  tracker_.finish(file_.path, nullptr, at(35));
  EXPECT_FALSE(is_due(1000));
  EXPECT_EQ(tracker_.pending(), 0U);
}

TEST_F(WatchedFile, IsRememberedForADayWhileMissing) {
  is_due(0);
  tracker_.finish(file_.path, nullptr, at(10));
  tracker_.due({}, at(3600));
  is_due(3700);
  EXPECT_FALSE(is_due(3800));
  tracker_.due({}, at(100'000));
  is_due(100'100);
  EXPECT_TRUE(is_due(100'200));
}

TEST_F(WatchedFile, IsRetriedAfterAChangeOrAServerError) {
  const core::Error damaged{core::Errc::kDamagedMedia, ""}, internal{core::Errc::kInternal, ""};
  is_due(0);
  tracker_.finish(file_.path, &damaged, at(10));
  EXPECT_FALSE(is_due(100));
  ++file_.stamp.changed_ns;
  for (const int time : {200, 260, 320}) {
    EXPECT_FALSE(is_due(time - 10));
    EXPECT_TRUE(is_due(time));
    tracker_.finish(file_.path, &internal, at(time));
  }
  EXPECT_FALSE(is_due(1000));
}

}  // namespace
}  // namespace kadenza::interface
