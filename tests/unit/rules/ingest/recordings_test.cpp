// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/recordings.hpp"

#include <chrono>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "rules/ingest/albums.hpp"

namespace kadenza::rules::ingest {
namespace {

using namespace std::chrono_literals;

std::vector<std::uint8_t> noise(unsigned seed) {
  std::mt19937 random(seed);
  std::vector<std::uint8_t> bytes(2 * kSketchedBytes);
  for (auto& byte : bytes) byte = static_cast<std::uint8_t>(random());
  return bytes;
}

AudioTraits mp3_of(const std::vector<std::uint8_t>& bytes, std::chrono::milliseconds duration = 200s) {
  return {duration, 2, false, "mp3", 320'000, tail_sketch(bytes)};
}

/// Track n has the audio of `seed` + n.
Release release_of(const std::vector<std::string>& titles, unsigned seed,
                   std::chrono::milliseconds duration = 200s) {
  Release release;
  core::Tags tags;
  for (const std::string& title : titles) {
    tags.title = title;
    ++tags.track;
    release.add(tags, mp3_of(noise(seed + tags.track), duration));
  }
  return release;
}

TEST(Recordings, ASketchSurvivesATagAtEitherEnd) {
  auto tagged = noise(1);
  tagged.insert(tagged.begin(), 5000, 'x');
  const auto id3v1 = noise(2);
  tagged.insert(tagged.end(), id3v1.begin(), id3v1.begin() + 128);
  EXPECT_EQ(compare_audio(mp3_of(noise(1)), mp3_of(tagged)), Likeness::kSameAudio);
  EXPECT_EQ(compare_audio(mp3_of(noise(1)), mp3_of(noise(2))), Likeness::kDifferent);
}

TEST(Recordings, SilenceProvesNothing) {
  auto frames = noise(1);
  for (std::size_t i = 0; i < frames.size(); ++i) frames[i] = frames[i % 1044];
  EXPECT_EQ(compare_audio(mp3_of(frames), mp3_of(frames)), Likeness::kUnknown);
}

TEST(Recordings, AnotherEncodingHasTheSameLength) {
  const AudioTraits flac{200'050ms, 2, true, "flac", 900'000, "m01"};
  EXPECT_EQ(compare_audio(mp3_of(noise(1)), flac), Likeness::kOtherEncoding);
  EXPECT_EQ(compare_audio(mp3_of(noise(1), 201s), flac), Likeness::kDifferent);
  auto smaller = mp3_of(noise(2));
  smaller.bit_rate = 256'000;
  EXPECT_EQ(compare_audio(mp3_of(noise(1)), smaller), Likeness::kOtherEncoding);
}

TEST(Recordings, ASketchThatMayBeOfTagsNeedsTheLengthsToAgree) {
  const auto m4a_of = [](unsigned seed, std::chrono::milliseconds duration) {
    auto audio = mp3_of(noise(seed), duration);
    audio.format = "m4a";
    return audio;
  };
  EXPECT_EQ(compare_audio(m4a_of(1, 200s), m4a_of(1, 200s)), Likeness::kSameAudio);
  EXPECT_EQ(compare_audio(m4a_of(1, 200s), m4a_of(2, 200s)), Likeness::kUnknown);    // a new cover
  EXPECT_EQ(compare_audio(m4a_of(1, 200s), m4a_of(1, 201s)), Likeness::kDifferent);  // the album's cover
  EXPECT_EQ(compare_audio(m4a_of(1, 200s), m4a_of(2, 200'200ms)), Likeness::kDifferent);
}

TEST(Recordings, AWrongSketchCannotStoreAnAlbumTwice) {
  const std::vector known{release_of({"Ebb", "Flood", "Slack"}, 0)};
  const Edition edition = choose_edition(release_of({"Ebb", "Flood", "Slack", "Demo"}, 10), known);
  EXPECT_EQ(edition.qualifier, "edition 2");
  EXPECT_FALSE(edition.is_distinct);
}

TEST(Recordings, EqualTagsWithOtherAudioAreAnotherEdition) {
  const std::vector<std::string> titles{"Ebb", "Flood", "Slack"};
  const std::vector known{release_of(titles, 0)};
  EXPECT_EQ(choose_edition(release_of(titles, 0), known).qualifier, "");
  EXPECT_EQ(choose_edition(release_of({"Ebb", "Flood", "Slack", "Demo"}, 0), known).qualifier, "");
  EXPECT_EQ(choose_edition(release_of(titles, 10), known).qualifier, "edition 2");
  EXPECT_EQ(choose_edition(release_of(titles, 10, 202s), known).qualifier, "edition 2");
  EXPECT_EQ(choose_edition(release_of({"Ebb"}, 10), known).qualifier, "");
}

TEST(Recordings, AFolderWithOtherTitlesInsideItsAlbumIsTheNextDisc) {
  core::Tags names;
  names.artist = "Marea";
  names.album = "Tides";
  const std::vector known{release_of({"Intro", "Ebb", "Flood"}, 0)};
  const auto night = release_of({"Intro", "Neap", "Spring"}, 10);
  EXPECT_EQ(choose_disc(night, names, "Tides/Night", known), 2);
  EXPECT_EQ(choose_disc(night, names, "Marea/Night", known), 0);
  EXPECT_EQ(choose_disc(night, names, "Tides/1977-05-09", known), 0);
  EXPECT_EQ(choose_disc(release_of({"Intro", "Flood", "Ebb"}, 10), names, "Tides/Japan", known), 0);
}

}  // namespace
}  // namespace kadenza::rules::ingest
