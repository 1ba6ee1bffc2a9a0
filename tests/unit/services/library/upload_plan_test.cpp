// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/upload_plan.hpp"

#include <tuple>
#include <type_traits>
#include <vector>

#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "services/library/editing/received_file.hpp"

namespace kadenza::services::library::upload_plan_test {
namespace {

static_assert(!std::is_default_constructible_v<KeptRecording> &&
              !std::is_constructible_v<KeptRecording, core::Song>);

/// How a case differs from Ana sending the file of her own song again.
enum Trait : unsigned {
  kRetagged = 1U << 0U,
  kOtherAudio = 1U << 1U,
  kLossless = 1U << 2U,
  kOtherId = 1U << 3U,
  kByBen = 1U << 4U,
  kRemoved = 1U << 5U,
  kMissing = 1U << 6U,
  kFolderOnly = 1U << 7U,
  kScan = 1U << 8U,
  kCue = 1U << 9U,
  kAskUpdate = 1U << 10U,
  kAskRestore = 1U << 11U,
  kAskReplace = 1U << 12U,
  kTraitsEnd = 1U << 13U,
};

struct Situation {
  explicit Situation(unsigned traits) : folder_only((traits & kFolderOnly) != 0) {
    const auto is = [traits](unsigned some) { return (traits & some) != 0; };
    const auto hash = [](std::string_view text) { return core::sha256(text); };
    row.tags = {.title = "Dawn", .artist = "Ana"};
    row.size = 1;
    row.audio = hash("file");
    row.stream = hash("audio");
    row.owner = "ana";
    auto& upload = request.upload = row;
    if (is(kRetagged)) upload.tags.year = 1999;
    if (is(kRetagged | kOtherAudio | kLossless)) upload.audio = hash("other file");
    if (is(kOtherAudio | kLossless)) upload.stream = hash("other audio");
    if (is(kLossless)) upload.properties.bits_per_sample = 16;
    if (is(kOtherId)) upload.id.bytes[0] = 1;
    if (is(kByBen)) upload.owner = "ben";
    if (is(kRemoved)) row.removed = core::WallTime();
    row.missing = is(kMissing);
    request.sender = is(kScan) ? Sender::kFolder : is(kCue) ? Sender::kCueImage : Sender::kClient;
    request.overrides.follow = is(kScan | kCue);
    request.overrides.update = is(kAskUpdate);
    request.overrides.restore = is(kAskRestore);
    if (is(kAskReplace)) request.overrides.replace = row.id;
  }
  Keeping keeping(StoredAudio stored) const { return plan_keeping(request, row, stored, folder_only); }

  core::Song row;
  UploadRequest request;
  bool folder_only;
};

TEST(UploadPlan, DecidesAboutAudioAndTags) {
  using enum AudioStep;
  const std::vector<std::tuple<unsigned, AudioStep, bool>> cases{
      // traits, step, whether the tags are applied
      {0, kComplete, false},
      {kByBen, kComplete, false},
      {kScan, kComplete, false},
      {kRetagged, kOffer, false},
      {kRetagged | kOtherId, kNone, false},
      {kRetagged | kAskUpdate, kOffer, true},
      {kRetagged | kScan, kOffer, true},
      {kRetagged | kScan | kByBen, kOffer, false},
      {kRetagged | kOtherAudio | kAskUpdate, kOffer, false},
      {kOtherAudio | kAskReplace, kReplace, false},
      {kLossless, kOffer, false},
      {kLossless | kAskUpdate, kUpgrade, false},
      {kLossless | kScan, kUpgrade, false},
      {kLossless | kScan | kByBen, kOffer, false},
      {kRemoved | kRetagged | kAskUpdate, kNone, false},
      {kRemoved | kAskRestore, kRestore, false},
      {kRemoved | kAskRestore | kAskReplace, kRestore, false},
  };
  for (const auto& [traits, step, applied] : cases) {
    const Situation one(traits);
    EXPECT_EQ(plan_audio(one.request, one.row), step) << traits;
    EXPECT_EQ(plan_tags(one.request, one.row, false).apply, applied) << traits;
  }
}

TEST(UploadPlan, DecidesWhatKeepsTheRecording) {
  using enum Keeping;
  const std::vector<std::tuple<unsigned, Keeping, Keeping, Keeping>> cases{
      // traits, and then for a song whose file is whole, unproven and lost
      {0, kBySong, kStoreAgain, kStoreAgain},
      {kByBen, kBySong, kStoreAgain, kStoreAgain},
      {kCue, kBySong, kStoreAgain, kStoreAgain},
      {kFolderOnly, kStoreAgain, kStoreAgain, kStoreAgain},
      {kRetagged, kBySong, kAsAlternate, kReplaceLost},
      {kRetagged | kByBen, kBySong, kAsAlternate, kAsAlternate},
      {kRetagged | kFolderOnly, kStoreFolderFile, kAsAlternate, kAsAlternate},
      {kRetagged | kFolderOnly | kMissing, kStoreFolderFile, kAsAlternate, kReplaceLost},
      {kRetagged | kCue, kLeaveToFolder, kLeaveToFolder, kLeaveToFolder},
      {kScan, kLeaveToFolder, kLeaveToFolder, kLeaveToFolder},
      {kOtherAudio, kSkipOtherAudio, kSkipOtherAudio, kSkipOtherAudio},
      {kRemoved, kSkipRemoved, kSkipRemoved, kSkipRemoved},
  };
  for (const auto& [traits, whole, unproven, lost] : cases) {
    const Situation one(traits);
    EXPECT_EQ(one.keeping(StoredAudio::kWhole), whole) << traits;
    EXPECT_EQ(one.keeping(StoredAudio::kUnproven), unproven) << traits;
    EXPECT_EQ(one.keeping(StoredAudio::kLost), lost) << traits;
  }
}

TEST(UploadPlan, NeverLeavesAClientsRecordingToAFileThatWasNotFoundWhole) {
  for (unsigned traits = 0; traits < kTraitsEnd; ++traits) {
    const Situation one(traits & ~(kScan | kCue));
    for (const auto stored : {StoredAudio::kUnread, StoredAudio::kUnproven, StoredAudio::kLost}) {
      for (const auto relying : {Keeping::kBySong, Keeping::kStoreFolderFile, Keeping::kLeaveToFolder})
        ASSERT_NE(one.keeping(stored), relying) << traits;
    }
  }
}

}  // namespace
}  // namespace kadenza::services::library::upload_plan_test
